import { setImmediate as turn } from 'node:timers/promises';

import type { Message, WorkContext } from '../../../../lib/common/types';
import type { PartitionTopicInfo } from '../../../../lib/stream/partition/PartitionTopicInfo';
import { messageSet } from '../../kafka/support/encodeMessageSet';
import { feedRecords } from './parts';

/** On a busy machine a loop starts only one call per turn. */
const QUIET_TURNS = 4;

interface Call {
  readonly signal: AbortSignal;
  readonly resolve: () => void;
  readonly reject: (error: Error) => void;
}

/** Work for `forEach` that ends when the spec says. Messages are named "partition@offset". */
export class ManualWork {
  readonly started: string[] = [];
  readonly running = new Map<string, Call>();

  readonly work = (
    { partition, offset }: Message<unknown, unknown>,
    { signal }: WorkContext,
  ): Promise<void> => {
    const name = `${partition}@${offset}`;
    this.started.push(name);
    return new Promise((resolve, reject) => this.running.set(name, { signal, resolve, reject }));
  };

  /** Waits until no more calls start, and returns the running ones. */
  async settled(): Promise<string[]> {
    for (let count = -1; count !== this.started.length;) {
      count = this.started.length;
      for (let turns = 0; turns < QUIET_TURNS; turns += 1) await turn();
    }
    return [...this.running.keys()].sort();
  }

  /** Finishes these calls one after the other, and returns those that run then. */
  async finish(...names: readonly string[]): Promise<string[]> {
    for (const name of names) (await this.#take(name)).resolve();
    return this.settled();
  }

  async fail(name: string): Promise<string[]> {
    (await this.#take(name)).reject(new Error(`${name} failed`));
    return this.settled();
  }

  async #take(name: string): Promise<Call> {
    const running = await this.settled();
    const call = this.running.get(name);
    if (call === undefined) throw new Error(`${name} is not among the running calls: ${running.join(' ')}`);
    this.running.delete(name);
    return call;
  }
}

/** Queues a chunk with one message for each of these keys. */
export function feedKeys(info: PartitionTopicInfo, keys: Iterable<string>, valueBytes = 1): void {
  const from = info.fetch.offset ?? 0;
  const messages = Array.from(keys, (key, index) => ({
    offset: from + index,
    key: Buffer.from(key),
    value: Buffer.alloc(valueBytes),
  }));
  feedRecords(info, messageSet(messages), from + messages.length);
}
