import type { Message } from '../../../../lib';
import { KeyOrder } from '../../../../lib/stream/forEach/KeyOrder';
import { Task } from '../../../../lib/stream/forEach/Task';

const RESPONSE = Buffer.alloc(4 * 1024 * 1024, 'v');

function taskOf(
  index: number,
  key: string,
  value: Buffer | null = RESPONSE.subarray(0, 3),
  headers: Message['headers'] = [],
): Task {
  const place = { topic: 't', partition: 0, offset: index, highWatermark: 9 };
  const message: Message = { ...place, key: null, value, timestamp: null, timestampType: null, headers };
  return new Task([message], index, key);
}

it.each([
  ['its wait lasts', (keys: KeyOrder) => keys.unpin()],
  ['many bytes have passed it', (keys: KeyOrder) => void keys.acquire(taskOf(2, 'other', RESPONSE))],
])(
  'a message queued behind another with the same key is copied out of the fetch response once %s',
  (_, happen) => {
    const keys = new KeyOrder(null);
    const waiting = taskOf(1, 'hot');
    const isView = (): boolean => waiting.messages[0]?.value?.buffer === RESPONSE.buffer;
    expect([keys.acquire(taskOf(0, 'hot')), keys.acquire(waiting), isView()]).toEqual([true, false, true]);
    happen(keys);
    expect([isView(), String(waiting.messages[0]?.value)]).toEqual([false, 'vvv']);
  },
);

it('the headers of a queued message count towards the size limit, and are copied out of the fetch response', () => {
  const keys = new KeyOrder(null);
  const waiting = taskOf(1, 'hot', null, [
    { key: 'large', value: RESPONSE },
    { key: 'none', value: null },
  ]);
  expect([keys.acquire(taskOf(0, 'hot')), keys.acquire(waiting), keys.isFull]).toEqual([true, false, true]);
  keys.unpin();
  const [large, none] = waiting.messages[0]?.headers ?? [];
  expect([large?.value?.equals(RESPONSE), large?.value?.buffer === RESPONSE.buffer]).toEqual([true, false]);
  expect(none).toEqual({ key: 'none', value: null });
});
