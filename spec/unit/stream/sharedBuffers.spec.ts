import { MessageCursor } from '../../../lib/kafka/records/MessageCursor';
import { connectorErrorOf } from '../../support/connectorErrorOf';
import { compress, GZIP } from '../../support/records/compress';
import { encodeBatch } from '../../support/records/encodeBatch';
import { entry, messageSet } from '../kafka/support/encodeMessageSet';
import { parts } from './support/messageStreams';
import { feedRecords } from './support/parts';

/** Large enough not to come from Node's Buffer pool, which is protected anyway. */
const VALUES = Array.from({ length: 100 }, (_, n) => String(n).padEnd(1000, '.'));
const MESSAGES = VALUES.map((text, offset) => ({ offset, offsetDelta: offset, value: Buffer.from(text) }));

const FORMATS: Record<string, () => Buffer> = {
  'messages of format 0': () => messageSet(MESSAGES),
  'a compressed set': () =>
    entry({ offset: 99, attributes: GZIP, value: compress(GZIP, messageSet(MESSAGES)) }),
  'one record batch': () => encodeBatch({ baseOffset: 0, records: MESSAGES }),
  'a compressed record batch': () => encodeBatch({ baseOffset: 0, codec: GZIP, records: MESSAGES }),
  'a record batch for each message': () =>
    Buffer.concat(
      MESSAGES.map(({ offset, value }) =>
        encodeBatch({ baseOffset: offset, records: [{ offsetDelta: 0, value }] }),
      ),
    ),
};

/** Node 20 copies a protected buffer, and later releases throw. */
function tryToTransfer(bytes: Buffer | null): void {
  try {
    structuredClone(bytes, { transfer: [bytes?.buffer as ArrayBuffer] });
  } catch (error) {
    if ((error as Error).name !== 'DataCloneError') throw error;
  }
}

/** On Node 20, a byte stream detaches even a protected buffer. Later releases throw. */
function tryToDetach(bytes: Buffer | null): void {
  try {
    const stream = new ReadableStream({
      type: 'bytes',
      start: (into) => into.enqueue(bytes as Buffer<ArrayBuffer>),
    });
    void stream.cancel();
  } catch (error) {
    if ((error as Error).name !== 'TypeError') throw error;
  }
}

describe.each(Object.entries(FORMATS))('the memory that %s share', (_, encode) => {
  it.each([false, true])('survives the transfer of a value, with isBorrowed %s', (isBorrowed) => {
    const cursor = new MessageCursor(encode(), 0, 'orders', 0, { isBorrowed });
    const values: (Buffer | null)[] = [];
    while (cursor.advance()) {
      values.push(cursor.value);
      tryToTransfer(cursor.value);
    }
    expect(values.map(String)).toEqual(VALUES);
  });

  it('is not taken for the end of the data, or for a damaged message, once it is detached', () => {
    const cursor = new MessageCursor(encode(), 0, 'orders', 0);
    cursor.advance();
    // The memory is not protected until a value is shared, so this detaches it on every release of Node.
    tryToTransfer(cursor.lentValue);
    const error = connectorErrorOf(() => cursor.advance());
    expect(error).toMatchObject({
      code: 'CONFIG_INVALID',
      message: expect.stringContaining('has detached') as string,
    });
    expect(error.context).toEqual({ topic: 'orders', partition: 0, offset: 1 });
    expect(connectorErrorOf(() => cursor.advance())).toBe(error);
  });
});

it('a detached copy of a part of a reusable response does not affect the later messages', () => {
  const cursor = new MessageCursor(messageSet(MESSAGES), 0, 'orders', 0, { isBorrowed: true });
  const values: string[] = [];
  while (cursor.advance()) {
    const { value } = cursor;
    values.push(String(value));
    // The last copies are so small that they come from Node's pool, which the whole process shares.
    if (cursor.offset < 10) tryToDetach(value);
  }
  expect(values).toEqual(VALUES);
});

it('forEach rejects if the fetched bytes are detached, and counts no unread message as processed', async () => {
  const { stream, a } = parts();
  const records = messageSet(MESSAGES);
  feedRecords(a, records, VALUES.length);
  tryToTransfer(records);
  const onFailure = jest.fn();
  await expect(stream.forEach(() => undefined, { onFailure })).rejects.toThrow('has detached');
  expect(a.reader.processedOffset).toBe(0);
  expect(onFailure).not.toHaveBeenCalled();
});
