import { Cluster } from '../../cluster/Cluster';
import { ConnectorError } from '../../common/errors';
import type { RebalanceTrigger } from '../../common/events';
import type { Lease, SessionState } from '../../common/lease';
import { keyOf, without } from '../../common/partitionNames';
import type { TopicPartition } from '../../common/types';
import { usesZookeeper } from '../../config/configTable';
import type { Context } from '../../config/Context';
import type { Tenure } from '../../consumption/Claim';
import type { Consumption } from '../../consumption/Consumption';
import type { OffsetStore } from '../../offsets/OffsetStore';
import type { GroupMembership, GroupMembershipOptions } from '../GroupMembership';
import { Handover } from '../Handover';
import { RebalanceRuns } from '../RebalanceRuns';
import { spreadOverStreams, streamsOf } from '../spreadOverStreams';
import { BrokerAccess, type ClusterAccess } from './ClusterAccess';
import { UnstoredPositions } from './UnstoredPositions';
import { WantedPartitions } from './WantedPartitions';
import { ZookeeperAccess } from './ZookeeperAccess';

/** Nobody can take the partitions away. */
const ENDLESS_LEASE: Lease = { endsAtMs: Infinity, isValid: true, whenValid: () => undefined };
const ENDLESS_TENURE: Tenure = { watched: Symbol('standalone'), othersInTopic: null };

/**
 * Reads partitions without joining a group (`group.membership=none`). A rebalance starts the partitions that have
 * appeared, and releases those that are gone. The others keep running, in the same streams.
 */
export class StandaloneMembership implements GroupMembership {
  readonly #context: Context;
  readonly #options: GroupMembershipOptions;
  readonly #consumption: Consumption;
  readonly #runs: RebalanceRuns;
  readonly #handover: Handover;
  readonly #cluster: Cluster;
  readonly #access: ClusterAccess;
  readonly #wanted: WantedPartitions;
  /** Null if there is a `group.id` to store positions under. */
  readonly #unstored: UnstoredPositions | null;
  /** Aborted when the cluster of the current attempt is replaced. */
  #clusterEnds = new AbortController();

  constructor(context: Context, options: GroupMembershipOptions) {
    const { config } = context;
    const { connect, openSession } = options;
    this.#options = options;
    this.#consumption = options.consumption;
    this.#runs = new RebalanceRuns(context, {
      rebalance: (trigger) => this.#rebalance(trigger),
      pauseFor: (ms) => Promise.resolve(ms),
    });
    this.#context = this.#runs.context;
    this.#handover = new Handover(this.#runs, options);
    const cluster = (this.#cluster = new Cluster(context, {
      connect,
      onRecreated: (topic) => this.#access.topicRecreated?.(topic),
      onReplaced: () => this.#startOver(),
    }));
    this.#access = usesZookeeper(config)
      ? new ZookeeperAccess(this.#context, { cluster, openSession, trigger: (why) => this.trigger(why) })
      : new BrokerAccess(this.#context, cluster);
    this.#wanted = new WantedPartitions(this.#context, { ...options, cluster });
    this.#unstored = config['group.id'] === '' ? new UnstoredPositions() : null;
  }

  get sessionState(): SessionState | null {
    return this.#access.sessionState;
  }

  get lastHeartbeatMs(): number | null {
    return this.#access.lastHeartbeatMs;
  }

  get absentTopics(): readonly string[] {
    return this.#wanted.absentTopics;
  }

  get absentPartitions(): readonly TopicPartition[] {
    return this.#wanted.absentPartitions;
  }

  get attempt(): Promise<void> {
    return this.#runs.attempt;
  }

  join(): Promise<void> {
    return this.#runs.join(() => this.#access.connect(), this.#access.connectLimitMs);
  }

  trigger(trigger: RebalanceTrigger): void {
    this.#runs.trigger(trigger);
  }

  request(trigger: RebalanceTrigger, isEnough?: () => boolean): Promise<ConnectorError | null> {
    return this.#runs.request(trigger, isEnough);
  }

  close(): Promise<void> {
    const { config } = this.#context;
    this.#consumption.beginShutdown();
    return this.#runs.close(() => this.#leave(), {
      limitMs: config['rebalance.drain.timeout.ms'] + config['offsets.channel.socket.timeout.ms'],
      giveUp: () => void this.#access.close(),
    });
  }

  get #store(): OffsetStore {
    return this.#unstored ?? this.#access.offsets;
  }

  async #rebalance(trigger: RebalanceTrigger): Promise<void> {
    const consumption = this.#consumption;
    const startedMs = performance.now();
    await this.#access.connect();
    const { signal } = (this.#clusterEnds = new AbortController());
    const { consumerId, subscription } = this.#options;
    const streams = streamsOf(consumerId, subscription.current);
    const wanted = await this.#wanted.find(consumption.ownedPartitions());

    const leaving = this.#leaving(wanted);
    const held = consumption.ownedPartitions();
    if (leaving.size === 0 && held.length === wanted.length && consumption.isConsuming(held)) {
      this.#handover.finished({ trigger, startedMs, changed: false });
      return;
    }
    if (leaving.size > 0) {
      const infos = consumption.claimed.owned;
      await this.#handover.revoke(leaving, { reason: 'rebalance' });
      this.#unstored?.keep(without(infos, wanted));
    }

    const kept = consumption.ownedPartitions();
    const partitions = await this.#runs.step('assign', () =>
      spreadOverStreams(without(wanted, kept), kept, streams),
    );
    const hasStarted = await this.#handover.assign({
      partitions,
      tenures: new Map(partitions.map((at) => [keyOf(at), ENDLESS_TENURE])),
      store: this.#store,
      cluster: this.#cluster,
      lease: ENDLESS_LEASE,
      signal,
      findAdded: () => this.#wanted.addedAmong(partitions),
    });
    if (!hasStarted) throw new ConnectorError('REBALANCE_FAILED', 'the cluster was replaced meanwhile');
    this.#unstored?.forget(partitions);
    this.#handover.finished({ trigger, startedMs, changed: true });
  }

  /** Those that are gone, and those for which the application's listener has failed. */
  #leaving(wanted: readonly TopicPartition[]): ReadonlySet<TopicPartition> {
    const { isRunning, partitions, claimed } = this.#consumption;
    // The fetchers of a replaced cluster must end before new ones start.
    if (!isRunning) return partitions;
    const unpositioned = claimed.owned.filter(
      ({ state }) => state !== 'reading' && state !== 'awaitingListener',
    );
    return new Set([...without(claimed.owned, wanted), ...unpositioned]);
  }

  /** The cluster was replaced. Nothing that was known holds in the new one. */
  #startOver(): void {
    this.#consumption.forget();
    this.#wanted.forget();
    this.#clusterEnds.abort();
    this.trigger('topic-changed');
  }

  async #leave(): Promise<void> {
    const closing = this.#consumption.closeFetchSessions(this.#cluster);
    await this.#handover.revoke(this.#consumption.partitions, { reason: 'shutdown' });
    await Promise.all([this.#access.close(), closing]);
    this.#cluster.close();
  }
}
