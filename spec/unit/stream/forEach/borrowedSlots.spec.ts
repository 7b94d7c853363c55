import { ALL } from '../../../../lib/stream/partition/PartitionTopicInfo';
import { feedKeys, ManualWork } from '../support/ManualWork';
import { parts } from '../support/messageStreams';
import { halt, infoOf, isPending } from '../support/parts';
import { pass, useStoppedClock } from '../support/stoppedClock';

const RETRY_MS = 1_000;

useStoppedClock();

describe.each(['key', 'none'] as const)(
  "retries that occupy all concurrency slots, with order '%s',",
  (order) => {
    /** Partition 0 has taken all three slots, and then its calls have failed. Partition 1 was waiting by then. */
    async function start() {
      const { stream, a, b } = parts();
      const calls = new ManualWork();
      feedKeys(a, 'abcdef');
      void stream.forEach(calls.work, {
        concurrency: 3,
        order,
        retries: Infinity,
        retryDelayMs: () => RETRY_MS,
      });
      await calls.settled();
      feedKeys(b, 'abc');
      expect(await calls.settled()).toEqual(['0@0', '0@1', '0@2']);
      for (const name of ['0@0', '0@1', '0@2']) await calls.fail(name);
      return { stream, a, calls, [Symbol.dispose]: () => stream.close() };
    }

    it('lend one slot to another partition, and keep their timing', async () => {
      using tested = await start();
      const { calls } = tested;
      expect(await calls.settled()).toEqual(['1@0']);
      expect(await calls.finish('1@0', '1@1', '1@2')).toEqual([]);
      await pass(RETRY_MS - 1);
      expect(await calls.settled()).toEqual([]);
      await pass(1);
      expect(await calls.settled()).toEqual(['0@0', '0@1', '0@2']);
    });

    it('wait for a borrowed slot, and get it back before it is lent again', async () => {
      using tested = await start();
      await pass(RETRY_MS);
      expect(await tested.calls.settled()).toEqual(['0@0', '0@1', '1@0']);
      expect(await tested.calls.finish('1@0')).toEqual(['0@0', '0@1', '0@2']);
      expect(await tested.calls.fail('0@0')).toEqual(['0@1', '0@2', '1@1']);
    });

    it('lend slots only while the number of partitions that hold one is below concurrency', async () => {
      using tested = await start();
      const { stream, calls } = tested;
      await calls.fail('1@0');
      for (const partition of [2, 3]) feedKeys(infoOf(stream.queue, { partition }), 'ab');
      expect(await calls.settled()).toEqual(['2@0']);
      expect(await calls.finish('2@0')).toEqual(['3@0']);
      expect(await calls.fail('3@0')).toEqual([]);
    });

    it('stop waiting for a borrowed slot in a rebalance', async () => {
      using tested = await start();
      const { stream, a, calls } = tested;
      await pass(RETRY_MS);
      await calls.settled();
      halt(stream);
      const drained = stream.drained(ALL);
      expect(await calls.finish('0@0', '0@1', '1@0')).toEqual([]);
      expect([await isPending(drained), a.reader.processedOffset]).toEqual([false, 2]);
    });
  },
);
