import { bootstrapBrokers } from '../../cluster/bootstrapBrokers';
import { BrokerView } from '../../cluster/BrokerView';
import type { Connect } from '../../cluster/metadataFromAnyOf';
import type { ConnectorError } from '../../common/errors';
import type { RebalanceTrigger } from '../../common/events';
import type { SessionState } from '../../common/lease';
import { keyOf } from '../../common/partitionNames';
import type { TopicPartition } from '../../common/types';
import { untilAnyAborted } from '../../common/withinTime';
import type { Claim, Tenure } from '../../consumption/Claim';
import { commitBeforeRelease } from '../../consumption/commitBeforeRelease';
import { decodeAssignment, encodeSubscription } from '../../kafka/protocol/consumerProtocol';
import { KafkaOffsetStore } from '../../offsets/KafkaOffsetStore';
import type { GroupMembership, GroupMembershipOptions } from '../GroupMembership';
import { RebalanceRuns } from '../RebalanceRuns';
import { ActiveStreams } from './ActiveStreams';
import { assignToStreams } from './assignors';
import { GroupLeader } from './GroupLeader';
import { GroupSession } from './GroupSession';
import { joinGroup, type JoinedGeneration } from './joinGroup';
import { MemberSubscription, type WantedTopics } from './MemberSubscription';
import { NewPartitions } from './NewPartitions';

export interface CoordinatorMembershipOptions extends GroupMembershipOptions {
  /** Another process has taken the place of this static member, which must stop. */
  readonly onFenced: (error: ConnectorError) => void;
}

/** This member's part of a generation. */
interface Assigned extends Pick<JoinedGeneration, 'generationId' | 'memberId'> {
  readonly partitions: readonly TopicPartition[];
  readonly tenures: ReadonlyMap<string, Tenure>;
}

/**
 * Keeps this member's partitions in line with a group that the brokers coordinate (JoinGroup, SyncGroup).
 *
 * The steps are those of a group in ZooKeeper: stop, commit, release, assign, read offsets, start. Only the assignment differs: the
 * coordinator collects all members, and one of them, the leader, assigns the partitions.
 */
export class CoordinatorMembership implements GroupMembership {
  readonly #options: CoordinatorMembershipOptions;
  readonly #runs: RebalanceRuns;
  readonly #cluster: BrokerView;
  readonly #session: GroupSession;
  readonly #store: KafkaOffsetStore;
  readonly #streams: ActiveStreams;
  readonly #subscription: MemberSubscription;
  readonly #leader: GroupLeader;
  readonly #newPartitions: NewPartitions;
  /** The topics that this member has joined with. */
  #topics: readonly string[] = [];
  /** Null if this member has to join the next generation. */
  #assigned: Assigned | null = null;
  /** The last one, to find out which partitions have stayed with this member. */
  #lastAssigned: Assigned | null = null;
  /** Ends what belongs to the current generation when the next one begins. */
  #generationEnds = new AbortController();

  constructor(options: CoordinatorMembershipOptions) {
    this.#options = options;
    const { config, events, callbacks, logger, consumption } = options;
    const connect: Connect = (broker, ending) => options.connect({ ...broker, kafka09: 'possible' }, ending);
    this.#runs = new RebalanceRuns({
      config,
      callbacks,
      events,
      logger,
      rebalance: (trigger) => this.#streams.include(() => this.#rebalance(trigger)),
      pauseFor: (ms) => Promise.resolve(ms),
    });
    const { signal } = this.#runs;
    this.#cluster = new BrokerView({ bootstrap: bootstrapBrokers(config), connect, signal });
    this.#session = new GroupSession({
      config,
      events,
      logger: this.#runs.logger,
      cluster: this.#cluster,
      onRebalance: () => this.#rejoin('members-changed'),
      onLost: () => {
        consumption.abandon();
        this.#rejoin('session-lost');
      },
      onFenced: (error) => {
        consumption.abandon();
        options.onFenced(error);
      },
    });
    this.#store = new KafkaOffsetStore({
      group: config['group.id'],
      config,
      logger,
      clusterBrokers: () => this.#cluster.brokers(),
      connect,
      existingTopics: (topics) => this.#cluster.existingTopics(topics),
      isValid: () => this.#session.lease.isValid,
      member: this.#session,
    });
    this.#streams = new ActiveStreams({
      streams: () => consumption.streams,
      limitMs: config['max.poll.interval.ms'],
      onChange: () => this.#runs.trigger('streams-changed'),
    });
    this.#subscription = new MemberSubscription({
      ...options,
      logger: this.#runs.logger,
      cluster: this.#cluster,
      streams: this.#streams,
      signal,
    });
    this.#newPartitions = new NewPartitions({
      config,
      cluster: this.#cluster,
      store: this.#store,
      logger,
      signal,
    });
    this.#leader = new GroupLeader(this.#cluster, this.#newPartitions, this.#runs.logger);
  }

  get sessionState(): SessionState | null {
    return this.#session.state;
  }

  get lastHeartbeatMs(): number | null {
    return this.#session.lease.renewedAtMs;
  }

  get absentTopics(): readonly string[] {
    return this.#subscription.absentTopics;
  }

  get attempt(): Promise<void> {
    return this.#runs.attempt;
  }

  async join(): Promise<void> {
    await this.#runs.join(() => this.#cluster.assertServed(), this.#options.config['socket.timeout.ms']);
    void this.#streams.watch(this.#runs.signal);
  }

  trigger(trigger: RebalanceTrigger): void {
    this.#runs.trigger(trigger);
  }

  close(): Promise<void> {
    const { consumption, config } = this.#options;
    consumption.beginShutdown();
    return this.#runs.close(() => this.#leave(), {
      limitMs: config['rebalance.drain.timeout.ms'] + config['offsets.channel.socket.timeout.ms'],
      giveUp: () => this.#store.close(),
    });
  }

  #rejoin(trigger: RebalanceTrigger): void {
    this.#assigned = null;
    this.#generationEnds.abort();
    this.#runs.trigger(trigger);
  }

  /**
   * One attempt: all steps in this order. What is committed before this member joins is what the next owner of a partition reads after
   * its own join, so nothing is lost and nothing repeated.
   */
  async #rebalance(trigger: RebalanceTrigger): Promise<void> {
    const { consumption, consumerId, callbacks } = this.#options;
    const startedMs = performance.now();
    const wanted = await this.#subscription.wanted();
    if (await this.#isUpToDate(wanted)) {
      this.#runs.finished({ trigger, startedMs, mine: this.#assigned?.partitions ?? [], changed: false });
      return;
    }

    // 1. Stop the fetchers, clear queues and streams, let the application finish the messages being processed, commit.
    await this.#runs.step('stop-fetchers', () => consumption.stop(consumption.partitions));
    await this.#commit();
    this.#runs.throwIfClosing();
    await callbacks.beforeReleasingPartitions(consumption.ownedPartitions());
    await this.#runs.step('release', () => consumption.release(consumption.partitions));
    if (this.#streams.areAllSilent) {
      // Other members get the partitions until the application reads a stream again.
      await this.#session.leave();
      this.#assigned = null;
      this.#runs.finished({ trigger, startedMs, mine: [], changed: true });
      return;
    }

    // 2. Join the next generation, and read the offsets, which no other member changes any more.
    const { assigned, offsets } = await this.#joinAndReadOffsets(wanted);

    // 3. Start the fetchers.
    const { lease } = this.#session;
    const partitions = this.#toStreams(assigned, wanted);
    const added = this.#newPartitions.among(partitions, offsets);
    const [store, cluster] = [this.#store, this.#cluster];
    consumption.claim({ partitions, tenures: assigned.tenures, offsets, added, store, cluster, lease });
    try {
      this.#runs.throwIfClosing();
      await callbacks.beforeStartingFetchers(consumerId, ownersOf(partitions));
      await this.#runs.step('start-fetchers', () => consumption.start());
    } catch (error) {
      await consumption.release(consumption.partitions);
      throw error;
    }
    this.#runs.finished({ trigger, startedMs, mine: partitions, changed: true });
  }

  /** Whether there is nothing to do. If this member has to join again, nothing is assigned to it afterwards. */
  async #isUpToDate(wanted: WantedTopics): Promise<boolean> {
    if (this.#assigned === null) return this.#streams.areAllSilent && this.#session.generation === null;
    const isOutdated = wanted.topics.join() !== this.#topics.join() || (await this.#leader.mustAssignAgain());
    if (isOutdated) this.#assigned = null;
    return (
      this.#assigned !== null &&
      this.#options.consumption.isConsuming(this.#toStreams(this.#assigned, wanted))
    );
  }

  /** Starts over if the next rebalance begins before the offsets are read: then others may still change them. */
  async #joinAndReadOffsets(
    wanted: WantedTopics,
  ): Promise<{ assigned: Assigned; offsets: Claim['offsets'] }> {
    const { signal } = this.#runs;
    this.#store.prepare(); // after the join, nobody reads our partitions until the offsets are known
    await this.#newPartitions.look(wanted.topics);
    for (;;) {
      const assigned = this.#assigned ?? (await this.#runs.step('assign', () => this.#join(wanted.topics)));
      const ending = this.#generationEnds.signal;
      const isOver = (): boolean => ending.aborted;
      if (isOver()) continue;
      this.#assigned = assigned;
      try {
        const offsets = await this.#runs.step('read-offsets', () =>
          untilAnyAborted([signal, ending], (ended) => this.#store.read(assigned.partitions, ended)),
        );
        if (!isOver()) return { assigned, offsets };
      } catch (error) {
        if (!isOver() || signal.aborted) throw error;
      }
    }
  }

  /** The coordinator waits until all members have joined. */
  async #join(topics: readonly string[]): Promise<Assigned> {
    const { config } = this.#options;
    this.#leader.resign();
    this.#generationEnds = new AbortController();
    this.#topics = topics;
    const { generationId, memberId, assignment } = await joinGroup(this.#session, {
      subscription: encodeSubscription({ topics, userData: this.#newPartitions.report(topics) }),
      assignors: config['partition.assignment.strategy'],
      sessionTimeoutMs: config['session.timeout.ms'],
      rebalanceTimeoutMs: config['max.poll.interval.ms'],
      assign: (group) => this.#leader.assign(group),
      signal: this.#runs.signal,
    });
    const { partitions, userData } = decodeAssignment(assignment);
    this.#newPartitions.adopt(userData);
    const joined = { generationId, memberId, partitions };
    return (this.#lastAssigned = { ...joined, tenures: tenuresOf(joined, this.#lastAssigned) });
  }

  /** Only the partitions of silent streams move. A loop that reads to the end must not lose those that it is reading. */
  #toStreams({ partitions }: Assigned, { threadsOf, isActive }: WantedTopics): Claim['partitions'] {
    const all = assignToStreams(partitions, threadsOf);
    const unread = all.filter((at) => !isActive(at.topic, at.threadId));
    return [
      ...all.filter((at) => isActive(at.topic, at.threadId)),
      ...assignToStreams(unread, (topic) => threadsOf(topic).filter((thread) => isActive(topic, thread))),
    ];
  }

  /** What cannot be committed must not keep the group from rebalancing: the next owner processes it again. */
  async #commit(): Promise<void> {
    const { consumption, config } = this.#options;
    if (!config['auto.commit.enable']) return;
    this.#runs.throwIfClosing(); // not a failed commit: `#leave` commits
    await this.#runs.try('commit', () =>
      this.#runs.step('commit', () => commitBeforeRelease(consumption, config)),
    );
  }

  async #leave(): Promise<void> {
    const { consumption, config } = this.#options;
    await this.#runs.try('stop-fetchers', () => consumption.stop(consumption.partitions));
    if (config['auto.commit.enable']) {
      await this.#runs.try('commit', () => commitBeforeRelease(consumption, config));
    }
    await consumption.release(consumption.partitions);
    await this.#session.leave();
    this.#session.close();
    this.#store.close();
  }
}

function ownersOf(partitions: Claim['partitions']): Map<string, Map<number, string>> {
  const owners = new Map<string, Map<number, string>>();
  for (const at of partitions) {
    const ofTopic = owners.get(at.topic) ?? new Map<number, string>();
    owners.set(at.topic, ofTopic.set(at.partition, at.threadId));
  }
  return owners;
}

/**
 * Nobody else has owned a partition that this member had in the generation before, too. A group that was deleted starts counting again,
 * but no longer knows this member's id.
 */
function tenuresOf(joined: Omit<Assigned, 'tenures'>, last: Assigned | null): ReadonlyMap<string, Tenure> {
  const isNext = joined.memberId === last?.memberId && joined.generationId === last.generationId + 1;
  return new Map(
    joined.partitions.map((at) => {
      const key = keyOf(at);
      const kept = isNext ? last.tenures.get(key) : undefined;
      return [key, kept ?? { watched: Symbol(key), othersInTopic: null }];
    }),
  );
}
