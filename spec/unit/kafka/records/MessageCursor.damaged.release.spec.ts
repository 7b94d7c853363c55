import { isDeepStrictEqual } from 'node:util';

import { ConnectorError } from '../../../../lib/common/errors';
import type { AbortedTransaction } from '../../../../lib/kafka/records/AbortedTransactions';
import {
  RESPONSES,
  decodeAll,
  expectedMessages,
  readResponse,
  type CapturedResponse,
  type DecodedMessage,
} from '../support/captures';
import {
  classOf,
  entriesOf,
  flipped,
  insideOf,
  withFixedChecksum,
  withInside,
  type Entry,
} from '../support/damage';
import { readPastDamage, type ReadFailure, type Reading } from '../support/readPastDamage';

interface Subject {
  readonly name: string;
  readonly body: Buffer;
  readonly response: CapturedResponse;
  readonly records: Buffer;
  readonly entries: readonly Entry[];
  readonly aborted: readonly AbortedTransaction[];
  /** The messages without damage. */
  readonly right: readonly DecodedMessage[];
}

/** Every format, codec and special case once. */
const CHOSEN: readonly (readonly [kafka: string, scenario: string, version: number])[] = [
  ['0.8.2.2', 'codec', 0],
  ['0.9.0.1', 'nested', 1],
  ['0.10.2.2', 'codec', 3],
  ['0.10.2.2', 'append-time', 2],
  ['0.10.2.2', 'compacted', 3],
  ['2.8.2', 'compacted', 10],
  ['3.9.1', 'codec', 10],
  ['3.9.1', 'codec', 2],
  ['3.9.1', 'headers', 10],
  ['3.9.1', 'emptied', 4],
  ['3.9.1', 'mixed-formats', 10],
  ['3.9.1', 'transactions', 10],
];

const MASKS = [0x01, 0x80];

const SUBJECTS = RESPONSES.filter(
  ({ topic, version, offset, maxBytes, errorCode, endsAt }) =>
    offset === 0 &&
    maxBytes > 1000 &&
    errorCode === 0 &&
    endsAt !== null &&
    CHOSEN.some((one) => isDeepStrictEqual(one, [topic.kafka, topic.scenario, version])),
).map((response): Subject => {
  const body = Buffer.from(response.body, 'base64');
  const partition = readResponse(response.version, body).partitions[0];
  if (partition === undefined) throw new Error('a response without its partition');
  const { records, abortedTransactions } = partition;
  return {
    name: `${response.topic.topic} of Kafka ${response.topic.kafka} by ${response.label}`,
    body,
    response,
    records,
    entries: entriesOf(records),
    aborted: abortedTransactions,
    right: expectedMessages(response),
  };
});

/** Offsets of the messages that may be in an entry, starting after the previous entry. */
function offsetsOf(
  entries: readonly Entry[],
  index: number,
): { readonly first: number; readonly last: number } {
  return { first: (entries[index - 1]?.last ?? -1) + 1, last: entries[index]?.last ?? -1 };
}

/** Damages each byte of each entry, and returns what goes wrong. */
function wrongAfter(
  { records, entries }: Subject,
  damage: (entry: Entry, at: number, mask: number) => Buffer | null,
  whatIsWrong: (damaged: Buffer, entry: Entry, index: number, at: number) => string | null,
): string[] {
  const wrong: string[] = [];
  for (const [index, entry] of entries.entries()) {
    for (let at = entry.at; at < entry.end; at++) {
      for (const mask of MASKS) {
        const damaged = damage(entry, at, mask);
        if (damaged === null) continue;
        let failure: string | null;
        try {
          failure = whatIsWrong(damaged, entry, index, at);
        } catch (error) {
          failure = String(error);
        }
        if (failure !== null) wrong.push(`entry ${index}, byte ${at - entry.at}, mask ${mask}: ${failure}`);
      }
    }
  }
  expect(records.length).toBeGreaterThan(0);
  return wrong;
}

const show = (reading: Reading): string =>
  `offsets ${reading.messages.map(({ offset }) => offset).join(',')} ${JSON.stringify(reading.failures)}`;

/** Null if the reading is right apart from the messages of one entry. */
function othersWrong(
  reading: Reading,
  right: readonly DecodedMessage[],
  from: number,
  to: number,
): string | null {
  const outside = ({ offset }: DecodedMessage): boolean => offset < from || offset > to;
  if (isDeepStrictEqual(reading.messages.filter(outside), right.filter(outside))) return null;
  return `other entries are read incorrectly: ${show(reading)}`;
}

/** What is wrong about the first failure, which a checksum must have detected. */
function failureWrong(failure: ReadFailure | undefined, first: number, last: number): string | null {
  if (failure === undefined) return 'no damage was detected';
  if (failure.code !== 'MESSAGE_CORRUPT') return `it was reported as ${failure.code}`;
  return failure.offset >= first && failure.offset <= last && failure.nextOffset <= last + 1
    ? null
    : `messages ${failure.offset} to ${failure.nextOffset - 1} were reported as damaged`;
}

describe.each(SUBJECTS)('$name', (subject) => {
  const { records, entries, aborted, right, body, response } = subject;

  it('loses only the last entries when it is truncated at any byte', () => {
    const wrong: number[] = [];
    for (let length = 0; length <= records.length; length++) {
      const behind = entries.filter(({ end }) => end <= length).at(-1)?.last ?? -1;
      const messages = decodeAll(records.subarray(0, length), 0, { abortedTransactions: aborted });
      const whole = right.filter(({ offset }) => offset <= behind);
      if (!isDeepStrictEqual(messages, whole)) wrong.push(length);
    }

    expect(wrong).toEqual([]);
  });

  it('is rejected as a response when its body is truncated at any byte', () => {
    const wrong: number[] = [];
    for (let length = 0; length < body.length; length++) {
      try {
        readResponse(response.version, body.subarray(0, length));
        wrong.push(length);
      } catch (error) {
        if (!ConnectorError.is(error) || error.code !== 'BROKER_ERROR') wrong.push(length);
      }
    }

    expect(wrong).toEqual([]);
  });

  it('is reported as damaged by its checksums, entry by entry', () => {
    const wrong = wrongAfter(
      subject,
      (entry, at, mask) =>
        ['checksum', 'checked', 'last'].includes(classOf(entry, at - entry.at))
          ? flipped(records, at, mask)
          : null,
      (damaged, _entry, index) => {
        const { first, last } = offsetsOf(entries, index);
        const reading = readPastDamage(damaged, entries, aborted);
        if (reading.messages.some(({ offset }) => offset >= first && offset <= last)) return show(reading);
        return failureWrong(reading.failures[0], first, last) ?? othersWrong(reading, right, first, last);
      },
    );

    expect(wrong).toEqual([]);
  });

  it('yields no wrong message when bytes without a checksum are damaged', () => {
    const contents = response.topic.messages.map(({ key, value }) => JSON.stringify([key, value]));
    const wrong = wrongAfter(
      subject,
      (entry, at, mask) =>
        ['offset', 'size', 'magic', 'loose'].includes(classOf(entry, at - entry.at))
          ? flipped(records, at, mask)
          : null,
      (damaged, entry, index, at) => {
        const reading = readPastDamage(damaged, entries, aborted);
        const kind = classOf(entry, at - entry.at);
        if (kind === 'loose')
          return isDeepStrictEqual(reading, { messages: right, failures: [] }) ? null : show(reading);
        // An offset has no checksum, so its message may appear at another offset. Nobody can detect that.
        if (kind === 'offset') {
          const strange = reading.messages.filter(
            ({ key, value }) => !contents.includes(JSON.stringify([key, value])),
          );
          return strange.length === 0 ? null : JSON.stringify(strange);
        }
        const strange = reading.messages.filter(
          (message) => !right.some((one) => isDeepStrictEqual(one, message)),
        );
        if (strange.length > 0) return JSON.stringify(strange);
        const { first, last } = offsetsOf(entries, index);
        const before = right.filter(({ offset }) => offset < first);
        if (!isDeepStrictEqual(reading.messages.slice(0, before.length), before)) return show(reading);
        return kind === 'magic' ? othersWrong(reading, right, first, last) : null;
      },
    );

    expect(wrong).toEqual([]);
  });

  it('limits damage to its entry when the checksum was updated', () => {
    const isTransactional = response.topic.scenario === 'transactions';
    const wrong = wrongAfter(
      subject,
      (entry, at, mask) =>
        classOf(entry, at - entry.at) === 'checked'
          ? withFixedChecksum(flipped(records, at, mask), entry)
          : null,
      (damaged, _entry, index) => {
        const reading = readPastDamage(damaged, entries, aborted);
        const { first, last } = offsetsOf(entries, index);
        // A marker also affects other batches.
        return isTransactional ? null : othersWrong(reading, right, first, last);
      },
    );

    expect(wrong).toEqual([]);
  });
});

const COMPRESSED = SUBJECTS.filter(({ entries }) => entries.some(({ codec }) => codec === 1));

describe.each(COMPRESSED)('the compressed messages in $name', ({ records, entries, aborted, right }) => {
  it.each(entries.map((entry, index) => ({ entry, index })).filter(({ entry }) => entry.codec === 1))(
    'limit damage to themselves in entry $index',
    ({ entry, index }) => {
      const inside = insideOf(records, entry) ?? Buffer.alloc(0);
      const { first, last } = offsetsOf(entries, index);
      const wrong: string[] = [];
      for (let at = 0; at < inside.length; at++) {
        for (const mask of MASKS) {
          const damaged = withInside(records, entry, flipped(inside, at, mask));
          // The broker finds entries by their original offsets.
          const moved = entriesOf(damaged);
          const reading = readPastDamage(damaged, moved, aborted);
          const failure = othersWrong(reading, right, first, last);
          if (failure !== null) wrong.push(`byte ${at}, mask ${mask}: ${failure}`);
          else if (entry.format < 2 && !hasOwnChecksum(inside, at, reading, right))
            wrong.push(`byte ${at}: ${show(reading)}`);
        }
      }

      expect(inside.length).toBeGreaterThan(0);
      expect(wrong).toEqual([]);
    },
  );

  it.each(entries.map((entry, index) => ({ entry, index })).filter(({ entry }) => entry.codec === 1))(
    'are rejected when they end early in entry $index',
    ({ entry, index }) => {
      const inside = insideOf(records, entry) ?? Buffer.alloc(0);
      const { first, last } = offsetsOf(entries, index);
      const wrong: string[] = [];
      // A set of format 0 or 1 without its last messages is as valid as a compacted one.
      const ends = entry.format < 2 ? entriesOf(inside).map(({ end }) => end) : [];
      for (let length = 0; length < inside.length; length++) {
        if (ends.includes(length)) continue;
        const damaged = withInside(records, entry, inside.subarray(0, length));
        const reading = readPastDamage(damaged, entriesOf(damaged), aborted);
        const failure =
          failureWrong(reading.failures[0], first, last) ?? othersWrong(reading, right, first, last);
        if (failure !== null) wrong.push(`length ${length}: ${failure}`);
      }

      expect(wrong).toEqual([]);
    },
  );
});

/** In formats 0 and 1 each inner message has a checksum for everything but its offset and size. */
function hasOwnChecksum(
  inside: Buffer,
  at: number,
  reading: Reading,
  right: readonly DecodedMessage[],
): boolean {
  const entry = entriesOf(inside).find(({ end }) => at < end);
  if (entry === undefined || at - entry.at < 12) return true;
  return (
    reading.failures[0]?.code === 'MESSAGE_CORRUPT' &&
    reading.messages.every((message) => right.some((one) => isDeepStrictEqual(one, message)))
  );
}
