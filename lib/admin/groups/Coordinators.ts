import type { Cluster } from '../../cluster/Cluster';
import { findCoordinator } from '../../cluster/findCoordinator';
import { ConnectorError } from '../../common/errors';
import { excerpt } from '../../common/excerpt';
import { orError } from '../../common/orError';
import { brokerAddress, type BrokerEndpoint } from '../../kafka/connection/brokerVersions';
import { describeGroupRequest } from '../../kafka/protocol/describeGroups';
import {
  CLUSTER_AUTHORIZATION_FAILED,
  GROUP_AUTHORIZATION_FAILED,
  NONE,
  TOPIC_AUTHORIZATION_FAILED,
} from '../../kafka/protocol/errorCodes';
import { errorName } from '../../kafka/protocol/errorNames';
import { OFFSETS_TOPIC } from '../../kafka/protocol/findCoordinator';
import { LIST_GROUPS, listGroupsRequest } from '../../kafka/protocol/listGroups';
import { OFFSET_FETCH } from '../../kafka/protocol/offsetFetch';

/** The group permission that each of these requests needs. All other requests need Describe. */
const PERMISSIONS: Readonly<Record<string, string>> = {
  DeleteGroups: 'Delete',
  OffsetDelete: 'Delete',
  LeaveGroup: 'Read',
};

interface Listing {
  readonly groups: ReadonlyMap<string, { readonly broker: BrokerEndpoint; readonly protocolType: string }>;
  /** The errors that may have made the list incomplete. */
  readonly errors: readonly ConnectorError[];
}

/** Finds out which groups the brokers know, and which broker coordinates each. */
export class Coordinators {
  readonly #cluster: Cluster;
  readonly #signal: AbortSignal;
  readonly #hasOffsetsTopic: boolean;
  #listing: Promise<Listing> | undefined;

  constructor(cluster: Cluster, signal: AbortSignal) {
    this.#cluster = cluster;
    this.#signal = signal;
    this.#hasOffsetsTopic = cluster.metadata.hasTopic(OFFSETS_TOPIC);
  }

  /** True if the list of groups may be incomplete, because old brokers do not list groups without members. */
  get mayHideGroups(): boolean {
    return this.#hasOffsetsTopic && this.#canList && this.#listsOnlyActive;
  }

  /** Lists the groups of all brokers. The result is cached. */
  list(): Promise<Listing> {
    return (this.#listing ??= this.#list());
  }

  /**
   * Returns the coordinator of a group, or null if ListGroups shows that the brokers do not know the group.
   * FindCoordinator, which is used otherwise, names a coordinator even for an unknown group.
   *
   * If the metadata does not list `__consumer_offsets`, this method uses ListGroups instead of FindCoordinator.
   * FindCoordinator would make the brokers create that topic, and a read-only call must not change the cluster. The
   * lookup cannot simply be skipped, because the topic may exist and only be hidden by ACLs. If the list is incomplete
   * and lacks the group, FindCoordinator is sent after all.
   */
  async of(group: string): Promise<BrokerEndpoint | null> {
    if (this.#hasOffsetsTopic && this.#listing === undefined) return this.find(group);
    const { groups, errors } = await this.list();
    const listed = groups.get(group);
    if (listed !== undefined) return listed.broker;
    const listsAll = !this.#hasOffsetsTopic || !this.#listsOnlyActive;
    return listsAll && errors.length === 0 ? null : this.find(group);
  }

  /**
   * Returns an authorization error if the client may not describe the group, and otherwise null. Use it to find out why
   * ListGroups omitted a group: the group may not exist, or the client may lack permission.
   *
   * It sends DescribeGroups to an arbitrary broker. That works because a broker checks the permission first, even if it
   * is not the group's coordinator. If the metadata lists `__consumer_offsets`, it returns null without asking, because
   * FindCoordinator then reports a missing permission.
   */
  async refusalOf(group: string): Promise<ConnectorError | null> {
    if (this.#hasOffsetsTopic || !this.#canList) return null;
    const { brokers, pool } = this.#cluster;
    return brokers.askAny(
      async (broker, signal) => {
        const { errorCode } = await pool.request(broker, describeGroupRequest(group), { signal });
        return errorCode === GROUP_AUTHORIZATION_FAILED
          ? groupError(errorCode, 'DescribeGroups', broker, group)
          : null;
      },
      { signal: this.#signal, among: brokers.inOrderToTry(brokers.advertised) },
    );
  }

  async find(group: string): Promise<BrokerEndpoint> {
    const among = this.#cluster.brokers.inOrderToTry(this.#cluster.brokers.advertised);
    try {
      return await findCoordinator(this.#cluster, group, { signal: this.#signal, among });
    } catch (error) {
      const { broker, brokerCode } = ConnectorError.is(error) ? error.context : {};
      if (broker === undefined || brokerCode === undefined) throw error;
      throw groupError(brokerCode, 'FindCoordinator', broker, group);
    }
  }

  get #canList(): boolean {
    return this.#cluster.metadata.versions?.of(LIST_GROUPS) !== null;
  }

  /** True if ListGroups returns only groups that have members, as it does before Kafka 0.10.2. */
  get #listsOnlyActive(): boolean {
    return this.#cluster.metadata.versions?.of(OFFSET_FETCH) === 1;
  }

  async #list(): Promise<Listing> {
    const { metadata, brokers } = this.#cluster;
    const results = await Promise.all(brokers.advertised.map((broker) => orError(this.#listAt(broker))));
    const errors = results.filter((result) => ConnectorError.is(result));
    if (metadata.partitionsOf(OFFSETS_TOPIC).some((at) => ConnectorError.is(metadata.leaderOf(at)))) {
      const text = `partitions of ${OFFSETS_TOPIC} have no leader, so their groups cannot be listed`;
      errors.push(new ConnectorError('BROKER_UNREACHABLE', text));
    }
    return {
      groups: new Map(results.flatMap((result) => (ConnectorError.is(result) ? [] : [...result]))),
      errors,
    };
  }

  async #listAt(broker: BrokerEndpoint): Promise<Listing['groups']> {
    if (!this.#canList) return new Map();
    const { errorCode, groups } = await this.#cluster.pool.request(broker, listGroupsRequest());
    if (errorCode !== NONE) throw groupError(errorCode, 'ListGroups', broker);
    return new Map(groups.map(({ group, protocolType }) => [group, { broker, protocolType }]));
  }
}

export function groupError(
  brokerCode: number,
  request: string,
  endpoint: BrokerEndpoint | string,
  group?: string,
): ConnectorError {
  const broker = typeof endpoint === 'string' ? endpoint : brokerAddress(endpoint);
  let text = `broker ${broker} responded with ${errorName(brokerCode)} to ${request}`;
  if (group !== undefined) text += ` for group ${excerpt(group)}`;
  if (brokerCode === CLUSTER_AUTHORIZATION_FAILED)
    text += ': the client needs Describe permission for the cluster';
  if (brokerCode === GROUP_AUTHORIZATION_FAILED) {
    text += `: the client needs ${PERMISSIONS[request] ?? 'Describe'} permission for the group`;
  }
  // Tell the user which topic permission is missing. Reading a group's assignments and offsets requires Describe
  // permission. OffsetDelete requires Read permission instead, so the code that sends OffsetDelete adds its own advice.
  if (brokerCode === TOPIC_AUTHORIZATION_FAILED && request !== 'OffsetDelete')
    text += ': the client needs Describe permission for every topic that the group reads';
  return new ConnectorError('BROKER_ERROR', text, { broker, brokerCode });
}
