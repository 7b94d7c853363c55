import { ConnectorError } from '../../../lib/common/errors';
import type { DecodedField, Message } from '../../../lib/common/types';
import type { AbortedTransaction } from '../../../lib/kafka/records/AbortedTransactions';
import { DecompressedSet } from '../../../lib/kafka/records/DecompressedSet';
import { MessageCursor } from '../../../lib/kafka/records/MessageCursor';
import { RecordReader } from '../../../lib/kafka/records/RecordReader';
import { GrowingBatch } from '../../../lib/stream/batches/GrowingBatch';
import { decoders, MessageDecoder } from '../../../lib/stream/decoders';
import { NO_END } from '../../../lib/stream/partition/PartitionTopicInfo';
import { Draw } from '../../support/Draw';
import { compress, LZ4, SNAPPY } from '../../support/records/compress';
import {
  BATCH_COUNT_AT,
  BATCH_LENGTH_AT,
  BATCH_RECORDS_AT,
  controlBatch,
  encodeBatch,
  encodeRecord,
  finishBatch,
  type SpecRecord,
} from '../../support/records/encodeBatch';
import { messageSet } from '../kafka/support/encodeMessageSet';
import { infoOf, queueOf } from './support/parts';

const SEEDS = 1000;
const STEPS = 40;

interface Entry {
  readonly bytes: Buffer;
  readonly firstOffset: number;
  readonly nextOffset: number;
}

/** A topic that was written live has many tiny batches. It gets less damage, so that one run can read several. */
const WRITERS = [
  { entries: 8, recordCounts: [1, 2, 5, 12, 30], damageChance: 0.4, fetchedEntries: 4 },
  { entries: 40, recordCounts: [1, 1, 2, 3], damageChance: 0.1, fetchedEntries: 20 },
];

interface Log {
  readonly writer: (typeof WRITERS)[number];
  readonly firstOffset: number;
  readonly entries: Entry[];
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

function recordsOf(draw: Draw, count: number): SpecRecord[] {
  let offsetDelta = -1;
  return Array.from({ length: count }, () => ({
    offsetDelta: (offsetDelta += 1 + numberOf(draw, 1)),
    timestampDelta: numberOf(draw, 5) * draw.one([1, -1]),
    key: fieldOf(draw),
    value: fieldOf(draw),
    headers: Array.from(
      { length: draw.chance(0.005) ? draw.between(63, 64) : draw.one([0, 0, 0, 1, 2]) },
      () => ({
        key: draw.chance(0.05) ? 'n'.repeat(draw.between(63, 64)) : draw.one(['', 'trace', 'é']),
        value: fieldOf(draw),
      }),
    ),
  }));
}

/** Most damage is done before the checksum is computed, so that the parser has to find it. */
function batchOf(draw: Draw, { writer }: Log, baseOffset: number, isTransactional: boolean): Entry {
  const damage = draw.one([
    'record',
    'record',
    'record',
    'header',
    'count',
    'last offset',
    'end',
    'checksum',
    'first offset',
    'size',
  ]);
  const isDamaged = draw.chance(writer.damageChance);
  const has = (kind: typeof damage): boolean => isDamaged && damage === kind;
  const records = recordsOf(draw, draw.one(writer.recordCounts));
  const lastDelta = (records.at(-1)?.offsetDelta ?? 0) + draw.one([0, 0, 2]);
  const codec = draw.one([0, 0, 0, LZ4, SNAPPY]);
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
  if (has('header')) {
    // Makes the length of the last header's value negative.
    const record = encoded.at(-1) as Buffer;
    const at = record.length - 1 - (records.at(-1)?.headers?.at(-1)?.value?.length ?? 0);
    record.writeUInt8(record.readUInt8(at) ^ 1, at);
  }
  const whole = Buffer.concat(encoded);
  const payload = has('end') ? whole.subarray(0, draw.number(whole.length)) : whole;
  const bytes = finishBatch(Buffer.concat([header, compress(codec, payload)]));
  if (has('checksum')) bytes.writeInt32BE(0, BATCH_COUNT_AT);
  if (has('first offset')) bytes.writeBigInt64BE(BigInt(draw.one([-1, baseOffset - 1])));
  if (has('size')) bytes.writeInt32BE(draw.one([0, 1e6]), BATCH_LENGTH_AT);
  return { bytes, firstOffset: baseOffset, nextOffset: baseOffset + lastDelta + 1 };
}

function logOf(draw: Draw): Log {
  const writer = draw.one(WRITERS);
  const log: Log = {
    writer,
    firstOffset: draw.one([0, 2 ** 31 - 9, 2 ** 52]),
    entries: [],
    abortedTransactions: [],
  };
  const single = (offset: number, bytes: Buffer): number =>
    log.entries.push({ bytes, firstOffset: offset, nextOffset: offset + 1 });
  while (log.entries.length < writer.entries) {
    const offset = (log.entries.at(-1)?.nextOffset ?? log.firstOffset) + draw.one([0, 0, 0, 3]);
    if (draw.chance(0.03)) {
      single(offset, messageSet([{ offset, value: fieldOf(draw) }]));
      continue;
    }
    const marker = draw.one([null, null, null, null, 'commit', 'abort']);
    const batch = batchOf(draw, log, offset, marker !== null);
    log.entries.push(batch);
    if (marker !== null) single(batch.nextOffset, controlBatch(batch.nextOffset, offset, marker));
    if (marker === 'abort') log.abortedTransactions.push({ producerId: offset, firstOffset: offset });
  }
  return log;
}

/** Reads the log in random steps. Returns a line for each result, and for the state after each step. */
function read({ writer, firstOffset, entries, abortedTransactions }: Log, draw: Draw): string[] {
  const seen: unknown[] = [];
  const partition = infoOf(queueOf(), { stored: firstOffset });
  const { reader, queue } = partition;
  const fetched: { cursor: MessageCursor; bytes: Buffer }[] = [];
  const nearOffset = (): number => Math.max(0, (reader.deliveredOffset ?? 0) + draw.between(-10, 30));
  /** The first or last offset of one of the next entries, or the offset after it. */
  const nearBoundary = (): number => {
    const next = entries.filter(({ nextOffset }) => nextOffset > (reader.deliveredOffset ?? 0))[
      draw.number(5)
    ];
    return next === undefined
      ? nearOffset()
      : draw.one([next.firstOffset, next.nextOffset - 1, next.nextOffset, next.nextOffset]);
  };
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
    const some = entries
      .filter(({ nextOffset }) => nextOffset > from)
      .slice(0, draw.between(1, writer.fetchedEntries));
    const nextOffset = some.at(-1)?.nextOffset;
    if (nextOffset === undefined) return;
    // A broker cuts off the next entry at the fetch size.
    const cut = entries
      .find((entry) => entry.nextOffset > nextOffset)
      ?.bytes.subarray(0, draw.one([0, 5, 12, 17, 25]));
    const bytes = Buffer.concat([...some.map((entry) => entry.bytes), cut ?? Buffer.alloc(0)]);
    const allowedBytes = draw.one([1e6, 1e6, 1e6, 50, draw.number(30)]);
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
      reader.take(using, draw.one([1, 2, 3, 7, 1000, 1000]), maxBytes, isDue, draw.one([0, 1e6])) ?? [];
    seen.push(...messages);
    return messages;
  }

  function deliver(): void {
    const { seekCount } = reader;
    const last = take(decoder).at(-1);
    if (seekCount !== reader.seekCount) return;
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
    () => fetched.forEach(({ cursor }) => cursor.dropDecompressed()),
    reuseBuffers,
    restart,
    fetch,
  ];
  for (let step = 0; step < STEPS; step++) {
    if (reader.chunkCount === 0) fetch();
    reader.open();
    if (draw.chance(0.5)) partition.setEnd(draw.chance(0.5) ? NO_END : nearBoundary());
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

/** Records the offsets of the last message before each call of `readMany`, and of the last after it. */
function recordRuns(): { from: number; to: number; endOffset: number }[] {
  const runs: ReturnType<typeof recordRuns> = [];
  const { readMany } = Object.getOwnPropertyDescriptors(MessageCursor.prototype);
  jest.spyOn(MessageCursor.prototype, 'readMany').mockImplementation(function (
    this: MessageCursor,
    receiver,
    endOffset,
  ) {
    const from = this.offset;
    readMany.value?.call(this, receiver, endOffset);
    runs.push({ from, to: this.offset, endOffset });
  });
  return runs;
}

/** Leaves every set to `trim`. Its memory still counts from the start, even if none of its records is delivered. */
function alwaysTrim(): void {
  const { tryToKeepAll } = Object.getOwnPropertyDescriptors(DecompressedSet.prototype);
  jest.spyOn(DecompressedSet.prototype, 'tryToKeepAll').mockImplementation(function (this: DecompressedSet) {
    tryToKeepAll.value?.call(this);
    this.needsTrim = true;
    return false;
  });
}

afterEach(() => jest.restoreAllMocks());

it('the fast path gives the same messages, positions, metrics and errors as the general path', () => {
  const met = {
    bytesAtOnce: 0,
    decodedAtOnce: 0,
    severalBatches: 0,
    severalUpToTheEnd: 0,
    MESSAGE_CORRUPT: 0,
    DECODE_FAILED: 0,
  };
  for (let seed = 1; seed <= SEEDS; seed++) {
    const log = logOf(new Draw(seed));
    const receiveBuffers = jest.spyOn(GrowingBatch.prototype, 'receiveBuffers');
    const receive = jest.spyOn(GrowingBatch.prototype, 'receive');
    const runs = recordRuns();
    const fast = read(log, new Draw(SEEDS + seed));
    if (receive.mock.calls.length > 10) met.decodedAtOnce += 1;
    if (receiveBuffers.mock.calls.length > 10) met.bytesAtOnce += 1;
    const long = runs.filter(({ from, to }) =>
      log.entries.some(({ firstOffset }) => from < firstOffset && firstOffset <= to),
    );
    if (long.length > 0) met.severalBatches += 1;
    if (long.some(({ to, endOffset }) => to + 1 === endOffset)) met.severalUpToTheEnd += 1;
    // No setting turns the fast path off.
    jest.spyOn(RecordReader.prototype, 'canReadMany').mockReturnValue(false);
    jest.spyOn(RecordReader.prototype, 'readUsual').mockReturnValue(false);
    alwaysTrim();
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
