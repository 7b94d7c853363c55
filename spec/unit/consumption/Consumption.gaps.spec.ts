import type { MessageBatch } from '../../../lib/common/types';
import { controlBatch, encodeBatch } from '../../support/records/encodeBatch';
import { until } from '../fetch/support/consumption';
import { MemberUnderTest, Reader } from '../fetch/support/MemberUnderTest';
import { clusterOf } from '../fetch/support/parts';
import { ScriptedBroker } from '../fetch/support/ScriptedBroker';

const SETTINGS = { 'auto.commit.enable': false, 'isolation.level': 'read_committed' } as const;
const PRODUCER = 5;

/** Two messages, without the marker that follows them. */
function send(broker: ScriptedBroker): void {
  const log = broker.log('orders', 0);
  const records = [0, 1].map((offsetDelta) => ({ offsetDelta, value: Buffer.from('v') }));
  log.appendRaw(
    log.end + 1,
    encodeBatch({ baseOffset: log.end, producerId: PRODUCER, records, isTransactional: true }),
  );
}

function end(broker: ScriptedBroker, how: 'commit' | 'abort'): void {
  const log = broker.log('orders', 0);
  if (how === 'abort') log.aborted = [{ producerId: PRODUCER, firstOffset: log.end - 2 }];
  log.appendRaw(log.end, controlBatch(log.end, PRODUCER, how));
}

describe('manual commits followed by transaction markers or aborted messages', () => {
  it.each(['batches', 'forEachBatch', 'messages', 'forEach'] as const)(
    'are advanced to the end of the log by the time the partition is released: %s',
    async (loop) => {
      await using broker = await ScriptedBroker.start({ kafka: '2.1' });
      for (const how of ['commit', 'abort'] as const) {
        send(broker);
        end(broker, how);
      }
      await using member = new MemberUnderTest(clusterOf([broker]), { settings: SETTINGS });
      await member.claim([0]);
      const { stream } = member;
      const options = { until: 'end' } as const;
      const commitBatch = (batch: MessageBatch): Promise<void> => member.controls.commitExactly([batch]);
      const commit = ({ offset }: { offset: number }): Promise<void> =>
        member.controls.commitExactly([{ ...member.at(0), nextOffset: offset + 1 }]);
      if (loop === 'batches') for await (const batch of stream.batches(options)) await commitBatch(batch);
      if (loop === 'messages') for await (const message of stream.messages(options)) await commit(message);
      if (loop === 'forEachBatch') await stream.forEachBatch(commitBatch, options);
      if (loop === 'forEach') await stream.forEach(commit, options);
      // A batch knows what follows it in its chunk, so it needs no second commit.
      expect(member.store.stored.get('orders/0')).toBe(loop.endsWith('Batch') || loop === 'batches' ? 6 : 2);
      await member.release();
      expect(member.store.stored.get('orders/0')).toBe(6);
      expect(member.warnings).toEqual([]);
    },
  );

  it.each([
    ['follow a marker that arrives later', 2, 3],
    ['never pass a message that is not committed', 1, 1],
    ['are not made for an application that commits nothing', null, 0],
  ])('%s', async (_, committed, expected) => {
    await using broker = await ScriptedBroker.start({ kafka: '2.1' });
    send(broker);
    await using member = new MemberUnderTest(clusterOf([broker]), { settings: SETTINGS });
    const { consumption, store } = member;
    store.stored.set('orders/0', committed === null ? 2 : 0);
    const reader = new Reader(member.stream);
    await member.claim([0]);
    if (committed !== null) {
      await reader.until(2);
      await member.controls.commitExactly([{ ...member.at(0), nextOffset: committed }]);
    }
    end(broker, 'commit');
    await until('the marker to be passed', () => consumption.ownedPartitions()[0]?.nextOffset === 3);
    await consumption.automaticCommits.correctStored(consumption.partitions);
    expect(store.writes.at(-1)).toBe(expected === 0 ? undefined : `orders/0=${expected}`);
  });
});

it('a replay commits nothing if only a transaction marker lies between its end and the stored offset', async () => {
  await using broker = await ScriptedBroker.start({ kafka: '2.1' });
  send(broker);
  end(broker, 'commit');
  await using member = new MemberUnderTest(clusterOf([broker]));
  const { consumption, store } = member;
  store.stored.set('orders/0', 3);
  await member.claim([0]);
  await member.controls.seek({ ...member.at(0), nextOffset: 0 });
  const batches = member.stream.batches();
  await batches.next();
  const stopping = consumption.stop(consumption.partitions);
  void batches.next();
  await stopping;
  const partition = consumption.claimed.get(member.at(0));
  expect([partition?.reader.processedOffset, partition?.commits.isUnstored]).toEqual([2, false]);
  // With an unstored position, this claim would start an endless loop.
  await member.rebalance([0]);
  expect(store.writes).toEqual([]);
});
