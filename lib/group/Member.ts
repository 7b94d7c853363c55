import type { Cluster, ClusterListener } from '../cluster/Cluster';
import type { ConnectorError } from '../common/errors';
import type { RebalanceTrigger } from '../common/events';
import type { SessionState } from '../common/lease';
import type { TopicPartition } from '../common/types';
import type { Context } from '../config/Context';
import type { Consumption } from '../consumption/Consumption';
import type { GenerationIdentity } from '../kafka/protocol/groupRequests';
import type { Driver, DriverParts } from './Driver';
import type { GroupMembership, GroupMembershipOptions } from './GroupMembership';
import { Handover } from './Handover';
import type { RebalanceCallbacks } from './RebalanceCallbacks';
import { RebalanceRuns } from './RebalanceRuns';

export type CreateDriver = (context: Context, parts: DriverParts) => Driver;

/** A group member. It schedules the rebalances of its driver, and runs the steps of joining and leaving in order. */
export class Member implements GroupMembership {
  protected readonly runs: RebalanceRuns;
  protected readonly handover: Handover;
  protected driver: Driver;
  readonly #consumption: Consumption;
  readonly #cluster: Cluster;
  readonly #callbacks: RebalanceCallbacks;
  readonly #clusterListener: ClusterListener = {
    topicRecreated: (topic) => {
      this.driver.topicRecreated(topic);
      this.#consumption.claimed.topicRecreated(topic);
    },
    replaced: () => {
      this.handover.forget();
      this.driver.startOver();
    },
  };

  constructor(
    context: Context,
    options: GroupMembershipOptions,
    createDriver: CreateDriver,
    createHandover = (runs: RebalanceRuns): Handover => new Handover(runs, options),
  ) {
    this.#consumption = options.consumption;
    this.#callbacks = options.callbacks;
    this.runs = new RebalanceRuns(context, {
      rebalance: (trigger) => this.rebalance(trigger),
      blockingOwner: async () => (await this.driver.blockingOwner?.()) ?? null,
      hasPartitions: () => this.handover.owned.length > 0,
      pauseFor: (ms) => this.driver.pauseFor?.(ms) ?? Promise.resolve(ms),
    });
    this.handover = createHandover(this.runs);
    this.#cluster = options.cluster;
    this.#cluster.listeners.add(this.#clusterListener);
    const driver = createDriver(context, {
      ...options,
      runs: this.runs,
      handover: this.handover,
      streams: this.#consumption.streams,
      trigger: (trigger) => this.trigger(trigger),
      replaceDriver: (next) => (this.driver = this.#adopt(next)),
    });
    this.driver = this.#adopt(driver);
  }

  get sessionState(): SessionState | null {
    return this.driver.sessionState;
  }

  get generation(): GenerationIdentity | null {
    return this.driver.generation ?? null;
  }

  get lastHeartbeatMs(): number | null {
    return this.driver.lastHeartbeatMs;
  }

  get absentTopics(): readonly string[] {
    return this.driver.absentTopics;
  }

  get absentPartitions(): readonly TopicPartition[] {
    return this.driver.absentPartitions ?? [];
  }

  get rebalanceSettled(): Promise<void> {
    return this.runs.rebalanceSettled;
  }

  async join(): Promise<void> {
    await this.runs.join(() => this.driver.connect(), this.driver.connectLimitMs);
  }

  async findUnowned(): Promise<TopicPartition[]> {
    return (await this.driver.findUnowned?.()) ?? [];
  }

  async hasForeignMembers(): Promise<boolean> {
    return (await this.driver.hasForeignMembers?.()) ?? false;
  }

  trigger(trigger: RebalanceTrigger): void {
    this.driver.triggered?.(trigger);
    this.runs.trigger(trigger);
  }

  request(trigger: RebalanceTrigger, isEnough?: () => boolean): Promise<ConnectorError | null> {
    this.driver.triggered?.(trigger);
    return this.runs.request(trigger, isEnough);
  }

  close(): Promise<void> {
    const { config } = this.runs.context;
    // The messages in progress and the rebalance listener each get the whole drain timeout.
    const drainMs = config['rebalance.drain.timeout.ms'] * (this.#callbacks.hasListener ? 2 : 1);
    this.handover.beginShutdown();
    return this.runs.close(() => this.#leave(), {
      limitMs: drainMs + config['offsets.channel.socket.timeout.ms'] + this.driver.leaveLimitMs,
      giveUp: () => this.driver.giveUp(),
    });
  }

  /** Makes one rebalance attempt. */
  protected async rebalance(trigger: RebalanceTrigger): Promise<void> {
    const startedMs = performance.now();
    const result = await this.driver.rebalance(trigger);
    this.#consumption.emptyStreams.absentTopics = this.absentTopics;
    if (result !== 'unfinished')
      this.handover.finished({ trigger, startedMs, changed: result === 'changed' });
  }

  protected readonly releaseAll = async (): Promise<void> => this.driver.releaseAll?.();

  #adopt(driver: Driver): Driver {
    this.#consumption.isCooperative = driver.isCooperative;
    return driver;
  }

  /** Revokes all partitions, and then leaves the group. */
  async #leave(): Promise<void> {
    const closing = this.#consumption.closeFetchSessions(this.#cluster);
    await this.handover.revoke(this.#consumption.partitions, {
      reason: 'shutdown',
      release: this.releaseAll,
    });
    await Promise.all([this.driver.leave(), closing]);
    this.#cluster.listeners.delete(this.#clusterListener);
  }
}
