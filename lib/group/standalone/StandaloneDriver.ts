import { ConnectorError } from '../../common/errors';
import type { Lease, SessionState } from '../../common/lease';
import { keyOf, without } from '../../common/partitionNames';
import type { TopicPartition } from '../../common/types';
import { usesZookeeper } from '../../config/configTable';
import type { Context } from '../../config/Context';
import type { OwnershipToken } from '../../consumption/Claim';
import type { AttemptResult, Driver, DriverParts } from '../Driver';
import { spreadOverStreams, streamsOf } from '../spreadOverStreams';
import { BrokerAccess, type StandaloneAccess } from './StandaloneAccess';
import { NoGroupOffsetStore } from './NoGroupOffsetStore';
import { WantedPartitions } from './WantedPartitions';
import { ZookeeperAccess } from './ZookeeperAccess';

/** A lease that never expires, because without a group nobody can take the partitions away. */
const ENDLESS_LEASE: Lease = { endsAtMs: Infinity, isValid: true, whenValid: () => undefined };
const ENDLESS_OWNERSHIP: OwnershipToken = { watched: Symbol('standalone'), othersInTopic: null };

/**
 * Consumes partitions without joining a group (`group.membership=none`). A rebalance starts new partitions, and
 * releases those that no longer exist or are no longer wanted. All other partitions keep running in the same streams.
 */
export class StandaloneDriver implements Driver {
  /** False, so that the rebalance listener is called as it is for a member with eager rebalancing. */
  readonly isCooperative = false;
  readonly leaveLimitMs = 0;
  readonly #parts: DriverParts;
  readonly #access: StandaloneAccess;
  readonly #wanted: WantedPartitions;
  /** The in-memory replacement for the offset store. Null if there is a `group.id` to commit offsets under. */
  readonly #noGroupStore: NoGroupOffsetStore | null;
  /** Aborted if the cluster is replaced during the current rebalance attempt. */
  #clusterEnds = new AbortController();

  constructor({ config }: Context, parts: DriverParts) {
    const { context } = parts.runs;
    this.#parts = parts;
    this.#access = usesZookeeper(config)
      ? new ZookeeperAccess(context, parts)
      : new BrokerAccess(context, parts.cluster);
    this.#wanted = new WantedPartitions(context, parts);
    this.#noGroupStore = config['group.id'] === '' ? new NoGroupOffsetStore() : null;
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

  get connectLimitMs(): number {
    return this.#access.connectLimitMs;
  }

  connect(): Promise<void> {
    return this.#access.connect();
  }

  async rebalance(): Promise<AttemptResult> {
    const { handover, runs, cluster, consumerId, subscription, preexistingPartitions } = this.#parts;
    await this.#access.connect();
    const { signal } = (this.#clusterEnds = new AbortController());
    const streams = streamsOf(consumerId, subscription.current);
    const wanted = await this.#wanted.find(handover.owned);

    const held = handover.owned;
    const leaving = handover.allBut(without(held, without(held, wanted)));
    if (leaving.size === 0 && held.length === wanted.length && handover.isReading(held)) return 'unchanged';
    if (leaving.size > 0) {
      const owned = [...leaving].filter(({ isOwned }) => isOwned);
      await handover.revoke(leaving, { reason: 'rebalance' });
      this.#noGroupStore?.keep(without(owned, wanted));
    }

    const kept = handover.owned;
    const partitions = await runs.step('assign', () =>
      spreadOverStreams(without(wanted, kept), kept, streams),
    );
    const store = this.#noGroupStore ?? this.#access.offsets;
    const partlyRead = new Set(subscription.selected?.map(({ topic }) => topic));
    await preexistingPartitions.checkCommits(store, runs.context.signal, partlyRead);
    const hasStarted = await handover.assign({
      partitions,
      tokens: new Map(partitions.map((at) => [keyOf(at), ENDLESS_OWNERSHIP])),
      store,
      cluster,
      lease: ENDLESS_LEASE,
      signal,
    });
    if (!hasStarted) throw new ConnectorError('REBALANCE_FAILED', 'the cluster was replaced meanwhile');
    this.#noGroupStore?.forget(partitions);
    return 'changed';
  }

  topicRecreated(topic: string): void {
    this.#access.topicRecreated?.(topic);
  }

  startOver(): void {
    this.#clusterEnds.abort();
    this.#parts.trigger('topic-changed');
  }

  leave(): Promise<void> {
    return this.#access.close();
  }

  giveUp(): void {
    void this.#access.close();
  }
}
