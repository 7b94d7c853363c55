import { setTimeout as delay } from 'node:timers/promises';

import { ZookeeperAdmin } from '../cluster/ZookeeperAdmin';
import { partitionOf, type Delivered, type Excuse } from './deliveries';

const POLL_MS = 5;

interface PartitionHistory {
  /** The committed offsets that were polled from ZooKeeper. If `version` skips a number, polling missed a commit. */
  readonly stored: { readonly zxid: bigint; readonly version: number; readonly nextOffset: number }[];
  readonly claims: { readonly zxid: bigint; readonly thread: string }[];
}

interface ScalaMember {
  readonly consumerId: string;
  readonly chunks: readonly (readonly Delivered[])[];
}

/** Polls a group's offset and owner znodes, and records each change with its zxid so that the changes can be ordered. */
export class ClaimHistory implements AsyncDisposable {
  readonly #partitions = new Map<string, PartitionHistory>();
  readonly #stopping = new AbortController();
  readonly #polling: Promise<void>;

  /** @param partitions - returns each "topic/partition" that exists at the moment */
  constructor(zookeeperConnect: string, group: string, partitions: () => readonly string[]) {
    this.#polling = this.#run(zookeeperConnect, `/consumers/${group}`, partitions);
    this.#polling.catch(() => undefined); // disposing of the history rethrows the error
  }

  /** Returns how often a consumer has claimed the given "topic/partition" so far, by creating its owner znode. */
  countOf(partition: string): number {
    return this.#partitions.get(partition)?.claims.length ?? 0;
  }

  /**
   * Returns a rule that allows the duplicates caused by the Scala consumer `consumerId`. Kafka's Scala consumer reads a
   * partition's committed offset before it claims the partition. If the previous owner commits in between, the Scala
   * consumer starts at the older offset. It may also repeat one message that it had already peeked at.
   */
  readBeforeClaim(consumerId: string): Excuse {
    return (repetition) => {
      const { offset, by } = repetition;
      const { stored = [], claims = [] } = this.#partitions.get(partitionOf(repetition)) ?? {};
      const isExplained = claims.some(({ zxid, thread }) => {
        if (!thread.startsWith(`${consumerId}-`)) return false;
        const at = stored.findLastIndex((one) => one.zxid < zxid);
        const [before, last, after] = [stored[at - 1], stored[at], stored[at + 1]];
        // If polling missed a write, the offset that was stored at the time of the claim is unknown. Use the next
        // polled offset as an upper bound.
        const isMissed = after !== undefined && last !== undefined && after.version > last.version + 1;
        return offset >= (before?.nextOffset ?? 0) && offset <= ((isMissed ? after : last)?.nextOffset ?? 0);
      });
      return isExplained ? by.filter((id) => id === consumerId).length : 0;
    };
  }

  /**
   * Returns a rule that allows the messages that Kafka's Scala consumer (`member`) delivers after it has committed and
   * released a partition, and that the next owner therefore delivers again. A Scala stream delivers one such message if
   * it was between `hasNext()` and `next()`, or a whole fetched chunk if it had just dequeued that chunk.
   */
  deliveredAfterRelease(member: ScalaMember): Excuse {
    const { consumerId } = member;
    return (repetition) => {
      const { topic, partition, offset, by } = repetition;
      const inSameChunk = member.chunks
        .filter((chunk) =>
          chunk.some((one) => one.offset === offset && one.partition === partition && one.topic === topic),
        )
        .flat();
      const { stored = [], claims = [] } = this.#partitions.get(partitionOf(repetition)) ?? {};
      const ownerships = claims.map(({ zxid, thread }) => {
        const earlier = stored.filter((one) => one.zxid < zxid).map(({ nextOffset }) => nextOffset);
        return { isScala: thread.startsWith(`${consumerId}-`), start: earlier.at(-1) ?? -1, earlier };
      });
      const isExplained = ownerships.some(({ start, earlier }, n) => {
        if (ownerships[n - 1]?.isScala !== true) return false;
        if (start === offset) return true;
        // Do not allow the duplicate if a bug in another member could have caused it, either by moving the stored
        // offset back or by failing to commit.
        const wasSetBack = earlier.some((nextOffset) => nextOffset > offset);
        const wasLeftUncommitted =
          by.some((id) => id !== consumerId) &&
          ownerships.slice(n).some((later) => later.isScala && later.start <= offset);
        return !wasSetBack && !wasLeftUncommitted && inSameChunk.some((one) => one.offset === start);
      });
      return Number(isExplained && by.includes(consumerId));
    };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stopping.abort();
    await this.#polling;
  }

  async #run(zookeeperConnect: string, root: string, partitions: () => readonly string[]): Promise<void> {
    await using zookeeper = await ZookeeperAdmin.connect(zookeeperConnect);
    while (!this.#stopping.signal.aborted) {
      await Promise.all(partitions().map((at) => this.#poll(zookeeper, root, at)));
      await delay(POLL_MS);
    }
  }

  async #poll(zookeeper: ZookeeperAdmin, root: string, at: string): Promise<void> {
    const history = this.#partitions.get(at) ?? { stored: [], claims: [] };
    this.#partitions.set(at, history);
    const [offset, owner] = await Promise.all([
      zookeeper.get(`${root}/offsets/${at}`),
      zookeeper.get(`${root}/owners/${at}`),
    ]);
    if (offset !== null && offset.modifiedZxid !== history.stored.at(-1)?.zxid) {
      const { modifiedZxid: zxid, version, data } = offset;
      history.stored.push({ zxid, version, nextOffset: Number(data?.toString()) });
    }
    if (owner !== null && owner.createdZxid !== history.claims.at(-1)?.zxid) {
      history.claims.push({ zxid: owner.createdZxid, thread: String(owner.data) });
    }
  }
}
