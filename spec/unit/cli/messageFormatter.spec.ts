import { isUtf8 } from 'node:buffer';

import fc from 'fast-check';

import { messageFormatter } from '../../../lib/cli/messageFormatter';
import type { Values } from '../../../lib/cli/options';
import { OutputBuffer } from '../../../lib/cli/OutputBuffer';
import { printable } from '../../../lib/common/printable';
import type { Message } from '../../../lib/common/types';

const RUNS = { seed: 20_270_108, numRuns: 150 };

/** Controls of ASCII and Latin-1, JSON's own characters, a byte order mark, and marks that turn or break a line. */
const AWKWARD = Array.from('\0\b\t\n\f\r\u001b\u007f\u0085"\\/%é€😀\ufeff\ufffd\u061c\u202e\u2028');
const text = fc.string({
  unit: fc.oneof(fc.constantFrom(...AWKWARD), fc.string({ minLength: 1, maxLength: 1 })),
  maxLength: 30,
  size: 'max',
});
const piece = fc.oneof(
  fc.string({ unit: 'binary-ascii', maxLength: 60, size: 'max' }).map((ascii) => Buffer.from(ascii)),
  text.map((any) => Buffer.from(any)),
  // A character that is cut off.
  text.map((any) => Buffer.from(any).subarray(0, -1)),
  fc.uint8Array().map((any) => Buffer.from(any)),
);
const bytes = fc.option(fc.array(piece, { maxLength: 3 }).map((pieces) => Buffer.concat(pieces)));
const message = fc.record({
  topic: fc.constantFrom('orders', 'a.topic_with-a-name.of.more.than.24.characters'),
  partition: fc.nat(),
  offset: fc.maxSafeNat(),
  timestamp: fc.option(fc.maxSafeInteger()),
  timestampType: fc.constantFrom('create', 'append', null),
  key: bytes,
  value: bytes,
  headers: fc.array(fc.record({ key: text, value: bytes }), { maxLength: 3 }),
}) as unknown as fc.Arbitrary<Message>;
const batches = fc.array(fc.array(message, { maxLength: 3 }), { minLength: 1, maxLength: 3 });

/** The reference for --json: an object, which JSON.stringify then prints. */
function jsonOf({
  topic,
  partition,
  offset,
  timestamp,
  timestampType,
  headers,
  key,
  value,
}: Message): string {
  const isBinary = (any: Buffer | null) => any !== null && !isUtf8(any);
  const decoded = (any: Buffer | null, encoding?: BufferEncoding) => any?.toString(encoding) ?? null;
  const list = (encoding?: BufferEncoding) =>
    headers.flatMap((one) => [one.key, decoded(one.value, encoding)]);
  return printable(
    JSON.stringify({
      topic,
      partition,
      offset,
      tstype: timestampType === 'append' ? 'logappend' : (timestampType ?? 'unknown'),
      ts: timestamp ?? -1,
      ...(headers.length > 0 && { headers: list() }),
      key: decoded(key),
      payload: decoded(value),
      ...(isBinary(key) && { key_base64: decoded(key, 'base64') }),
      ...(isBinary(value) && { payload_base64: decoded(value, 'base64') }),
      ...(headers.some((one) => isBinary(one.value)) && { headers_base64: list('base64') }),
    }),
  );
}

const joined = (pieces: (Buffer | string | number)[]) =>
  Buffer.concat(pieces.map((one) => (Buffer.isBuffer(one) ? one : Buffer.from(String(one)))));

/** The reference for --format: the output of each token and literal. */
function partsOf({ key, value, headers, ...rest }: Message, missing: string, isForTerminal: boolean) {
  const shown = (...pieces: (Buffer | string)[]) =>
    isForTerminal ? String(joined(pieces)).replace(/[^\n\t]+/g, printable) : joined(pieces);
  const size = Buffer.alloc(4);
  size.writeInt32BE(value?.length ?? -1);
  return {
    '%s': shown(value ?? missing),
    '%S': value?.length ?? -1,
    '%R': shown(size),
    '%k': shown(key ?? missing),
    '%K': key?.length ?? -1,
    '%t': rest.topic,
    '%p': rest.partition,
    '%o': rest.offset,
    '%T': rest.timestamp ?? -1,
    '%h': shown(...headers.flatMap((one, n) => [n > 0 ? ',' : '', one.key, '=', one.value ?? 'NULL'])),
    '%%': '%',
    '\\n': '\n',
    '\\xff': Buffer.of(0xff),
    '→': '→',
  };
}

/** Formats the batches with one buffer, as a stream of `consume` does. Latin-1 shows each byte as one character. */
function printed(values: Values, isForTerminal: boolean, all: Message[][]): string {
  const format = messageFormatter(values, isForTerminal);
  const out = new OutputBuffer();
  return all
    .map((messages) => {
      format(out, messages);
      return out.take().toString('latin1');
    })
    .join('');
}

const [SAMPLE] = fc.sample(message, RUNS) as [Message];
type Token = keyof ReturnType<typeof partsOf>;
const TOKENS = Object.keys(partsOf(SAMPLE, '', false)) as Token[];

const asJson = (all: Message[][]) => joined(all.flat().map((one) => `${jsonOf(one)}\n`)).toString('latin1');

describe.each([
  ['a pipe', false],
  ['a terminal', true],
])('the output of consume for %s', (_name, isForTerminal) => {
  const print = (values: Values, all: Message[][]) => printed(values, isForTerminal, all);
  const asTokens = (all: Message[][], tokens: Token[], missing = '') => {
    const parts = all.flat().map((one) => partsOf(one, missing, isForTerminal));
    return joined(parts.flatMap((ofOne) => tokens.map((token) => ofOne[token]))).toString('latin1');
  };

  it('is what JSON.stringify gives, with --json', () => {
    fc.assert(
      fc.property(batches, (all) => {
        expect(print({ json: true }, all)).toBe(asJson(all));
      }),
      RUNS,
    );
  });

  it('is the parts of --format, one after another', () => {
    const formats = fc.array(fc.constantFrom(...TOKENS), { minLength: 1 });
    fc.assert(
      fc.property(batches, formats, fc.boolean(), (all, tokens, printsNull) => {
        const values: Values = { format: tokens.join(''), ...(printsNull && { 'print-null': true }) };
        expect(print(values, all)).toBe(asTokens(all, tokens, printsNull ? 'NULL' : ''));
      }),
      RUNS,
    );
  });

  it.each(['x', '"', '\0', '€'])('is complete for large messages full of %j', (char) => {
    const all = [10, 3_000, 20_000, 5].map((count) => {
      const large = Buffer.from(char.repeat(count));
      const headers = [{ key: char.repeat(count), value: large }];
      return [SAMPLE, { ...SAMPLE, key: large, value: large, headers }];
    });
    expect(print({ json: true }, all)).toBe(asJson(all));
    expect(print({ format: TOKENS.join('') }, all)).toBe(asTokens(all, TOKENS));
  });

  it('is right for thousands of different header names', () => {
    const headers = Array.from({ length: 2_000 }, (_, n) => ({ key: `"${n}`, value: null }));
    const all = [[{ ...SAMPLE, headers }], [{ ...SAMPLE, headers }]];
    expect(print({ json: true }, all)).toBe(asJson(all));
  });
});

describe.each([
  ['--format', (escape: string): Values => ({ format: `%k${escape}%s` })],
  ['--key-delimiter', (escape: string): Values => ({ 'key-delimiter': escape, delimiter: '' })],
  ['--delimiter', (escape: string): Values => ({ delimiter: escape })],
])('an escape in %s', (_name, valuesWith) => {
  const print = (escape: string) =>
    printed(valuesWith(escape), false, [[{ ...SAMPLE, key: null, value: null }]]);

  it.each([
    ['\\001', '\u0001'],
    ['\\033[1m', '\u001b[1m'],
    ['\\x9\\x00', '\t\0'],
    ['\\x1e\\x64\\x61ta', '\u001edata'],
    ['\\t\\r\\n', '\t\r\n'],
    ['\\"\\ ', '" '],
    ['C:\\\\new', 'C:\\new'],
    ['\\', '\\'],
  ])('prints %s as %j', (escape, expected) => {
    expect(print(escape)).toBe(expected);
  });

  it.each(['\\d', '\\e', '\\101', '\\0011', '\\08', '\\x1edata', '\\xg', '\\u0001'])(
    'is refused: %s',
    (escape) => {
      expect(() => print(escape)).toThrow(/The escape \\.* is not supported/);
    },
  );
});
