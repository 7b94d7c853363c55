import { types } from 'node:util';

import { CODEC_NAMES, type LogCodec } from './kafka/log/codecs';
import { isExactTime } from './kafka/log/entryLayout';
import { type Generation, isSince } from './kafka/protocol/Generation';
import { ArgumentProblems } from './util/ArgumentProblems';

/** A message to pass to `produce`. That method also accepts a plain string as shorthand for `{ value: string }`. */
export interface EmbeddedMessage {
  /** The message key. Default null. */
  readonly key?: Uint8Array | string | null;
  /** The message value. A null value is a tombstone. */
  readonly value: Uint8Array | string | null;
  /**
   * The partition to write to. By default, the key decides, as in Java's producer. Without a key, the nth message of a
   * call goes to partition n % the partition count.
   */
  readonly partition?: number;
  /** The message timestamp in milliseconds since 1970. Kafka 0.8 and 0.9 do not store it. Default: now. */
  readonly timestampMs?: number;
  /** The message headers. They are stored only if the cluster imitates Kafka 1.1 or later. */
  readonly headers?: readonly EmbeddedMessageHeader[];
}

/** A header of a message. */
export interface EmbeddedMessageHeader {
  /** The name of the header. */
  readonly key: string;
  /** The value of the header, or null for a header without a value. A string is encoded as UTF-8. */
  readonly value: Uint8Array | string | null;
}

/** Options of `produce`. */
export interface ProduceOptions {
  /**
   * The compression codec. Messages for the same partition are compressed together, as a batch. 'zstd' requires Kafka
   * 3.9 or 4. Default 'none'.
   */
  readonly compression?: LogCodec;
}

const MESSAGE = ['key', 'value', 'partition', 'timestampMs', 'headers'] as const;
const EXPECTED_FIELDS = "{ key: 'k', value: 'v' }";
const TIME = 'a whole number of milliseconds since 1970';
const BYTES = 'a string, a Buffer, a Uint8Array or null';

/**
 * Validates the arguments of `produce`, and returns the messages with strings converted to objects.
 * @throws TypeError that lists every invalid argument
 */
export function checkedMessages(
  topic: string,
  messages: Iterable<string | EmbeddedMessage>,
  options: ProduceOptions,
  kafka: Generation,
): readonly EmbeddedMessage[] {
  const problems = new ArgumentProblems('produce').text('topic', topic);
  const isList = isListOfMessages(messages);
  problems.check(isList, 'messages', `a list such as ['text', ${EXPECTED_FIELDS}]`, messages);
  const list = isList ? [...messages] : [];
  for (const [index, message] of list.entries()) {
    if (typeof message !== 'string') checkMessage(problems, `messages[${index}]`, message);
  }
  const fields = problems.fields(
    'options',
    options,
    ['compression'],
    "an object such as { compression: 'gzip' }",
  );
  if (fields?.compression !== undefined) {
    const known = CODEC_NAMES.filter((name) => name !== 'zstd' || isSince(kafka, '3.9'));
    problems.oneOf(`compression with Kafka ${kafka}`, fields.compression, known);
  }
  problems.throwIfAny();
  return list.map((message) => (typeof message === 'string' ? { value: message } : message));
}

/**
 * Returns true for an iterable that can hold messages. Strings and buffers are iterable too, but are excluded because
 * they would be a single message rather than a list.
 */
function isListOfMessages(given: unknown): boolean {
  if (typeof given !== 'object' || given === null || ArrayBuffer.isView(given)) return false;
  return Symbol.iterator in given;
}

function checkMessage(problems: ArgumentProblems, name: string, message: unknown): void {
  const expected = `a string or an object such as ${message === null ? '{ value: null }' : EXPECTED_FIELDS}`;
  const fields = problems.fields(name, message, MESSAGE, expected);
  if (fields === null) return;
  const { key, value, partition, timestampMs, headers } = fields;
  if (key !== undefined) problems.check(isBytes(key), `${name}.key`, BYTES, key);
  checkValue(problems, name, value, 'use null for a tombstone');
  if (partition !== undefined) problems.wholeNumber(`${name}.partition`, partition, 0);
  if (timestampMs !== undefined) {
    problems.check(isTime(timestampMs), `${name}.timestampMs`, TIME, timestampMs);
  }
  if (headers !== undefined) checkHeaders(problems, `${name}.headers`, headers);
}

function checkHeaders(problems: ArgumentProblems, name: string, headers: unknown): void {
  problems.check(Array.isArray(headers), name, `a list such as [${EXPECTED_FIELDS}]`, headers);
  if (!Array.isArray(headers)) return;
  for (const [index, header] of headers.entries()) {
    const where = `${name}[${index}]`;
    const fields = problems.fields(where, header, ['key', 'value'], `an object such as ${EXPECTED_FIELDS}`);
    if (fields === null) continue;
    problems.text(`${where}.key`, fields.key);
    checkValue(problems, where, fields.value, 'use null for a header without a value');
  }
}

function checkValue(problems: ArgumentProblems, name: string, value: unknown, ofNull: string): void {
  if (value === undefined) problems.add(`${name}.value is missing; ${ofNull}`);
  else problems.check(isBytes(value), `${name}.value`, BYTES, value);
}

function isTime(value: unknown): boolean {
  return typeof value === 'number' && Number.isInteger(value) && value >= 0 && isExactTime(value);
}

function isBytes(value: unknown): boolean {
  return value === null || typeof value === 'string' || types.isUint8Array(value);
}
