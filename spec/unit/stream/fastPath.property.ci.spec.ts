import { ConnectorError } from '../../../lib/common/errors';
import type { DecodedField, Message } from '../../../lib/common/types';
import type { AbortedTransaction } from '../../../lib/kafka/records/AbortedTransactions';
import { MessageCursor } from '../../../lib/kafka/records/MessageCursor';
import { RecordReader } from '../../../lib/kafka/records/RecordReader';
import { GrowingBatch } from '../../../lib/stream/batches/GrowingBatch';
import { decoders, MessageDecoder } from '../../../lib/stream/decoders';
import { NO_END } from '../../../lib/stream/partition/PartitionTopicInfo';
import { Draw } from '../../support/Draw';
import { compress, LZ4 } from '../../support/records/compress';
import {
  BATCH_COUNT_AT,
  BATCH_RECORDS_AT,
  controlBatch,
  encodeBatch,
  encodeRecord,
  finishBatch,
  type SpecRecord,
} from '../../support/records/encodeBatch';
import { infoOf, queueOf } from './support/parts';

const SEEDS = 500;
const STEPS = 40;

interface Log {
  readonly firstOffset: number;
  readonly entries: { readonly bytes: Buffer; readonly nextOffset: number }[];
  readonly abortedTransactions: AbortedTransaction[];
}

/** A small number, or rarely one near which varints get another byte. */
function numberOf(draw: Draw, below: number): number {
  if (draw.chance(0.002)) return draw.between(8180, 8194);
  return draw.chance(0.05) ? draw.between(62, 66) : draw.number(below);
}

function fieldOf(draw: Draw): Buffer | null {
  return draw.chance(0.2) ? null : Buffer.alloc(numberOf(draw, 8), String(draw.number(1e6)));
}

function recordsOf(draw: Draw): SpecRecord[] {
  let offsetDelta = -1;
  return Array.from({ length: draw.one([1, 2, 5, 12, 30]) }, () => ({
    offsetDelta: (offsetDelta += 1 + numberOf(draw, 1)),
    timestampDelta: numberOf(draw, 5) * draw.one([1, -1]),
    key: fieldOf(draw),
    value: fieldOf(draw),
    headers: Array.from({ length: draw.one([0, 0, 0, 1, 2]) }, () => ({
      key: draw.one(['', 'trace', 'é']),
      value: fieldOf(draw),
    })),
  }));
}

/** Most damage is done before the checksum is computed, so that the parser has to find it. */
function batchOf(draw: Draw, baseOffset: number, isTransactional: boolean): Log['entries'][number] {
  const damage = draw.one(['record', 'record', 'record', 'count', 'last offset', 'end', 'checksum']);
  const isDamaged = draw.chance(0.4);
  const has = (kind: typeof damage): boolean => isDamaged && damage === kind;
  const records = recordsOf(draw);
  const lastDelta = (records.at(-1)?.offsetDelta ?? 0) + draw.one([0, 0, 2]);
  const codec = draw.one([0, 0, LZ4]);
  const header = encodeBatch({
    baseOffset,
    records: [],
    codec,
    lastOffsetDelta: has('last offset') ? draw.number(lastDelta) : lastDelta,
    baseTimestamp: draw.one([-1, 1.7e12]),
    maxTimestamp: 1.8e12,
    isAppendTime: draw.chance(0.2),
    producerId: baseOffset,
    isTransactional,
  }).subarray(0, BATCH_RECORDS_AT);
  header.writeInt32BE(records.length + (has('count') ? draw.one([-1, 1]) : 0), BATCH_COUNT_AT);
  const encoded = records.map(encodeRecord);
  if (has('record')) {
    const record = draw.one(encoded);
    const at = draw.number(draw.one([6, record.length]));
    record.writeUInt8(record.readUInt8(at) ^ draw.one([1, 1, 2, 4, 0x40, 0x80]), at);
  }
  const whole = Buffer.concat(encoded);
  const payload = has('end') ? whole.subarray(0, draw.number(whole.length)) : whole;
  const bytes = finishBatch(Buffer.concat([header, compress(codec, payload)]));
  if (has('checksum')) bytes.writeInt32BE(0, BATCH_COUNT_AT);
  return { bytes, nextOffset: baseOffset + lastDelta + 1 };
}

function logOf(draw: Draw): Log {
  const log: Log = { firstOffset: draw.one([0, 2 ** 31 - 9, 2 ** 52]), entries: [], abortedTransactions: [] };
  while (log.entries.length < 8) {
    const offset = log.entries.at(-1)?.nextOffset ?? log.firstOffset;
    const marker = draw.one([null, null, null, null, 'commit', 'abort']);
    const batch = batchOf(draw, offset, marker !== null);
    log.entries.push(batch);
    if (marker === null) continue;
    log.entries.push({
      bytes: controlBatch(batch.nextOffset, offset, marker),
      nextOffset: batch.nextOffset + 1,
    });
    if (marker === 'abort') log.abortedTransactions.push({ producerId: offset, firstOffset: offset });
  }
  return log;
}

/** Reads the log in random steps. Returns a line for each result, and for the state after each step. */
function read({ firstOffset, entries, abortedTransactions }: Log, draw: Draw): string[] {
  const seen: unknown[] = [];
  const partition = infoOf(queueOf(), { stored: firstOffset });
  const { reader, queue } = partition;
  const fetched: { cursor: MessageCursor; bytes: Buffer }[] = [];
  const nearOffset = (): number => Math.max(0, (reader.deliveredOffset ?? 0) + draw.between(-10, 30));
  const decode = (bytes: Buffer, at: DecodedField): string => {
    seen.push(at.offset);
    const mood = draw.chance(0.08) ? draw.one(['throws', 'seeks', 'seeks and throws', 'stops']) : '';
    if (mood.includes('seeks')) partition.seek(nearOffset());
    if (mood.includes('throws')) throw new Error('refused');
    if (mood === 'stops') restart();
    return bytes.toString('hex');
  };
  const decoder = new MessageDecoder<unknown, unknown>(
    draw.one([{}, {}, { keyDecoder: decode }, { valueDecoder: decoders.borrowing(decode) }]),
  );

  function restart(): void {
    partition.enter('draining');
    partition.enter('stopped');
    partition.start();
  }

  function fetch(): void {
    const from = partition.fetch.offset ?? Infinity;
    const some = entries.filter(({ nextOffset }) => nextOffset > from).slice(0, draw.between(1, 4));
    const nextOffset = some.at(-1)?.nextOffset;
    if (nextOffset === undefined) return;
    const bytes = Buffer.concat(some.map((entry) => entry.bytes));
    const allowedBytes = draw.one([1e6, 1e6, 1e6, 50]);
    const memory = { ...partition.memory.hold(bytes.length), allowedBytes: () => allowedBytes };
    const cursor = new MessageCursor(bytes, from, 'orders', 0, {
      abortedTransactions,
      memory,
      isBorrowed: true,
    });
    fetched.push({ cursor, bytes });
    partition.fetch.advance(nextOffset, { epochs: [], damaged: false });
    partition.fetch.foundEnds(nextOffset, nextOffset);
    reader.add({ kind: 'messages', cursor, memory, nextOffset });
  }

  function reuseBuffers(): void {
    for (const { cursor, bytes } of fetched.splice(0)) {
      cursor.unpin();
      bytes.fill(0xff);
    }
  }

  function take<K, V>(using: MessageDecoder<K, V>, isDue?: () => boolean): Message<K, V>[] {
    const maxBytes = draw.one([1e6, draw.between(1, 60)]);
    const messages =
      reader.take(using, draw.one([1, 2, 3, 7, 1000]), maxBytes, isDue, draw.one([0, 1e6])) ?? [];
    seen.push(...messages);
    return messages;
  }

  function deliver(): void {
    const { jumps } = reader;
    const last = take(decoder).at(-1);
    if (jumps !== reader.jumps) return;
    if (last !== undefined) reader.markProcessed(last.offset + 1);
    try {
      partition.catchUp();
    } catch (error) {
      if (!ConnectorError.is(error)) throw error;
      seen.push([error.code, error.message, error.context]);
      partition.seek(error.context.nextOffset ?? 0);
    }
  }

  const disturbances = [
    () => partition.seek(nearOffset()),
    () => partition.setEnd(nearOffset()),
    () => reader.unread(take(decoder.raw)),
    () => reader.unread(take(decoder.raw, () => draw.chance(0.8))),
    () => seen.push(reader.fill(decoder, draw.number(10), draw.number(100))),
    () => fetched.forEach(({ cursor }) => cursor.dropInflated()),
    reuseBuffers,
    restart,
    fetch,
  ];
  for (let step = 0; step < STEPS; step++) {
    if (reader.chunkCount === 0) fetch();
    reader.open();
    if (draw.chance(0.2)) partition.setEnd(NO_END);
    if (draw.chance(0.35)) draw.one(disturbances)();
    else deliver();
    const { processedOffset, hasReserve, isEmpty, chunkCount, buffered } = reader;
    const { fetchedBytes, inflatedBytes } = queue.budget;
    const pastGap = reader.pastGap(processedOffset ?? 0);
    seen.push(
      { processedOffset, pastGap, hasReserve, isEmpty, chunkCount, buffered },
      { ...queue.totals, fetchedBytes, inflatedBytes },
    );
  }
  // The messages are only compared now, so they must have stayed valid.
  reuseBuffers();
  return seen.map((one) => JSON.stringify(one));
}

afterEach(() => jest.restoreAllMocks());

it('the fast path gives the same messages, positions, metrics and errors as the general path', () => {
  const met = { bytesAtOnce: 0, decodedAtOnce: 0, MESSAGE_CORRUPT: 0, DECODE_FAILED: 0 };
  for (let seed = 1; seed <= SEEDS; seed++) {
    const log = logOf(new Draw(seed));
    const receiveBytes = jest.spyOn(GrowingBatch.prototype, 'receiveBytes');
    const receive = jest.spyOn(GrowingBatch.prototype, 'receive');
    const fast = read(log, new Draw(SEEDS + seed));
    if (receive.mock.calls.length > 10) met.decodedAtOnce += 1;
    if (receiveBytes.mock.calls.length > 10) met.bytesAtOnce += 1;
    // No setting turns the fast path off.
    jest.spyOn(RecordReader.prototype, 'canReadMany').mockReturnValue(false);
    jest.spyOn(RecordReader.prototype, 'readUsual').mockReturnValue(false);
    const general = read(log, new Draw(SEEDS + seed));
    jest.restoreAllMocks();

    const at = fast.findIndex((line, index) => line !== general[index]);
    expect({ seed, line: fast[at], lines: fast.length }).toEqual({
      seed,
      line: general[at],
      lines: general.length,
    });
    for (const code of ['MESSAGE_CORRUPT', 'DECODE_FAILED'] as const)
      if (fast.some((line) => line.includes(code))) met[code] += 1;
  }

  expect(Object.entries(met).filter(([, seeds]) => seeds < SEEDS / 10)).toEqual([]);
});
