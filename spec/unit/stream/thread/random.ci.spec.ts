import { setTimeout as sleep } from 'node:timers/promises';

import type { Message } from '../../../../lib';
import { silentLogger } from '../../../../lib/common/logger';
import { MemoryBudget } from '../../../../lib/stream/memory/MemoryBudget';
import { ALL, type PartitionTopicInfo } from '../../../../lib/stream/partition/PartitionTopicInfo';
import { Draw } from '../../../support/Draw';
import { isFull } from '../../../support/isFull';
import { range } from '../../../support/members/readOn';
import { ThreadProbe, type ThreadCall } from '../../../support/threads/ThreadProbe';
import { waitFor } from '../../../support/waitFor';
import { halt, infoOf, restart, streamOf } from '../support/parts';
import { feedActions } from '../support/threadActions';

const PARTITIONS = 12;
const MESSAGES = 60;
const VALUE_BYTES = 1000;
/** How many messages fit into the stream's share of `queued.max.bytes` for batches. */
const BATCH = 24;
const RETRIES = 2;

/** One partition's messages, and a model of the calls that they must lead to. */
class Log {
  readonly faults: string[] = [];
  readonly info: PartitionTopicInfo;
  /** For each message, its action, and how many attempts fail. */
  readonly script: { action: string; failures: number; readonly delayMs: number }[];
  readonly #finished = new Set<number>();
  readonly #dueMs = new Map<number, number>();
  #next = { offset: 0, attempt: 1 };
  /** The target of a seek that the thread has not reached. It may have begun one more message meanwhile. */
  #seek: { readonly offset: number; lateCalls: number } | null = null;
  #takenEnd = 0;

  constructor(info: PartitionTopicInfo, draw: Draw) {
    this.info = info;
    this.script = range(0, MESSAGES).map(() => ({
      action: 'fail',
      failures: draw.chance(0.15) ? draw.between(1, RETRIES + 1) : 0,
      delayMs: draw.chance(0.02) ? draw.between(1, 80) : 0,
    }));
  }

  /** The offset that a commit would store. */
  get position(): number {
    return this.info.reader.processedOffset ?? 0;
  }

  /** How many messages the loop has taken from the queue, and not processed. */
  get heldCount(): number {
    return Math.max(0, this.#takenEnd - this.position);
  }

  fetch(): void {
    const rest = this.script.slice(this.position);
    this.#takenEnd = 0;
    if (rest.length > 0)
      feedActions(
        this.info,
        ...rest.map(({ action, failures }) => `${action} ${failures}`.padEnd(VALUE_BYTES)),
      );
  }

  /** Returns the time at which the message is due. */
  taken(offset: number): number {
    const dueMs = this.#dueMs.get(offset) ?? Date.now() + (this.script[offset]?.delayMs ?? 0);
    this.#dueMs.set(offset, dueMs);
    this.#takenEnd = offset + 1;
    return dueMs;
  }

  called({ offset, attempt, atMs }: ThreadCall): void {
    if (this.#seek?.offset === offset && attempt === 1) this.#seek = null;
    else if (this.#seek !== null && ++this.#seek.lateCalls > 1) this.faults.push(`${offset} ignores a seek`);
    else if (offset !== this.#next.offset || attempt !== this.#next.attempt)
      this.faults.push(`${offset}#${attempt} instead of ${this.#next.offset}#${this.#next.attempt}`);
    if (atMs < (this.#dueMs.get(offset) ?? Infinity)) this.faults.push(`${offset} was not due`);
    if (attempt > RETRIES + 1) this.faults.push(`${offset} has too many attempts`);
    if (attempt > (this.script[offset]?.failures ?? 0)) this.#finish(offset);
    else this.#next = { offset, attempt: attempt + 1 };
  }

  gaveUp(offset: number): void {
    if (offset !== this.#next.offset || this.#next.attempt !== RETRIES + 2)
      this.faults.push(`${offset} was given up early`);
    this.#finish(offset);
  }

  checkPosition(): void {
    const skipped = range(0, this.position).find((offset) => !this.#finished.has(offset));
    if (skipped !== undefined) this.faults.push(`a commit would skip ${skipped}`);
  }

  /** @param takeCalls - passes on the calls that began before the seek */
  seekBack(count: number, takeCalls: () => void): void {
    if (this.#seek !== null || this.position < count) return;
    const offset = this.position - count;
    this.info.seek(offset);
    takeCalls();
    this.#seek = { offset, lateCalls: 0 };
    this.fetch();
  }

  /** No finished message may be repeated, but an unfinished one gets all its attempts again. */
  rebalanced(): void {
    this.#next.attempt = 1;
    this.fetch();
  }

  #finish(offset: number): void {
    this.#finished.add(offset);
    this.#next = { offset: offset + 1, attempt: 1 };
  }
}

describe('forEachInThread with dying threads, retries, delays, seeks and rebalances', () => {
  it.each(range(1, isFull() ? 21 : 4))(
    'keeps order, commits, attempts and the memory limit: seed %i',
    async (seed) => {
      const draw = new Draw(seed);
      const { stream } = streamOf({ budget: new MemoryBudget(8 * BATCH * VALUE_BYTES, silentLogger) });
      const logs = range(0, PARTITIONS).map(
        (partition) => new Log(infoOf(stream.queue, { partition }), draw),
      );
      const logOf = ({ partition }: Pick<Message, 'partition'>): Log => logs[partition] as Log;
      for (const failures of [1, draw.between(1, RETRIES + 1)])
        Object.assign(draw.one(draw.one(logs).script), { action: 'exit', failures });
      for (const log of logs) log.fetch();

      using probe = new ThreadProbe();
      let callCount = 0;
      let mostHeld = 0;
      const check = (): void => {
        const calls = probe.calls.slice(callCount);
        callCount += calls.length;
        for (const call of calls) logOf(call).called(call);
        for (const log of logs) log.checkPosition();
      };
      const loop = probe.read(stream, {
        retries: RETRIES,
        retryDelayMs: (_, attempt) => {
          check();
          return 2 * attempt;
        },
        onFailure: async (message) => {
          check();
          await sleep(1);
          check();
          logOf(message).gaveUp(message.offset);
        },
        notBefore: (message) => {
          mostHeld = Math.max(
            mostHeld,
            logs.reduce((sum, log) => sum + log.heldCount, 0),
          );
          return logOf(message).taken(message.offset);
        },
      });

      try {
        for (let calls = 1; calls < PARTITIONS * MESSAGES; calls += draw.between(1, 60)) {
          await probe.untilCalls(calls);
          const [anyLog, count] = [draw.one(logs), draw.between(1, 5)];
          const busy = logs.find(({ info }) => stream.activityOf(info) !== 'idle') ?? anyLog;
          if (draw.chance(0.7)) (draw.chance(0.5) ? busy : anyLog).seekBack(count, check);
          else {
            const partitions = halt(stream);
            await stream.drained(ALL);
            stream.interrupt(ALL, 'the rebalance continues');
            check();
            restart(stream, partitions);
            for (const log of logs) log.rebalanced();
          }
        }
        for (const log of logs)
          await waitFor(() => log.position === MESSAGES, { description: 'the end of the partition' });
      } finally {
        stream.close();
        await loop;
      }
      check();
      expect(
        logs.flatMap(({ faults, info }) => faults.map((fault) => `${info.partition}: ${fault}`)),
      ).toEqual([]);
      expect(probe.loads).toBeGreaterThan(1);
      // The limit, an equal share of it for each partition, and a delayed message in each.
      expect(mostHeld).toBeLessThanOrEqual(2 * BATCH + PARTITIONS);
    },
  );
});
