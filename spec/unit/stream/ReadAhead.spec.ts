import { MessageCursor } from '../../../lib/kafka/records/MessageCursor';
import { MessageDecoder } from '../../../lib/stream/decoders';
import { infoOf, queueOf } from './support/parts';

const MIB = 1024 * 1024;

/** The number of chunks that are left when a stream that needs this long for each may fetch again. */
function leftAtFetch(msPerChunk: number, { chunkBytes = MIB, readsAhead = true } = {}): number {
  let nowMs = 0;
  jest.spyOn(performance, 'now').mockImplementation(() => nowMs);
  const wakeFetchers = jest.fn();
  const queue = queueOf({ readsAhead, wakeFetchers });
  const info = infoOf(queue);
  const noMessages = Buffer.alloc(0);
  const put = (): void => {
    const cursor = new MessageCursor(noMessages, 0, info.topic, info.partition);
    info.reader.add({ kind: 'messages', cursor, memory: info.memory.hold(chunkBytes), nextOffset: 0 });
  };
  for (let count = 0; count < 12; count++) put();
  const accepting: number[] = [];
  wakeFetchers.mockImplementation(() => {
    if (queue.accepts(info)) accepting.push(queue.size);
  });
  for (; accepting.length === 0 && info.reader.open(); nowMs += msPerChunk)
    info.reader.read(new MessageDecoder({}));
  put();
  expect(queue.accepts(info)).toBe(false); // one fetch, until the stream goes on
  return accepting[0] ?? NaN;
}

describe('a stream with a backlog', () => {
  afterEach(() => jest.restoreAllMocks());

  it('fetches when its chunks will last for 50 ms', () => {
    expect(leftAtFetch(10)).toBe(5);
  });

  it('waits until they have at most 8 MiB, however fast it is', () => {
    expect(leftAtFetch(0)).toBe(8);
  });

  it('keeps to queued.max.message.chunks if it is slow, if chunks are small, or if the user has set that', () => {
    expect([
      leftAtFetch(60),
      leftAtFetch(0, { chunkBytes: 1000 }),
      leftAtFetch(0, { readsAhead: false }),
    ]).toEqual([1, 1, 1]);
  });
});
