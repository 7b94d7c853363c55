import { ConnectorError } from '../../common/errors';
import { excerpt } from '../../common/excerpt';
import { brokerAddress, type BrokerEndpoint } from '../../kafka/connection/brokerVersions';
import {
  CLUSTER_AUTHORIZATION_FAILED,
  GROUP_AUTHORIZATION_FAILED,
  NONE,
} from '../../kafka/protocol/errorCodes';
import { errorName } from '../../kafka/protocol/errorNames';
import { findCoordinatorRequest } from '../../kafka/protocol/findCoordinator';
import { LIST_GROUPS, listGroupsRequest } from '../../kafka/protocol/listGroups';
import { OFFSET_FETCH } from '../../kafka/protocol/offsetFetch';
import type { BrokerPool } from '../cluster/BrokerPool';
import { orError } from '../cluster/orError';
import type { Topology } from '../cluster/Topology';

const OFFSETS_TOPIC = '__consumer_offsets';

interface Listing {
  readonly groups: ReadonlyMap<string, { readonly broker: BrokerEndpoint; readonly protocolType: string }>;
  /** Why groups may be missing. */
  readonly errors: readonly ConnectorError[];
}

/** Finds out which groups the brokers know, and which broker coordinates each. */
export class Coordinators {
  readonly #pool: BrokerPool;
  readonly #topology: Topology;
  readonly #hasOffsetsTopic: boolean;
  #listing: Promise<Listing> | undefined;

  constructor(pool: BrokerPool, topology: Topology) {
    this.#pool = pool;
    this.#topology = topology;
    this.#hasOffsetsTopic = topology.hasTopic(OFFSETS_TOPIC);
  }

  /** Whether there may be coordinator groups that the brokers do not list. */
  get mayHideGroups(): boolean {
    const { versions } = this.#topology;
    return this.#hasOffsetsTopic && versions.of(LIST_GROUPS) !== null && versions.of(OFFSET_FETCH) === 1;
  }

  /** Asks all brokers, once. */
  list(): Promise<Listing> {
    return (this.#listing ??= this.#list());
  }

  /**
   * Null if the brokers know nothing of the group.
   *
   * FindCoordinator makes brokers create the offsets topic, and a look at a cluster must not change it. That topic may
   * also be hidden by ACLs, so without it the list of groups decides.
   */
  async of(group: string): Promise<BrokerEndpoint | null> {
    if (this.#hasOffsetsTopic && this.#listing === undefined) return this.find(group);
    const { groups, errors } = await this.list();
    const listed = groups.get(group);
    if (listed !== undefined) return listed.broker;
    // Old brokers list only groups that have members.
    const listsAll = !this.#hasOffsetsTopic || this.#topology.versions.of(OFFSET_FETCH) !== 1;
    return listsAll && errors.length === 0 ? null : this.find(group);
  }

  async find(group: string): Promise<BrokerEndpoint> {
    const { contact } = this.#topology;
    const { errorCode, coordinator } = await this.#pool.request(contact, () => findCoordinatorRequest(group));
    if (errorCode !== NONE) throw groupError(errorCode, 'FindCoordinator', contact, group);
    return this.#topology.broker(coordinator);
  }

  async #list(): Promise<Listing> {
    const topology = this.#topology;
    const results = await Promise.all(topology.brokers.map((broker) => orError(this.#listAt(broker))));
    const errors = results.filter((result) => ConnectorError.is(result));
    if (topology.partitionsOf(OFFSETS_TOPIC).some((at) => ConnectorError.is(topology.leaderOf(at)))) {
      const text = `partitions of ${OFFSETS_TOPIC} have no leader, so their groups cannot be listed`;
      errors.push(new ConnectorError('BROKER_UNREACHABLE', text));
    }
    return {
      groups: new Map(results.flatMap((result) => (ConnectorError.is(result) ? [] : [...result]))),
      errors,
    };
  }

  async #listAt(broker: BrokerEndpoint): Promise<Listing['groups']> {
    if (this.#topology.versions.of(LIST_GROUPS) === null) return new Map();
    const { errorCode, groups } = await this.#pool.request(broker, listGroupsRequest);
    if (errorCode !== NONE) throw groupError(errorCode, 'ListGroups', broker);
    return new Map(groups.map(({ group, protocolType }) => [group, { broker, protocolType }]));
  }
}

export function groupError(
  brokerCode: number,
  request: string,
  endpoint: BrokerEndpoint,
  group?: string,
): ConnectorError {
  const broker = brokerAddress(endpoint);
  let text = `broker ${broker} responded with ${errorName(brokerCode)} to ${request}`;
  if (group !== undefined) text += ` for group ${excerpt(group)}`;
  if (brokerCode === CLUSTER_AUTHORIZATION_FAILED)
    text += ': the client needs Describe permission for the cluster';
  if (brokerCode === GROUP_AUTHORIZATION_FAILED) {
    text += `: the client needs ${request === 'DeleteGroups' ? 'Delete' : 'Describe'} permission for the group`;
  }
  return new ConnectorError('BROKER_ERROR', text, { broker, brokerCode });
}
