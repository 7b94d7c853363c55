import { isUtf8 } from 'node:buffer';

import { excerpt } from '../common/excerpt';
import { printable } from '../common/printable';
import type { Message } from '../common/types';
import { usageError, type Values } from './options';

type Part = (message: Message) => Buffer;

const NULL = Buffer.from('NULL');
const EMPTY = Buffer.alloc(0);
const ESCAPES = new Map([
  ['\\n', '\n'],
  ['\\r', '\r'],
  ['\\t', '\t'],
  ['\\\\', '\\'],
]);

/**
 * Formats messages as kcat does with the same options.
 *
 * @param isForTerminal - whether to escape control characters in messages. Pipes and files get the exact bytes.
 */
export function messageFormatter(values: Values, isForTerminal: boolean): (message: Message) => Buffer[] {
  if (values.json) {
    if (values.format !== undefined) throw usageError('Give --json or --format, not both');
    const end = unescaped(values.delimiter ?? '\n');
    return (message) => [Buffer.from(printable(JSON.stringify(envelopeOf(message)))), end];
  }
  const tokens = tokensFor(
    values['print-null'] ? NULL : EMPTY,
    isForTerminal ? escapeControls : (bytes) => bytes,
  );
  const parts = (values.format ?? defaultFormat(values))
    .split(/(%.?)/su)
    .filter((text) => text !== '')
    .map((text): Part => {
      const token = tokens.get(text);
      if (token !== undefined) return token;
      if (text.startsWith('%'))
        throw usageError(`--format: got ${excerpt(text)}; expected one of ${[...tokens.keys()].join(' ')}`);
      const literal = unescaped(text);
      return () => literal;
    });
  return (message) => parts.map((part) => part(message));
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

function tokensFor(missing: Buffer, shown: (bytes: Buffer) => Buffer): ReadonlyMap<string, Part> {
  const text = (value: string | number): Buffer => Buffer.from(String(value));
  return new Map<string, Part>([
    ['%s', ({ value }) => shown(value ?? missing)],
    ['%S', ({ value }) => text(value?.length ?? -1)],
    ['%R', ({ value }) => shown(int32(value?.length ?? -1))],
    ['%k', ({ key }) => shown(key ?? missing)],
    ['%K', ({ key }) => text(key?.length ?? -1)],
    ['%t', ({ topic }) => text(topic)],
    ['%p', ({ partition }) => text(partition)],
    ['%o', ({ offset }) => text(offset)],
    ['%T', ({ timestamp }) => text(timestamp ?? -1)],
    [
      '%h',
      ({ headers }) =>
        shown(
          Buffer.concat(
            headers.flatMap(({ key, value }, n) => [text(`${n > 0 ? ',' : ''}${key}=`), value ?? NULL]),
          ),
        ),
    ],
    ['%%', () => text('%')],
  ]);
}

function envelopeOf({
  topic,
  partition,
  offset,
  timestamp,
  timestampType,
  headers,
  key,
  value,
}: Message): object {
  const text = (bytes: Buffer | null): string | null => bytes?.toString() ?? null;
  const isBinary = (bytes: Buffer | null): boolean => bytes !== null && !isUtf8(bytes);
  const base64 = (bytes: Buffer | null): string | null => bytes?.toString('base64') ?? null;
  return {
    topic,
    partition,
    offset,
    tstype: timestampType === 'append' ? 'logappend' : (timestampType ?? 'unknown'),
    ts: timestamp ?? -1,
    // Headers are a flat list of alternating names and values rather than an object, because a name may occur more than
    // once.
    ...(headers.length > 0 && { headers: headers.flatMap((header) => [header.key, text(header.value)]) }),
    key: text(key),
    payload: text(value),
    // The fields above are kcat's, and lose bytes that are not UTF-8.
    ...(isBinary(key) && { key_base64: base64(key) }),
    ...(isBinary(value) && { payload_base64: base64(value) }),
    ...(headers.some((header) => isBinary(header.value)) && {
      headers_base64: headers.flatMap((header) => [header.key, base64(header.value)]),
    }),
  };
}

function unescaped(text: string): Buffer {
  const pieces = text.split(/(\\[nrt\\]|\\x[\da-fA-F]{1,2})/).map((piece, n) => {
    const plain = n % 2 === 0 ? piece : ESCAPES.get(piece);
    return plain === undefined ? Buffer.of(Number.parseInt(piece.slice(2), 16)) : Buffer.from(plain);
  });
  return Buffer.concat(pieces);
}

function escapeControls(bytes: Buffer): Buffer {
  return Buffer.from(bytes.toString().replace(/[^\n\t]+/g, printable));
}

function int32(value: number): Buffer {
  const bytes = Buffer.alloc(4);
  bytes.writeInt32BE(value);
  return bytes;
}
