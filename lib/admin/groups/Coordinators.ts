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
   * Returns the coordinator of a group, or null if the brokers are found not to know the group.
   *
   * The usual request, FindCoordinator, makes the brokers create `__consumer_offsets` if that topic is missing. A
   * read-only call must not do that. So if the metadata does not show the topic, this method looks for the group with
   * ListGroups. (The group may well exist, because ACLs can hide the topic.) It also uses ListGroups if `list` has
   * already been called.
   *
   * If the list lacks the group and is complete, the result is null. If the list may be incomplete, FindCoordinator is
   * sent after all. That request names a coordinator even for an unknown group.
   *
   * Azure Event Hubs is reported to have no `__consumer_offsets`, and to list only running groups. A stopped group then
   * looks unknown: `describe`, `export-offsets` and `delete-group` fail with GROUP_NOT_FOUND, and a reset sees no offsets.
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
   * Finds out why ListGroups has omitted a group. Returns an authorization error if the client may not describe the
   * group, and otherwise null.
   *
   * The check sends DescribeGroups to an arbitrary broker. Any broker will do, because it checks the permission before
   * it checks whether it is the group's coordinator.
   *
   * The check is skipped if the metadata shows `__consumer_offsets`. The group is then looked up with FindCoordinator,
   * which reports a missing permission itself.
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
      return (await findCoordinator(this.#cluster, group, { signal: this.#signal, among })).coordinator;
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
  // Tell the user that Describe permission is missing for a topic. That advice would be wrong for OffsetDelete, which
  // needs Read permission. The code that sends OffsetDelete adds its own advice.
  if (brokerCode === TOPIC_AUTHORIZATION_FAILED && request !== 'OffsetDelete')
    text += ': the client needs Describe permission for every topic that the group reads';
  return new ConnectorError('BROKER_ERROR', text, { broker, brokerCode });
}
