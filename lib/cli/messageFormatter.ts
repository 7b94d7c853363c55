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
  ['\\\\', '\\'],
]);

/**
 * Returns a function that adds messages to `out` as kcat formats them with the same options.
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
  const pieces = text.split(/(\\[nrt\\]|\\x[\da-fA-F]{1,2})/).map((piece, n) => {
    const plain = n % 2 === 0 ? piece : ESCAPES.get(piece);
    return plain === undefined ? Buffer.of(Number.parseInt(piece.slice(2), 16)) : Buffer.from(plain);
  });
  return Buffer.concat(pieces);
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
