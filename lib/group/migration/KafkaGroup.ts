import type { Cluster } from '../../cluster/Cluster';
import { coordinatorFailure, type GroupRequest } from '../../cluster/coordinatorErrors';
import { GroupCoordinator, type WithErrorCodes } from '../../cluster/GroupCoordinator';
import { Deadline } from '../../common/Deadline';
import { ConnectorError } from '../../common/errors';
import { slicesOf } from '../../common/groupBy';
import type { TopicPartition } from '../../common/types';
import type { BrokerVersions } from '../../kafka/connection/brokerVersions';
import {
  CONSUMER_GROUP_DESCRIBE,
  consumerGroupDescribeRequest,
} from '../../kafka/protocol/consumerGroupDescribe';
import { DELETE_GROUPS, deleteGroupRequest } from '../../kafka/protocol/deleteGroups';
import { describeGroupRequest } from '../../kafka/protocol/describeGroups';
import {
  GROUP_AUTHORIZATION_FAILED,
  GROUP_ID_NOT_FOUND,
  NONE,
  UNKNOWN_TOPIC_OR_PARTITION,
  UNSUPPORTED_VERSION,
} from '../../kafka/protocol/errorCodes';
import { heartbeatRequest, type GenerationIdentity } from '../../kafka/protocol/groupRequests';
import { offsetCommitRequest, type OffsetCommitEntry } from '../../kafka/protocol/offsetCommit';
import { allOffsetsRequest, OFFSET_FETCH, type StoredPartition } from '../../kafka/protocol/offsetFetch';
import type { KafkaRequest } from '../../kafka/protocol/wire';
import { OFFSETS_PER_COMMIT } from '../../offsets/KafkaOffsetStore';
import { isRemoval, reactionTo } from '../coordinator/classic/reactions';
import { consumerIdIn } from './migrationMetadata';
import { blocked } from './phases';

/**
 * The request timeout. It is short because the whole group may be paused, and a failed migration step is retried later.
 */
const LIMIT_MS = 3_000;
/**
 * The timeout for connecting to the coordinator. It is long enough for a slow login. A long timeout is harmless here,
 * because the connection is opened before the migration pauses the group.
 */
const CONNECT_LIMIT_MS = 10_000;
/** The first version of OffsetFetch that can request all offsets of a group. */
const WITH_ALL_OFFSETS = 2;
/** The OffsetFetch version of Kafka 2.1, the release that began to expire a group's offsets together (KIP-211). */
const WITH_GROUP_EXPIRY = 5;
/**
 * The ConsumerGroupDescribe errors that mean that the group does not use KIP-848. Kafka 3 knows the request, but
 * responds with UNSUPPORTED_VERSION unless the protocol is enabled.
 */
const NOT_CONVERTED = [GROUP_ID_NOT_FOUND, UNSUPPORTED_VERSION];

interface Result extends Partial<TopicPartition> {
  readonly errorCode: number;
}

export interface CoordinatedMember {
  readonly memberId: string;
  readonly clientId: string;
  readonly host: string;
  /** The member's consumer id, or null if the member does not use `group.membership=migrating`. */
  readonly consumerId: string | null;
  /**
   * The member's group protocol. Set only in a group that was converted to KIP-848, and only if the coordinator reports
   * it.
   */
  readonly protocol?: 'classic' | 'consumer' | null;
}

export interface CoordinatedGroup {
  /** True if the group has, or once had, members at the coordinator. */
  readonly isManaged: boolean;
  /**
   * True if the group had to be described with ConsumerGroupDescribe (KIP-848), because DescribeGroups reported it as
   * dead. Such a group either has had a member with `group.protocol=consumer`, or does not exist. Migrating members
   * cannot be recognised in that description, so `consumerId` is null for every member.
   */
  readonly isConverted?: true;
  /** The group's members. Null during a rebalance, when the coordinator does not return their subscriptions. */
  readonly members: readonly CoordinatedMember[] | null;
}

/** Returns true if the broker runs Kafka 0.10.2 or later, which a live migration requires. */
export function canMigrate(versions: BrokerVersions): boolean {
  return (versions.of(OFFSET_FETCH) ?? 0) >= WITH_ALL_OFFSETS;
}

/**
 * Returns true if Kafka will expire all of the group's offsets together (KIP-211). Kafka then deletes them one
 * retention period after the last member has left, even if offsets are committed in the meantime. To keep the offsets,
 * one has to delete the group and commit them again.
 *
 * Returns false for a group with `group.protocol=consumer`. There, each offset's retention counts from its own commit.
 */
export function expiresAsWhole(
  { isManaged, isConverted }: CoordinatedGroup,
  versions: BrokerVersions | null | undefined,
): boolean {
  return isManaged && isConverted !== true && hasGroupExpiry(versions);
}

/** Returns true if the broker runs Kafka 2.1 or later, and so expires a group's offsets together (KIP-211). */
export function hasGroupExpiry(versions: BrokerVersions | null | undefined): boolean {
  return (versions?.of(OFFSET_FETCH) ?? 0) >= WITH_GROUP_EXPIRY;
}

/**
 * Returns true if the group's last member has left, so Kafka will delete all its offsets after the retention period.
 */
export function isExpiring(group: CoordinatedGroup, versions: BrokerVersions | null | undefined): boolean {
  return group.members?.length === 0 && expiresAsWhole(group, versions);
}

/**
 * The warning for a group that has migrated back from the coordinator to ZooKeeper. It says that Kafka will delete the
 * group's offsets, even though the members keep committing them.
 */
export const EXPIRY_WARNING =
  "Kafka will delete the group's offsets when offsets.retention.minutes have passed since its last member left the " +
  'coordinator, even if the group keeps committing. To prevent that, grant the members Delete permission for the group, ' +
  'run all of them with this release and group.membership=migrating, and repeat "migrate switch" and "migrate back"';

/**
 * Sends requests about a group to its coordinator, without being a member. Calls are not retried, and reject on
 * failure.
 */
export class KafkaGroup {
  readonly #group: string;
  readonly #signal: AbortSignal;
  readonly #coordinator: GroupCoordinator;

  constructor(cluster: Cluster, group: string, signal: AbortSignal) {
    this.#group = group;
    this.#signal = signal;
    this.#coordinator = new GroupCoordinator(cluster, group);
  }

  /**
   * Rejects unless this client is allowed to join the group and commit. It tests this with a heartbeat for a dummy
   * member, which needs the same permission on the group and changes nothing. Permissions on topics are not tested.
   */
  async assertServed(): Promise<void> {
    const nobody = { group: this.#group, generationId: -1, memberId: 'nobody', instanceId: null };
    await this.#request(
      'Heartbeat',
      () => heartbeatRequest(nobody),
      ({ errorCode }) => (isRemoval(reactionTo('Heartbeat', errorCode)) ? [] : [{ errorCode }]),
    );
  }

  async describe(): Promise<CoordinatedGroup> {
    const { state, protocolType, assignor, members } = await this.#request(
      'DescribeGroups',
      () => describeGroupRequest(this.#group),
      (response) => [response],
    );
    if (state === 'Dead' && this.#coordinator.versions?.of(CONSUMER_GROUP_DESCRIBE) != null)
      return this.#describeConverted();
    const isManaged = protocolType !== '';
    if (state !== 'Stable' && members.length > 0) return { isManaged, members: null };
    return {
      isManaged,
      members: members.map(({ memberId, clientId, host, metadata }) => ({
        memberId,
        clientId,
        host,
        consumerId: consumerIdIn(assignor, metadata),
      })),
    };
  }

  /**
   * Returns all committed offsets of the group. With `requireStable`, rejects if any offset is part of an open
   * transaction.
   */
  async offsets({ requireStable = false } = {}): Promise<readonly StoredPartition[]> {
    const { partitions } = await this.#request(
      'OffsetFetch',
      () => allOffsetsRequest(this.#group, { requireStable }),
      (response) => [response, ...response.partitions],
    );
    return partitions;
  }

  /**
   * Commits offsets, and returns the partitions that the coordinator refused as unknown.
   *
   * @param generation - the generation to commit in. Without one, the commit is accepted only while the group is empty.
   */
  async commit(
    offsets: readonly OffsetCommitEntry[],
    generation?: GenerationIdentity,
  ): Promise<TopicPartition[]> {
    const isUnknown = ({ errorCode }: Result): boolean => errorCode === UNKNOWN_TOPIC_OR_PARTITION;
    const unknown: TopicPartition[] = [];
    for (const some of slicesOf(offsets, OFFSETS_PER_COMMIT)) {
      const results = await this.#request(
        'OffsetCommit',
        () => offsetCommitRequest(this.#group, some, generation),
        (all) => all.filter((one) => !isUnknown(one)),
      );
      unknown.push(...results.filter(isUnknown));
    }
    return unknown;
  }

  /**
   * Deletes the empty group with all its offsets. Returns false if the broker does not support or allow that.
   *
   * @param assertAllowed - called right before the request is sent, and can cancel it by throwing
   */
  async delete(assertAllowed: () => void): Promise<boolean> {
    if (this.#coordinator.versions?.of(DELETE_GROUPS) === null) return false;
    const { errorCode } = await this.#request(
      'DeleteGroups',
      () => {
        assertAllowed();
        return deleteGroupRequest(this.#group);
      },
      (result) =>
        [GROUP_ID_NOT_FOUND, GROUP_AUTHORIZATION_FAILED].includes(result.errorCode) ? [] : [result],
    );
    return errorCode !== GROUP_AUTHORIZATION_FAILED;
  }

  async expiresAsWhole(): Promise<boolean> {
    return expiresAsWhole(await this.describe(), this.#coordinator.versions);
  }

  async isExpiring(): Promise<boolean> {
    return isExpiring(await this.describe(), this.#coordinator.versions);
  }

  close(): void {
    this.#coordinator.close();
  }

  /**
   * Describes the group with ConsumerGroupDescribe. This is needed because DescribeGroups reports a group as dead once
   * a consumer with `group.protocol=consumer` has joined it.
   */
  async #describeConverted(): Promise<CoordinatedGroup> {
    const request = (): ReturnType<typeof consumerGroupDescribeRequest> =>
      consumerGroupDescribeRequest([this.#group]);
    const [found] = await this.#request('DescribeGroups', request, (groups) =>
      groups.filter(({ errorCode }) => !NOT_CONVERTED.includes(errorCode)),
    );
    const members = found?.members ?? [];
    return {
      isManaged: found?.errorCode === NONE,
      isConverted: true,
      members: members.map((member) => ({ ...member, consumerId: null })),
    };
  }

  /**
   * Sends a request to the coordinator, and throws if the response has an error.
   *
   * @param results - selects the parts of the response whose error codes are checked
   */
  #request<R extends WithErrorCodes>(
    name: GroupRequest,
    request: () => KafkaRequest<R>,
    results: (response: R) => readonly Result[],
  ): Promise<R> {
    const checked = (versions: BrokerVersions): KafkaRequest<R> => {
      if (canMigrate(versions)) return request();
      throw blocked('the brokers are older than Kafka 0.10.2, so the group cannot switch while it runs');
    };
    return this.#coordinator.exclusively(async (connection) => {
      await connection.connect(new Deadline(CONNECT_LIMIT_MS, this.#signal));
      const { response, broker } = await connection.send(checked, new Deadline(LIMIT_MS, this.#signal));
      const failed = results(response).find(({ errorCode }) => errorCode !== NONE);
      if (failed === undefined) return response;
      const { errorCode, topic, partition } = failed;
      const reaction = reactionTo('OffsetCommit', errorCode);
      if (reaction === 'rejoin' || isRemoval(reaction))
        throw new ConnectorError('REBALANCE_FAILED', 'the members at the coordinator have changed meanwhile');
      const at = topic === undefined || partition === undefined ? undefined : { topic, partition };
      throw coordinatorFailure(errorCode, name, this.#group, broker, at);
    });
  }
}
