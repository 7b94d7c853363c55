import type { Cluster } from '../../../cluster/Cluster';
import { Deadline } from '../../../common/Deadline';
import { delay } from '../../../common/delay';
import { ConnectorError } from '../../../common/errors';
import type { RebalanceTrigger } from '../../../common/events';
import { keyOf, namesOf, without } from '../../../common/partitionNames';
import type { TopicPartition } from '../../../common/types';
import { untilAborted, untilAnyAborted } from '../../../common/signals';
import { isCooperative } from '../../../config/configTable';
import type { Context } from '../../../config/Context';
import type { OwnershipToken } from '../../../consumption/Claim';
import { decodeAssignment, NO_CLAIMS } from '../../../kafka/protocol/consumerProtocol';
import { KafkaOffsetStore } from '../../../offsets/KafkaOffsetStore';
import type { OffsetStore } from '../../../offsets/OffsetStore';
import type { AttemptResult } from '../../Driver';
import { CoordinatorDriver, type CoordinatorParts } from '../shared/CoordinatorDriver';
import type { WantedTopics } from '../shared/MemberSubscription';
import { PartitionReports } from './PartitionReports';
import { rebalanceTimeoutOf } from '../shared/rebalanceTimeout';
import { StreamAssignor } from '../shared/StreamAssignor';
import { GroupLeader } from './GroupLeader';
import { GroupSession } from './GroupSession';
import { InheritedAssignment } from './InheritedAssignment';
import { joinGroup, type JoinedGeneration } from './joinGroup';
import { protocolsOf, reportIn } from './protocols';

/** A group that keeps changing needs more. They follow in the next run, so that nobody waits for this one forever. */
const MAX_ROUNDS = 5;
/** Short, because this check is optional. */
const WITHHELD_CHECK_MS = 3_000;

/** Where the driver's owner can add to its steps. */
export interface ClassicHooks {
  /** Adds to what the member tells the leader. Called right before each JoinGroup, which it prevents by throwing. */
  report(bytes: Buffer): Buffer;
  /** Called before a join as a new member, which it prevents by rejecting. */
  beforeJoining(): Promise<void>;
  /** Called before an assignment is followed, which it prevents by rejecting. */
  beforeClaiming(memberId: string): Promise<void>;
  /** Stored with each offset. */
  readonly metadata: () => string;
  /** The store for the member's own partitions. */
  ownStore(store: OffsetStore): OffsetStore;
}

/** This member's part of a generation. */
interface Assigned extends Pick<
  JoinedGeneration,
  'generationId' | 'memberId' | 'mayNeedSecondRound' | 'mayBePartial' | 'isConverted'
> {
  /** The topics that it has joined with. */
  readonly topics: readonly string[];
  readonly partitions: readonly TopicPartition[];
  readonly tokens: ReadonlyMap<string, OwnershipToken>;
  /** Whether it has claimed partitions that it must give up. */
  readonly mustRelease: boolean;
}

/**
 * The driver for `group.protocol=classic` (JoinGroup, SyncGroup). The coordinator collects all members, and one of them,
 * the leader, assigns the partitions.
 */
export class ClassicDriver extends CoordinatorDriver {
  readonly isCooperative: boolean;
  protected readonly session: GroupSession;
  protected readonly store: KafkaOffsetStore;
  readonly #ownStore: OffsetStore;
  readonly #hooks: ClassicHooks | undefined;
  readonly #leader: GroupLeader;
  readonly #reports: PartitionReports;
  readonly #inherited: InheritedAssignment;
  readonly #streamAssignor: StreamAssignor;
  /** Null if this member has to join the next generation. */
  #assigned: Assigned | null = null;
  /** The last one, to find out which partitions have stayed with this member. */
  #lastAssigned: Assigned | null = null;
  /** Ends what belongs to the current generation when the next one begins. */
  #generationEnds = new AbortController();
  /** Aborted when the assignment may no longer be started. That of a cooperative member outlasts its generation. */
  #assignmentEnds = new AbortController();
  /** Aborted after the last commit, or when a shutdown loses the chance of it. */
  readonly #leaving = new AbortController();
  /** Resolves when the last join has ended, which may be after its attempt. */
  #joinEnded: Promise<unknown> = Promise.resolve();

  constructor(context: Context, parts: CoordinatorParts, hooks: ClassicHooks | undefined) {
    super(parts);
    const { config } = context;
    const { cluster, handover, runs } = parts;
    this.#hooks = hooks;
    this.isCooperative = isCooperative(config);
    this.#streamAssignor = new StreamAssignor(this.isCooperative);
    this.session = new GroupSession(this.context, {
      cluster,
      onRebalance: () => this.#rejoin('members-changed'),
      onLost: (isRejoining) => {
        handover.abandon();
        // Nothing can be committed any more, and another join would claim partitions that others may have by now.
        if (this.context.signal.aborted) this.#leaving.abort();
        // The pending join still brings a valid assignment. Another one could start rebalances without end: each waits for
        // a static member that is gone, outlasts the leases of the others, and renews the session of that member.
        if (isRejoining) runs.trigger('session-lost');
        else this.#rejoin('session-lost');
      },
      onFenced: parts.onFenced,
    });
    this.store = new KafkaOffsetStore(context, {
      group: config['group.id'],
      cluster,
      isValid: () => this.session.lease.isValid,
      member: this.session,
      metadata: hooks?.metadata,
    });
    this.#ownStore = hooks?.ownStore(this.store) ?? this.store;
    this.#reports = new PartitionReports(this.context, parts.oldPartitions, this.store);
    this.#leader = new GroupLeader(this.context, cluster, this.#reports);
    this.#inherited = new InheritedAssignment(this.context, this.session, cluster.metadata);
  }

  /** Brokers that assign go by topic ids, so they may have given the partitions of the new topic to others already. */
  topicRecreated(topic: string): void {
    const last = this.#lastAssigned;
    if (last?.isConverted !== true || !last.partitions.some((at) => at.topic === topic)) return;
    const partitions = this.parts.handover.owned.filter((at) => at.topic === topic);
    if (partitions.length > 0)
      this.parts.handover.abandon({ partitions, why: 'its topic was created again' });
    this.#assignmentEnds.abort();
    this.#rejoin('topic-changed');
  }

  startOver(): void {
    this.session.forget();
    this.#leader.resign();
    this.#lastAssigned = null;
    this.#rejoin('session-lost');
  }

  /** One attempt: all steps in this order. With `cooperative-sticky`, partitions that change their owner take two rounds. */
  protected async attempt(trigger: RebalanceTrigger): Promise<AttemptResult> {
    const { handover, runs, streams } = this.parts;
    const wanted = await this.#wanted(trigger);
    if (await this.#isUpToDate(wanted)) return 'unchanged';

    const topics = new Set(this.isCooperative && !streams.areAllSilent ? wanted.topics : []);
    const known = new Set(this.#lastAssigned?.topics);
    let awaited = wanted.topics.filter((topic) => !known.has(topic));
    for (let round = 1; ; round += 1) {
      // 1. Stop, drain, commit and release: all partitions, or in a cooperative member those of other topics.
      const staying = handover.owned.filter(({ topic }) => topics.has(topic));
      await handover.revoke(handover.allBut(staying), { reason: 'rebalance' });
      if (streams.areAllSilent && handover.owned.length === 0) {
        // Other members get the partitions until the application reads a stream again.
        await this.session.leave();
        this.#assigned = null;
        break;
      }

      this.store.prepare(); // after the join, nobody reads our new partitions until the offsets are known
      await this.recordOldPartitions(wanted);
      let assigned: Assigned;
      // If the assignment ends before the offsets are read, others may still change them. Then join again.
      do {
        // 2. Join the next generation.
        assigned = this.#assigned ?? (await runs.step('assign', () => this.#join(wanted.topics)));
        if (!this.#generationEnds.signal.aborted) this.#assigned = assigned;
        // 3. Give up what is no longer assigned, and start what is new.
      } while (!(await this.#follow(assigned, wanted)));

      // 4. The next round assigns what was given up.
      if (!(await this.#needsNextRound(assigned, awaited))) break;
      const received = new Set(assigned.partitions.map(({ topic }) => topic));
      awaited = awaited.filter((topic) => !received.has(topic));
      this.#assigned = null;
      if (round < MAX_ROUNDS) continue;
      runs.trigger('members-changed');
      break;
    }
    return 'changed';
  }

  async leave(): Promise<void> {
    this.#leaving.abort();
    await this.#joinEnded; // it may still learn the id to leave with
    await this.session.leave();
    this.session.close();
    this.store.close();
  }

  #rejoin(trigger: RebalanceTrigger): void {
    this.#assigned = null;
    this.#generationEnds.abort();
    if (!this.isCooperative || trigger === 'session-lost') this.#assignmentEnds.abort();
    this.parts.runs.trigger(trigger);
  }

  /** Returns false if the assignment has ended before its partitions could start. */
  async #follow(assigned: Assigned, wanted: WantedTopics): Promise<boolean> {
    const { handover, cluster } = this.parts;
    const { signal } = this.#assignmentEnds;
    if (signal.aborted) return false;
    if (!handover.mayClaim) return true;
    await this.#hooks?.beforeClaiming(assigned.memberId);
    await this.recordOldPartitions(wanted); // it may have joined before it was allowed to claim
    const mine = this.#streamAssignor.assign(assigned.partitions, wanted);
    if (this.isCooperative) await handover.revoke(handover.allBut(mine), { reason: 'rebalance' });
    // What is new follows from what is being read, not from the last assignment.
    const partitions = without(mine, handover.owned);
    return handover.assign({
      partitions,
      tokens: assigned.tokens,
      store: this.#ownStore,
      cluster,
      lease: this.session.lease,
      signal,
    });
  }

  /**
   * A member that has given up partitions starts the next round at once. But it may have died, so the leader starts it, too,
   * and so does a member that waits for its first partitions. These two give the others time to receive their assignments.
   *
   * @param awaited - the topics that are new to this member
   */
  async #needsNextRound(
    { mustRelease, mayNeedSecondRound, mayBePartial }: Assigned,
    awaited: readonly string[],
  ): Promise<boolean> {
    if (mustRelease) return true;
    if (mayNeedSecondRound) this.session.hurry();
    const { config, signal } = this.context;
    const access = { session: this.session, cluster: this.parts.cluster };
    const isWithheld = mayBePartial
      ? await seemsToWithhold(this.context, access, awaited)
      : this.#leader.hasWithheld;
    if (!isWithheld) return false;
    await untilAnyAborted([signal, this.#generationEnds.signal], (ended) =>
      delay(config['heartbeat.interval.ms'], ended),
    );
    return true;
  }

  /**
   * A broker that has just started lists no topics, so old ones would later count as new. It knows them by the time it
   * finds the group's coordinator.
   */
  async #wanted(trigger: RebalanceTrigger): Promise<WantedTopics> {
    const { config, signal } = this.context;
    const wanted = await this.parts.subscription.wanted(trigger === 'members-changed');
    if (this.#lastAssigned !== null || this.parts.cluster.metadata.topics.length > 0) return wanted;
    await this.session.describe(new Deadline(rebalanceTimeoutOf(config), signal));
    return this.parts.subscription.wanted();
  }

  /** Whether there is nothing to do. If this member has to join again, nothing is assigned to it afterwards. */
  async #isUpToDate(wanted: WantedTopics): Promise<boolean> {
    if (this.#assigned === null) return this.parts.streams.areAllSilent && this.session.generation === null;
    const { topics, mustRelease, partitions } = this.#assigned;
    const isOutdated = wanted.topics.join() !== topics.join() || (await this.#leader.mustAssignAgain());
    if (isOutdated) this.#assigned = null;
    if (this.#assigned === null || mustRelease || this.#leader.hasWithheld) return false;
    return this.parts.handover.isReading(this.#streamAssignor.assign(partitions, wanted));
  }

  /** The coordinator waits until all members have joined. */
  async #join(topics: readonly string[]): Promise<Assigned> {
    const { config, logger, signal } = this.context;
    await this.#inherited.compareWithPredecessor(topics);
    this.#leader.resign();
    this.#generationEnds = new AbortController();
    this.#assignmentEnds = new AbortController();
    const last = this.#lastAssigned;
    let owned: readonly TopicPartition[] = [];
    const hasPartitions = (): boolean => this.parts.handover.unreleased.length > 0;
    // The last commit needs a generation, so during a shutdown, a join with partitions goes on in the background.
    const goesOn = hasPartitions();
    const joining = joinGroup(this.session, {
      protocols: () => {
        owned = this.parts.handover.unreleased;
        const report = this.#reports.report(topics);
        return protocolsOf(config, {
          topics,
          report: this.#hooks?.report(report) ?? report,
          owned,
          generation: this.session.lastGenerationId,
          last: last === null ? NO_CLAIMS : { owned: last.partitions, generation: last.generationId },
          version: this.#inherited.subscriptionVersion,
        });
      },
      hasPartitions,
      beforeNewJoin: async () => this.#hooks?.beforeJoining(),
      sessionTimeoutMs: config['session.timeout.ms'],
      rebalanceTimeoutMs: rebalanceTimeoutOf(config),
      assign: (group) => this.#leader.assign(group),
      signal: goesOn ? this.#leaving.signal : signal,
    });
    this.#joinEnded = joining.catch(() => undefined);
    const {
      generationId,
      memberId,
      assignment,
      mayNeedSecondRound,
      mayBePartial,
      reportMayBeIgnored,
      isConverted,
    } = await (goesOn ? untilAborted(joining, signal) : joining);
    const { partitions, userData } = decodeAssignment(assignment);
    const subscribed = new Set(topics);
    if (this.#inherited.refuse({ memberId, partitions }, subscribed)) return this.#join(topics);
    const hasNewTopics = topics.some((topic) => last?.topics.includes(topic) !== true);
    if (reportMayBeIgnored && hasNewTopics && !(await this.#readReports(topics))) return this.#join(topics);
    const foreign = partitions.filter(({ topic }) => !subscribed.has(topic));
    if (foreign.length > 0) {
      logger.warn(
        `the leader of the group has assigned ${namesOf(foreign)} to this member, which does not subscribe to them, so ` +
          'nobody reads them. In a group with kafkajs, all members must subscribe to the same topics',
      );
    }
    this.#reports.adopt([userData]);
    const joined = {
      generationId,
      memberId,
      partitions: partitions.filter(({ topic }) => subscribed.has(topic)),
    };
    return (this.#lastAssigned = {
      ...joined,
      topics,
      tokens: tokensOf(joined, this.#lastAssigned, this.parts.handover.owned),
      mustRelease: without(owned, joined.partitions).length > 0,
      mayNeedSecondRound,
      mayBePartial,
      isConverted,
    });
  }

  /** Learns from the other members what a leader would have passed on. Returns false if the next rebalance hides them. */
  async #readReports(topics: readonly string[]): Promise<boolean> {
    if (this.#reports.report(topics).length === 0) return true;
    const { config, signal } = this.context;
    const group = (await this.session.describe(new Deadline(config['session.timeout.ms'], signal)))?.response;
    if (group === undefined) return true;
    if (group.state !== 'Stable') return group.state === 'Dead'; // converted groups are called dead
    this.#reports.adopt(group.members.map(({ metadata }) => reportIn(group.assignor, metadata)));
    return true;
  }
}

/**
 * Nobody else has owned a partition that this member still reads, had in the generation before, too, or has had in this one.
 * A group that was deleted starts counting again, but no longer knows this member's id.
 */
function tokensOf(
  joined: Pick<Assigned, 'generationId' | 'memberId' | 'partitions'>,
  last: Assigned | null,
  owned: readonly TopicPartition[],
): ReadonlyMap<string, OwnershipToken> {
  const stillRead = new Set(owned.map(keyOf));
  const isUnbroken =
    joined.memberId === last?.memberId && [0, 1].includes(joined.generationId - last.generationId);
  return new Map(
    joined.partitions.map((at) => {
      const key = keyOf(at);
      const kept = isUnbroken || stillRead.has(key) ? last?.tokens.get(key) : undefined;
      return [key, kept ?? { watched: Symbol(key), othersInTopic: null }];
    }),
  );
}

/**
 * Whether the leader seems to have withheld partitions of these topics. An assignment does not say so, but the
 * coordinator shows those of all members. Never rejects.
 */
async function seemsToWithhold(
  { logger, signal }: Context,
  { session, cluster }: { readonly session: GroupSession; readonly cluster: Cluster },
  topics: readonly string[],
): Promise<boolean> {
  if (topics.length === 0) return false;
  try {
    const response = (await session.describe(new Deadline(WITHHELD_CHECK_MS, signal)))?.response;
    if (response === undefined) return false;
    // The next round has begun.
    if (response.state !== 'Stable') return true;
    const assigned = new Set(
      response.members.flatMap(({ assignment }) => decodeAssignment(assignment).partitions.map(keyOf)),
    );
    return [...(await cluster.partitionsOf(topics, signal))].some(
      ([topic, ids]) =>
        !ConnectorError.is(ids) && ids.some((partition) => !assigned.has(keyOf({ topic, partition }))),
    );
  } catch (error) {
    logger.debug('the assignments of the group could not be read', { error });
    return false;
  }
}
