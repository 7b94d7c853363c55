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
import { offsetCommitRequest, type CommittedPosition } from '../../kafka/protocol/offsetCommit';
import { allOffsetsRequest, OFFSET_FETCH, type StoredPartition } from '../../kafka/protocol/offsetFetch';
import type { KafkaRequest } from '../../kafka/protocol/wire';
import { OFFSETS_PER_COMMIT } from '../../offsets/KafkaOffsetStore';
import { isRemoval, reactionTo } from '../coordinator/classic/reactions';
import { consumerIdIn } from './marks';
import { blocked } from './phases';

/** The whole group may be waiting. A step that fails is tried again later. */
const LIMIT_MS = 3_000;
/** A login may take longer. When the group pauses, the connection is open already. */
const CONNECT_LIMIT_MS = 10_000;
/** The first version of OffsetFetch that can ask for all offsets. */
const WITH_ALL_OFFSETS = 2;
/** The version of OffsetFetch that came with Kafka 2.1. */
const WITH_GROUP_EXPIRY = 5;
/** Kafka 3 knows ConsumerGroupDescribe, but refuses it unless the new protocol is enabled. */
const NOT_CONVERTED = [GROUP_ID_NOT_FOUND, UNSUPPORTED_VERSION];

interface Result extends Partial<TopicPartition> {
  readonly errorCode: number;
}

export interface CoordinatedMember {
  readonly memberId: string;
  readonly clientId: string;
  readonly host: string;
  /** Null unless it has `group.membership=migrating`. */
  readonly consumerId: string | null;
  /** In a converted group, if the coordinator tells. */
  readonly protocol?: 'classic' | 'consumer' | null;
}

export interface CoordinatedGroup {
  /** Whether it has, or once had, members. */
  readonly isManaged: boolean;
  /** Whether it has members with `group.protocol=consumer`. All others then look like strangers, too. */
  readonly isConverted?: true;
  /** Null during a rebalance, in which the coordinator does not tell what kind they are. */
  readonly members: readonly CoordinatedMember[] | null;
}

/** Whether the broker has Kafka 0.10.2 or later. */
export function canMigrate(versions: BrokerVersions): boolean {
  return (versions.of(OFFSET_FETCH) ?? 0) >= WITH_ALL_OFFSETS;
}

/**
 * Whether Kafka counts the retention of the group's offsets from when its last member has left, whatever is committed
 * later (KIP-211). Only deleting the group ends that. With `group.protocol=consumer`, Kafka counts from each commit
 * instead.
 */
export function expiresAsWhole(
  { isManaged, isConverted }: CoordinatedGroup,
  versions: BrokerVersions | null | undefined,
): boolean {
  return isManaged && isConverted !== true && hasGroupExpiry(versions);
}

/** Whether the broker has Kafka 2.1 or later. */
export function hasGroupExpiry(versions: BrokerVersions | null | undefined): boolean {
  return (versions?.of(OFFSET_FETCH) ?? 0) >= WITH_GROUP_EXPIRY;
}

/** Whether Kafka is counting down to deleting all offsets, because the last member has left. */
export function isExpiring(group: CoordinatedGroup, versions: BrokerVersions | null | undefined): boolean {
  return group.members?.length === 0 && expiresAsWhole(group, versions);
}

/** For a group that is back in ZooKeeper, and still expires as a whole. */
export const EXPIRY_WARNING =
  "Kafka will delete the group's offsets when offsets.retention.minutes have passed since its last member left the " +
  'coordinator, whatever is committed until then. To prevent that, grant the members Delete permission for the group, ' +
  'run all of them with this release and group.membership=migrating, and repeat "migrate switch" and "migrate back"';

/** The group at its coordinator, seen from outside. Each call is tried once, and rejects if it fails. */
export class KafkaGroup {
  readonly #group: string;
  readonly #signal: AbortSignal;
  readonly #coordinator: GroupCoordinator;

  constructor(cluster: Cluster, group: string, signal: AbortSignal) {
    this.#group = group;
    this.#signal = signal;
    this.#coordinator = new GroupCoordinator(cluster, group);
  }

  /** Rejects unless this client could join and commit. A heartbeat needs the same permission, and changes nothing. */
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

  /** All offsets of the group. With `requireStable`, it rejects while one is part of an open transaction. */
  async offsets({ requireStable = false } = {}): Promise<readonly StoredPartition[]> {
    const { partitions } = await this.#request(
      'OffsetFetch',
      () => allOffsetsRequest(this.#group, { requireStable }),
      (response) => [response, ...response.partitions],
    );
    return partitions;
  }

  /**
   * Returns the partitions that the coordinator does not know.
   *
   * @param generation - the coordinator accepts a commit without one only while the group has no members
   */
  async commit(
    positions: readonly CommittedPosition[],
    generation?: GenerationIdentity,
  ): Promise<TopicPartition[]> {
    const isUnknown = ({ errorCode }: Result): boolean => errorCode === UNKNOWN_TOPIC_OR_PARTITION;
    const unknown: TopicPartition[] = [];
    for (const some of slicesOf(positions, OFFSETS_PER_COMMIT)) {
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
   * Deletes the empty group with all its offsets. Returns false if this client may not.
   *
   * @param assertAllowed - called right before the request is sent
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

  /** DescribeGroups calls a group dead once a consumer with `group.protocol=consumer` has joined it. */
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

  /** @param results - the parts of the response that must have no error */
  #request<R extends WithErrorCodes>(
    name: GroupRequest,
    request: () => KafkaRequest<R>,
    results: (response: R) => readonly Result[],
  ): Promise<R> {
    const checked = (versions: BrokerVersions): KafkaRequest<R> => {
      if (canMigrate(versions)) return request();
      throw blocked('the brokers are older than Kafka 0.10.2, so the group cannot switch while it runs');
    };
    return this.#coordinator.inTurn(async (turn) => {
      await turn.connect(new Deadline(CONNECT_LIMIT_MS, this.#signal));
      const { response, broker } = await turn.send(checked, new Deadline(LIMIT_MS, this.#signal));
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
