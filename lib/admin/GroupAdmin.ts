import { delay } from '../common/delay';
import { ConnectorError } from '../common/errors';
import { LogDeduplicator } from '../common/LogDeduplicator';
import { nextOffsetGiven, partitionsGiven } from '../common/partitionArguments';
import type { NextOffset, TopicPartition } from '../common/types';
import { wrongArguments } from '../common/wrongArguments';
import {
  assertGroup,
  assertInstanceId,
  assertLogPlace,
  assertOptions,
  assertTopic,
  assertTopics,
} from './arguments';
import { withCluster, type AdminSetup, type ClusterAccess } from './cluster/ClusterAccess';
import { deleteGroup } from './deleteGroup';
import { deleteOffsets } from './deleteOffsets';
import { listOf, readList, readOne } from './describe';
import { LagHistory } from './LagHistory';
import { listOffsets } from './listOffsets';
import { listMembers, removeMember } from './members';
import { finishMigration } from './migration/finish';
import { migrationStatus } from './migration/status';
import { switchTo } from './migration/switchTo';
import { exportOffsets, importOffsets, resetOffsets } from './offsets';
import { setUpAdmin } from './setUpAdmin';
import { surveyGroups, type Survey } from './survey';
import type {
  AdminOptions,
  AdminSettings,
  DeletedGroup,
  GroupDescription,
  GroupFilter,
  GroupList,
  MemberList,
  MemberRemoval,
  MigrationStatus,
  OffsetDeletion,
  OffsetReset,
  ResetOptions,
  Verification,
  WaitOptions,
} from './types';
import { verifyGroup } from './verify';

const DEFAULT_INTERVAL_MS = 2_000;

/**
 * Inspects and repairs consumer groups, in ZooKeeper and at the brokers' coordinators. Each call opens and closes its own
 * connections, so there is nothing to shut down.
 *
 * ```ts
 * const admin = new GroupAdmin({ 'zookeeper.connect': 'localhost:2181' });
 * const { lag, lagSeconds } = await admin.describeGroup('my-group');
 * ```
 */
export class GroupAdmin {
  readonly #setup: AdminSetup;

  /** @throws ConnectorError CONFIG_INVALID */
  constructor(settings: AdminSettings, options: AdminOptions = {}) {
    this.#setup = setUpAdmin(settings, options);
  }

  /** All groups, or those of the filter, the worst first. */
  async listGroups(options: GroupFilter = {}): Promise<GroupList> {
    assertOptions('listGroups', options, ['group', 'topic']);
    return listOf(await withCluster(this.#setup, (access) => readList(access, options)));
  }

  /**
   * The offset, lag and owner of each partition.
   *
   * @throws ConnectorError GROUP_NOT_FOUND
   */
  describeGroup(group: string): Promise<GroupDescription> {
    return this.#call(group, async (access) => (await readOne(access, group)).description);
  }

  /** Repeats `listGroups`, and adds trend and verdict. After the first round, failures are logged and the watch continues. */
  async *watchGroups(
    options: GroupFilter & { readonly intervalMs?: number | undefined } = {},
  ): AsyncIterableIterator<GroupList> {
    assertOptions('watchGroups', options, ['group', 'topic', 'intervalMs']);
    const history = new LagHistory(this.#setup.commitIntervalMs);
    yield* this.#watch(
      async (access) => listOf(history.ofAll(await readList(access, options), performance.now())),
      options.intervalMs,
    );
  }

  /** The same for `describeGroup`. It also marks the partitions that have missed two commits. */
  async *watchGroup(
    group: string,
    options: { readonly intervalMs?: number | undefined } = {},
  ): AsyncIterableIterator<GroupDescription> {
    assertGroup(group);
    assertOptions('watchGroup', options, ['intervalMs']);
    const history = new LagHistory(this.#setup.commitIntervalMs);
    yield* this.#watch(
      async (access) => history.ofGroup(await readOne(access, group), performance.now()),
      options.intervalMs,
    );
  }

  /**
   * Describes and verifies all groups in each round, for `zkconsumer monitor`. A round that fails, even the first one,
   * yields its error.
   *
   * @internal
   */
  watchCluster(intervalMs: number, filter: GroupFilter): AsyncIterableIterator<Survey | ConnectorError> {
    const history = new LagHistory(this.#setup.commitIntervalMs);
    return this.#watch<Survey | ConnectorError>(
      async (access) => history.ofAll(await surveyGroups(access, filter), performance.now()),
      intervalMs,
      (error) => error,
    );
  }

  /**
   * Checks that each partition has exactly one live owner, the one that the assignor chose, and finds stale nodes.
   *
   * @throws ConnectorError GROUP_NOT_FOUND
   */
  verifyGroup(group: string): Promise<Verification> {
    return this.#call(group, verifyGroup);
  }

  /**
   * Plans new offsets for a stopped group. With `execute`, writes them to every store that holds offsets of the group, and
   * reads them back.
   *
   * @throws ConnectorError GROUP_ACTIVE, COMMIT_FAILED
   */
  async resetOffsets(group: string, options: ResetOptions): Promise<OffsetReset> {
    assertOptions('resetOffsets', options, ['topics', 'to', 'execute']);
    if (options.topics !== 'all') assertTopics(options.topics);
    return this.#call(group, (access) => resetOffsets(access, group, options));
  }

  /**
   * An offset for each partition of a topic: its start, its end, or the first message that is at least as new as a time (the
   * end if there is none). Pass them to `seek`, or as `until` to a loop.
   *
   * @throws ConnectorError BROKER_ERROR (no such topic, or no timestamps), BROKER_UNREACHABLE
   */
  async listOffsets(topic: string, at: 'earliest' | 'latest' | Date): Promise<NextOffset[]> {
    assertTopic(topic);
    assertLogPlace(at);
    return withCluster(this.#setup, (access) => listOffsets(access, topic, at));
  }

  /**
   * The committed offsets of a group.
   *
   * @throws ConnectorError GROUP_NOT_FOUND; CONFIG_INVALID if the stores differ and `offsets.storage` is not set
   */
  exportOffsets(group: string): Promise<NextOffset[]> {
    return this.#call(group, exportOffsets);
  }

  /** Like `resetOffsets`, with an offset for each partition. It writes them unless `execute` is false. */
  async importOffsets(
    group: string,
    offsets: Iterable<NextOffset>,
    options: { readonly execute?: boolean } = {},
  ): Promise<OffsetReset> {
    assertOptions('importOffsets', options, ['execute']);
    const given = partitionsGiven(offsets, 'importOffsets takes a list of { topic, partition, nextOffset }');
    const checked = given.map((at) => nextOffsetGiven('importOffsets', at));
    return this.#call(group, (access) => importOffsets(access, group, checked, options.execute ?? true));
  }

  /**
   * Plans to delete the offsets of topics, or single partitions, that no member subscribes to. With `execute`, deletes
   * them: from both stores, or only from that of `offsets.storage`.
   *
   * @throws ConnectorError GROUP_NOT_FOUND, GROUP_ACTIVE, MIGRATION_BLOCKED; CONFIG_INVALID for a topic without offsets
   */
  async deleteOffsets(
    group: string,
    topics: readonly (string | TopicPartition)[],
    options: { readonly execute?: boolean } = {},
  ): Promise<OffsetDeletion> {
    assertTopics(topics);
    assertOptions('deleteOffsets', options, ['execute']);
    return this.#call(group, (access) => deleteOffsets(access, group, topics, options.execute ?? false));
  }

  /**
   * The members of a group with their partitions.
   *
   * @throws ConnectorError GROUP_NOT_FOUND
   */
  listMembers(group: string): Promise<MemberList> {
    return this.#call(group, listMembers);
  }

  /**
   * Finds the static member with this `group.instance.id`. With `execute`, removes it, so that the others get its
   * partitions before its session has expired.
   *
   * @throws ConnectorError GROUP_NOT_FOUND; CONFIG_INVALID if the group has no such member
   */
  async removeMember(
    group: string,
    instanceId: string,
    options: { readonly execute?: boolean } = {},
  ): Promise<MemberRemoval> {
    assertInstanceId(instanceId);
    assertOptions('removeMember', options, ['execute']);
    return this.#call(group, (access) => removeMember(access, group, instanceId, options.execute ?? false));
  }

  /**
   * Deletes a stopped group with its offsets: from both stores, or only from that of `offsets.storage`.
   *
   * @throws ConnectorError GROUP_NOT_FOUND, GROUP_ACTIVE
   */
  async deleteGroup(group: string, ...surplus: never[]): Promise<DeletedGroup> {
    // `{ execute: false }`, as the other methods have it, must not be ignored.
    if (surplus.length > 0) throw wrongArguments(['deleteGroup takes no options: it always deletes']);
    return this.#call(group, deleteGroup);
  }

  /**
   * How far a group has moved to the coordinator, and what is in the way. With `waitMs`, it resolves as soon as the status
   * is `ok`, or with the last one when the time is over.
   *
   * @throws ConnectorError GROUP_NOT_FOUND
   */
  async migrationStatus(group: string, options: WaitOptions = {}): Promise<MigrationStatus> {
    assertGroup(group);
    assertOptions('migrationStatus', options, ['waitMs']);
    return migrationStatus(this.#setup, group, options.waitMs);
  }

  /**
   * Tells the migrating members of a running group to move to the coordinator. With `waitMs`, it waits until they have.
   *
   * @throws ConnectorError GROUP_NOT_FOUND; MIGRATION_BLOCKED if it is refused, or is called off or late while it waits
   */
  async switchToCoordinator(group: string, options: WaitOptions = {}): Promise<MigrationStatus> {
    assertGroup(group);
    assertOptions('switchToCoordinator', options, ['waitMs']);
    return switchTo(this.#setup, group, 'coordinator', options.waitMs);
  }

  /** Undoes `switchToCoordinator`, and fails like it. If no member runs, it moves the offsets back itself. */
  async switchToZookeeper(group: string, options: WaitOptions = {}): Promise<MigrationStatus> {
    assertGroup(group);
    assertOptions('switchToZookeeper', options, ['waitMs']);
    return switchTo(this.#setup, group, 'zookeeper', options.waitMs);
  }

  /**
   * Deletes a group that has switched from ZooKeeper. After that, it cannot go back.
   *
   * @throws ConnectorError GROUP_NOT_FOUND, MIGRATION_BLOCKED
   */
  async finishMigration(group: string): Promise<MigrationStatus> {
    assertGroup(group);
    return finishMigration(this.#setup, group);
  }

  async #call<T>(group: string, work: (access: ClusterAccess, group: string) => Promise<T>): Promise<T> {
    assertGroup(group);
    return withCluster(this.#setup, (access) => work(access, group));
  }

  /** @param roundOf - what a failed round yields; without it, the first one throws and the others yield nothing */
  async *#watch<T>(
    work: (access: ClusterAccess) => Promise<T>,
    intervalMs = DEFAULT_INTERVAL_MS,
    roundOf?: (error: ConnectorError) => T,
  ): AsyncGenerator<T> {
    const { signal } = this.#setup;
    const repeated = new LogDeduplicator(this.#setup.logger);
    const { logger } = repeated;
    for (let isFirst = true; ; isFirst = false) {
      repeated.beginRound();
      try {
        yield await withCluster({ ...this.#setup, logger }, work);
        repeated.endRound();
      } catch (error) {
        if (signal.aborted) return;
        if (!ConnectorError.is(error) || (isFirst && roundOf === undefined)) throw error;
        logger.warn('the figures cannot be updated; trying again', { error });
        if (roundOf !== undefined) yield roundOf(error);
      }
      await delay(intervalMs, signal);
    }
  }
}
