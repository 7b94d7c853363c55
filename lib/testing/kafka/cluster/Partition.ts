import type { PartitionLog } from '../log/PartitionLog';
import type { PartitionState } from './KafkaState';

/** The leader and in-sync replicas of a partition, as stored in the partition's state znode. */
export interface Leadership {
  readonly leader: number;
  readonly leaderEpoch: number;
  readonly isr: readonly number[];
}

const NO_LEADER = -1;

/** A partition with its log, its replicas and its current leader. */
export class Partition implements PartitionState {
  readonly partition: number;
  readonly log: PartitionLog;
  #replicas: readonly number[];
  /** The current leader and in-sync replicas, or null until the first leader is elected. */
  #leadership: Leadership | null = null;
  readonly #listeners = new Set<() => void>();
  #lastWriteMs = Date.now();

  constructor(partition: number, replicas: readonly number[], log: PartitionLog) {
    this.partition = partition;
    this.#replicas = replicas;
    this.log = log;
    log.onAppend(() => {
      this.#lastWriteMs = Date.now();
    });
  }

  get lastWriteMs(): number {
    return this.#lastWriteMs;
  }

  get leadership(): Leadership | null {
    return this.#leadership;
  }

  get leader(): number {
    return this.#leadership?.leader ?? NO_LEADER;
  }

  get leaderEpoch(): number {
    return this.#leadership?.leaderEpoch ?? 0;
  }

  get replicas(): readonly number[] {
    return this.#replicas;
  }

  set replicas(replicas: readonly number[]) {
    this.#replicas = replicas;
  }

  get isr(): readonly number[] {
    return this.#leadership?.isr ?? [];
  }

  decide(leadership: Leadership): void {
    const isSameLeader = leadership.leaderEpoch === this.#leadership?.leaderEpoch;
    this.#leadership = leadership;
    if (isSameLeader) return;
    this.log.beginEpoch(leadership.leaderEpoch);
    this.notify();
  }

  /** Returns a snapshot of the partition, with the same leader and a copy of the log. */
  copy(): Partition {
    const copy = new Partition(this.partition, this.#replicas, this.log.copy());
    copy.#leadership = this.#leadership;
    copy.#lastWriteMs = this.#lastWriteMs;
    return copy;
  }

  onLeaderChange(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** Calls the listeners that were registered with `onLeaderChange`. */
  notify(): void {
    for (const listener of [...this.#listeners]) listener();
  }
}
