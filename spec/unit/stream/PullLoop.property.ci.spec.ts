import fc from 'fast-check';

import { ConnectorError } from '../../../lib/common/errors';
import type { PartitionTopicInfo } from '../../../lib/stream/partition/PartitionTopicInfo';
import { messageSet } from '../kafka/support/encodeMessageSet';
import { feedRecords, halt, infoOf, restart, streamOf } from './support/parts';
import { Puller } from './support/Puller';

const PARTITIONS = 3;
const LAST = 40;
/** Some offsets have no message, and some messages cannot be decoded. */
const OFFSETS = Array.from({ length: LAST }, (_, offset) => offset).filter((offset) => offset % 7 !== 3);
const isBad = (offset: number): boolean => offset % 11 === 8;

const partition = fc.nat(PARTITIONS - 1);
const step = fc.oneof(
  {
    weight: 5,
    arbitrary: fc.record({ kind: fc.constant('fetch' as const), count: fc.integer({ min: 1, max: 6 }) }),
  },
  { weight: 3, arbitrary: fc.record({ kind: fc.constant('response' as const) }) },
  { weight: 8, arbitrary: fc.record({ kind: fc.constant('message' as const) }) },
  {
    weight: 3,
    arbitrary: fc.record({ kind: fc.constant('batch' as const), most: fc.integer({ min: 1, max: 5 }) }),
  },
  { weight: 1, arbitrary: fc.record({ kind: fc.constant('pause' as const), partition }) },
  { weight: 2, arbitrary: fc.record({ kind: fc.constant('resume' as const), partition }) },
  { weight: 1, arbitrary: fc.record({ kind: fc.constant('seek' as const), partition, to: fc.nat(LAST) }) },
  { weight: 2, arbitrary: fc.record({ kind: fc.constant('leave' as const) }) },
  { weight: 1, arbitrary: fc.record({ kind: fc.constant('rebalance' as const) }) },
);
type Step = typeof step extends fc.Arbitrary<infer T> ? T : never;

/** A fetch that was sent and has no response yet. */
interface Asked {
  readonly info: PartitionTopicInfo;
  readonly restartCount: number;
  readonly from: number;
}

function valueDecoder(bytes: Buffer): Buffer {
  if (isBad(Number(bytes.toString()))) throw new Error('bad');
  return bytes;
}

/** A stream with its fetcher, and what the application must receive from it. */
class Model {
  readonly stream = streamOf({ valueDecoder }).stream;
  readonly queue = this.stream.queue;
  readonly infos = Array.from({ length: PARTITIONS }, (_, index) => infoOf(this.queue, { partition: index }));
  readonly puller = new Puller(this.stream);
  asked: Asked[] = [];
  count = 0;
  /** The position after the delivered messages, as the application would count it. */
  readonly positions = this.infos.map(() => 0);
  /** The same without the message in progress. */
  readonly processed = this.infos.map(() => 0);
  inProgress: number | null = null;
  /** True if the loop was left, and the next has not started. */
  isLeft = false;

  async do(one: Step): Promise<void> {
    switch (one.kind) {
      case 'fetch':
        if (this.asked.length > 0) return;
        this.count = one.count;
        for (const info of this.infos) {
          if (info.isPaused || info.failure !== null || !this.queue.accepts(info)) continue;
          this.asked.push({ info, restartCount: info.fetch.restartCount, from: info.fetch.offset ?? 0 });
        }
        return;
      case 'response':
        this.#respond();
        return;
      case 'message':
      case 'batch':
        await this.#request(one.kind === 'batch' ? one.most : null);
        return;
      case 'pause':
      case 'resume':
        (this.infos[one.partition] as PartitionTopicInfo).setPaused(one.kind === 'pause');
        return;
      case 'seek':
        this.infos[one.partition]?.seek(one.to);
        this.positions[one.partition] = this.processed[one.partition] = one.to;
        if (this.inProgress === one.partition) this.inProgress = null;
        return;
      case 'leave':
        await this.puller.leave();
        this.isLeft = true;
        return;
      case 'rebalance':
        this.asked = [];
        restart(this.stream, halt(this.stream));
    }
  }

  /** Runs until there are no more messages, and skips those that cannot be decoded. */
  async finish(): Promise<void> {
    for (const info of this.infos) info.setPaused(false);
    for (let idle = 0; idle < 3;) {
      await this.do({ kind: 'fetch', count: 6 });
      await this.do({ kind: 'response' });
      idle = (await this.#request(null)) ? 0 : idle + 1;
      for (const { failure, partition: failed } of this.infos) {
        if (failure === null) continue;
        await this.do({ kind: 'seek', partition: failed, to: failure.context.nextOffset ?? -1 });
        idle = 0;
      }
    }
  }

  #respond(): void {
    for (const { info, restartCount, from } of this.asked) {
      if (restartCount !== info.fetch.restartCount) continue;
      const offsets = OFFSETS.filter((offset) => offset >= from).slice(0, this.count);
      if (offsets.length === 0) continue;
      const records = messageSet(offsets.map((offset) => ({ offset, value: Buffer.from(String(offset)) })));
      feedRecords(info, records, (offsets.at(-1) ?? 0) + 1);
    }
    this.asked = [];
  }

  /** Requests the next message or batch. Returns true if there was anything. */
  async #request(most: number | null): Promise<boolean> {
    const last = this.inProgress;
    if (last !== null && this.isLeft) this.positions[last] = this.processed[last] ?? -1;
    else if (last !== null) this.processed[last] = this.positions[last] ?? -1;
    this.inProgress = null;
    this.isLeft = false;
    try {
      const batch = most === null ? undefined : await this.puller.batch(most);
      const single = most === null ? await this.puller.message() : undefined;
      const messages = batch?.messages ?? (single === undefined ? [] : [single]);
      for (const message of messages) this.#saw(message.partition, message.offset);
      if (batch !== undefined) expect(batch.nextOffset).toBe(this.positions[batch.partition]);
      return messages.length > 0;
    } catch (error) {
      if (!ConnectorError.is(error)) throw error;
      if (error.code === 'LOOP_LEFT_TWICE' && error.context.partition === last) return true;
      const { partition: failed = -1, offset = -1 } = error.context;
      expect([error.code, offset]).toEqual(['DECODE_FAILED', this.#next(failed)]);
      expect(isBad(offset)).toBe(true);
      return true;
    }
  }

  #saw(from: number, offset: number): void {
    expect([from, offset, this.infos[from]?.isPaused]).toEqual([from, this.#next(from), false]);
    this.positions[from] = offset + 1;
    this.inProgress = from;
  }

  /** The next expected message. */
  #next(of: number): number | undefined {
    return OFFSETS.find((offset) => offset >= (this.positions[of] ?? -1));
  }
}

/** Two positions are equal if there is no message between them. */
function same(a: number | null, b: number | undefined): boolean {
  const next = (position: number): number => OFFSETS.find((offset) => offset >= position) ?? LAST;
  return next(a ?? -1) === next(b ?? -1);
}

describe('PullLoop, with random events', () => {
  it('delivers the messages in order from each position on, repeats only one at which a loop was left, and counts each as processed only after the next request', async () => {
    await fc.assert(
      fc.asyncProperty(fc.array(step, { maxLength: 120 }), async (steps) => {
        const model = new Model();
        for (const one of steps) {
          await model.do(one);
          for (const [index, info] of model.infos.entries()) {
            expect([index, same(info.reader.deliveredOffset, model.positions[index])]).toEqual([index, true]);
            expect([index, same(info.reader.processedOffset, model.processed[index])]).toEqual([index, true]);
          }
          expect(model.queue.size).toBeLessThanOrEqual(2 + 2 * PARTITIONS);
        }
        await model.finish();
        for (const [index, info] of model.infos.entries())
          expect([index, same(info.reader.processedOffset, LAST)]).toEqual([index, true]);
      }),
      { numRuns: 150 },
    );
  });
});
