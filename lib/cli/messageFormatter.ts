import { excerpt } from '../common/excerpt';
import { printable } from '../common/printable';
import type { Message } from '../common/types';
import { addEnvelope } from './jsonEnvelope';
import { usageError, type Values } from './options';
import { OutputBuffer } from './OutputBuffer';

/** Adds one part of a message's output. */
type Part = (out: OutputBuffer, message: Message) => void;

const NULL = Buffer.from('NULL');
const EMPTY = Buffer.alloc(0);
const ESCAPES = new Map([
  ['\\n', '\n'],
  ['\\r', '\r'],
  ['\\t', '\t'],
]);

/**
 * Returns a function that adds messages to `out` as kcat formats them with the same options. Unlike in kcat, `-Z` does
 * not print an empty key or value as NULL, so a tombstone can be told from an empty value.
 *
 * @param isForTerminal - whether to escape control characters in messages. Pipes and files get the exact bytes.
 */
export function messageFormatter(
  values: Values,
  isForTerminal: boolean,
): (out: OutputBuffer, messages: readonly Message[]) => void {
  const parts = values.json ? jsonParts(values) : formatParts(values, isForTerminal);
  return (out, messages) => {
    for (const message of messages) for (const part of parts) part(out, message);
  };
}

function jsonParts({ format, delimiter = '\n' }: Values): Part[] {
  if (format !== undefined) throw usageError('Give --json or --format, not both');
  return [addEnvelope, literalPart(delimiter)];
}

function formatParts(values: Values, isForTerminal: boolean): Part[] {
  const tokens = tokensFor(
    values['print-null'] ? NULL : EMPTY,
    isForTerminal ? withControlsEscaped : (part) => part,
  );
  return (values.format ?? defaultFormat(values))
    .split(/(%.?)/su)
    .filter((text) => text !== '')
    .map((text) => {
      const token = tokens.get(text);
      if (token !== undefined) return token;
      if (text.startsWith('%'))
        throw usageError(`--format: got ${excerpt(text)}; expected one of ${[...tokens.keys()].join(' ')}`);
      return literalPart(text);
    });
}

function defaultFormat({
  delimiter = '\n',
  'key-delimiter': afterKey,
  'print-offset': hasOffset,
}: Values): string {
  const literal = (text: string): string => text.replaceAll('%', '%%');
  const offset = hasOffset ? `%o${literal(afterKey ?? '\t')}` : '';
  return `${offset}${afterKey === undefined ? '' : `%k${literal(afterKey)}`}%s${literal(delimiter)}`;
}

/** @param shown - wraps the parts whose bytes a producer has chosen */
function tokensFor(missing: Buffer, shown: (part: Part) => Part): ReadonlyMap<string, Part> {
  return new Map<string, Part>([
    ['%s', shown((out, { value }) => out.bytes(value ?? missing))],
    ['%S', (out, { value }) => out.number(value?.length ?? -1)],
    ['%R', shown((out, { value }) => out.bytes(int32(value?.length ?? -1)))],
    ['%k', shown((out, { key }) => out.bytes(key ?? missing))],
    ['%K', (out, { key }) => out.number(key?.length ?? -1)],
    ['%t', (out, { topic }) => out.text(topic)],
    ['%p', (out, { partition }) => out.number(partition)],
    ['%o', (out, { offset }) => out.number(offset)],
    ['%T', (out, { timestamp }) => out.number(timestamp ?? -1)],
    ['%h', shown(addHeaders)],
    ['%%', (out) => out.text('%')],
  ]);
}

function addHeaders(out: OutputBuffer, { headers }: Message): void {
  let before = '';
  for (const { key, value } of headers) {
    out.text(before);
    out.text(key);
    out.text('=');
    out.bytes(value ?? NULL);
    before = ',';
  }
}

function literalPart(text: string): Part {
  const literal = unescaped(text);
  return (out) => out.bytes(literal);
}

function unescaped(text: string): Buffer {
  // As in kcat, a numeric escape takes all digits that follow.
  const pieces = text.split(/(\\(?:x[\da-fA-F]+|\d+|.))/su);
  return Buffer.concat(pieces.map((piece, n) => (n % 2 === 0 ? Buffer.from(piece) : bytesOf(piece))));
}

/**
 * Returns the bytes that an escape stands for. It refuses those that kcat reads differently from C and printf: for
 * example, kcat prints `\e` as "e", reads `\101` as a decimal number, and cuts `\x1ed` to one byte.
 */
function bytesOf(escape: string): Buffer {
  const code = escape.slice(1);
  if (/^x[\da-fA-F]{1,2}$/.test(code)) return Buffer.of(Number.parseInt(code.slice(1), 16));
  if (/^0[0-7]{0,2}$/.test(code)) return Buffer.of(Number.parseInt(code, 8));
  const char = ESCAPES.get(escape) ?? code;
  if (/\W/.test(char)) return Buffer.from(char);
  throw usageError(
    `The escape ${escape} is not supported. Write a backslash as \\\\ and a byte as \\xHH, also each hex digit that follows one`,
  );
}

function withControlsEscaped(part: Part): Part {
  const raw = new OutputBuffer();
  return (out, message) => {
    part(raw, message);
    out.text(
      raw
        .take()
        .toString()
        .replace(/[^\n\t]+/g, printable),
    );
  };
}

function int32(value: number): Buffer {
  const bytes = Buffer.alloc(4);
  bytes.writeInt32BE(value);
  return bytes;
}
