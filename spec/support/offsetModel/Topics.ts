import type { Started } from '../cluster/startCluster';
import { Log, type Transaction } from './Log';
import { showTransactions } from './showTransactions';

const FIRST_TIME_MS = Date.UTC(2020, 0, 1);

/** Changes the topics of a cluster and their model together. */
export class Topics {
  readonly #cluster: Started;
  readonly #logs = new Map<string, Log[]>();
  /** The log of each entry that was ever written, by the entry's time. */
  readonly #logByTime = new Map<number, Log>();

  constructor(cluster: Started) {
    this.#cluster = cluster;
    showTransactions(cluster.taps.of(1), this.#logByTime);
  }

  get names(): string[] {
    return [...this.#logs.keys()];
  }

  get logs(): Log[] {
    return [...this.#logs.values()].flat();
  }

  /** The time of each entry so far, and that of the next one. */
  get times(): number[] {
    return [...this.#logByTime.keys(), this.#nextTimeMs];
  }

  logsOf(topic: string): Log[] {
    return this.#logs.get(topic) ?? [];
  }

  log(topic: string, partition: number): Log {
    const log = this.logsOf(topic)[partition];
    if (log === undefined) throw new Error(`${topic}/${partition} does not exist`);
    return log;
  }

  /** Creates the topic if it does not exist. */
  addPartition(topic: string): Log {
    const logs = this.logsOf(topic);
    if (logs.length === 0) this.#cluster.createTopic(topic, { partitions: 1 });
    else this.#cluster.addPartitions(topic, logs.length + 1);
    const log = new Log(topic, logs.length);
    this.#logs.set(topic, [...logs, log]);
    return log;
  }

  recreate(topic: string): void {
    const logs = this.logsOf(topic).map(({ partition }) => new Log(topic, partition));
    this.#cluster.deleteTopic(topic);
    this.#cluster.createTopic(topic, { partitions: logs.length });
    this.#logs.set(topic, logs);
  }

  /** Deletes the entries before `start`, as retention does. */
  expire(log: Log, start: number): void {
    this.#cluster.deleteRecords(log.topic, log.partition, start);
    log.start = start;
  }

  produce(log: Log, count: number): void {
    for (let n = 0; n < count; n++) this.#append(log, null, false);
  }

  /** Adds messages to the open transaction, or begins one with them. */
  produceInTransaction(log: Log, count: number): void {
    const transaction = log.openTransaction ?? { firstOffset: log.end, state: 'open' };
    for (let n = 0; n < count; n++) this.#append(log, transaction, false);
  }

  /** Ends the open transaction, if there is one. */
  endTransaction(log: Log, outcome: 'commit' | 'abort'): void {
    const transaction = log.openTransaction;
    if (transaction === null) return;
    transaction.state = outcome;
    this.#append(log, transaction, true);
  }

  get #nextTimeMs(): number {
    return FIRST_TIME_MS + this.#logByTime.size * 1000;
  }

  #append(log: Log, transaction: Transaction | null, isMarker: boolean): void {
    const timeMs = this.#nextTimeMs;
    this.#cluster.produce(log.topic, [{ partition: log.partition, value: 'x', timestampMs: timeMs }]);
    log.entries.push({ offset: log.end, timeMs, transaction, isMarker });
    this.#logByTime.set(timeMs, log);
  }
}
