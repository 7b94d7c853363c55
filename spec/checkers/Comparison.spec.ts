import { Comparison, type Piece } from '../differential/Comparison';

const VERSION: Piece = { field: 'stat.version', bytes: Buffer.of(0, 0, 0, 1) };
const TIME: Piece = { field: 'stat.mtime', bytes: Buffer.of(1, 2, 3) };
const ITEM: Piece = { field: 'items[7].offset', bytes: Buffer.of(9, 9) };

function altered({ field, bytes }: Piece): Piece {
  return { field, bytes: bytes.map((byte) => byte ^ 1) as Buffer };
}

function comparisonOf(...leftOut: readonly string[]): Comparison {
  return new Comparison((field) => leftOut.includes(field));
}

describe('a comparison of responses', () => {
  it('finds no difference in equal responses, and counts them and their bytes', () => {
    const comparison = comparisonOf();
    comparison.add('first', [VERSION, TIME], [{ ...VERSION, bytes: Buffer.from(VERSION.bytes) }, TIME]);
    comparison.add('second', [ITEM], [ITEM]);
    comparison.add('third', 'closed', 'closed');

    expect(comparison.differences).toEqual([]);
    expect(comparison.summary()).toBe('3 responses, 9 bytes compared; left out: nothing');
  });

  it('lists each field that differs, also after the first difference', () => {
    const comparison = comparisonOf();
    comparison.add('getData /x', [VERSION, TIME, ITEM], [altered(VERSION), TIME, altered(ITEM)]);

    expect(comparison.differences).toEqual([
      { request: 'getData /x', field: 'stat.version', real: '00000001', embedded: '01010100' },
      { request: 'getData /x', field: 'items[7].offset', real: '0909', embedded: '0808' },
    ]);
  });

  it('detects extra and missing bytes', () => {
    const comparison = comparisonOf();
    comparison.add('longer', [VERSION], [{ ...VERSION, bytes: Buffer.alloc(5) }]);

    expect(comparison.differences).toHaveLength(1);
  });

  it('does not compare excluded fields, but counts them, with all items of a list under one name', () => {
    const comparison = comparisonOf('stat.mtime', 'items[].offset');
    comparison.add('first', [VERSION, TIME, ITEM], [VERSION, altered(TIME), altered(ITEM)]);
    comparison.add(
      'second',
      [{ ...ITEM, field: 'items[0].offset' }],
      [{ ...ITEM, field: 'items[0].offset' }],
    );

    expect(comparison.differences).toEqual([]);
    expect(comparison.summary()).toBe(
      '2 responses, 4 bytes compared; left out: items[].offset (2), stat.mtime (1)',
    );
  });

  it('still requires excluded fields to exist', () => {
    const comparison = comparisonOf('stat.mtime');
    comparison.add('without it', [VERSION, TIME], [VERSION]);

    expect(comparison.differences).toEqual([
      { request: 'without it', field: 'stat.mtime', real: 'stat.mtime', embedded: 'nothing' },
    ]);
  });

  it.each([
    ['an extra field', [VERSION], [VERSION, ITEM], 'nothing', 'items[7].offset'],
    ['another field', [VERSION], [ITEM], 'stat.version', 'items[7].offset'],
    ['another item', [ITEM], [{ ...ITEM, field: 'items[8].offset' }], 'items[7].offset', 'items[8].offset'],
    ['no response', [VERSION], 'silent', 'stat.version', 'silent'],
    [
      'a closed connection instead of a response',
      'closed',
      [VERSION, ITEM],
      'closed',
      'stat.version items[7].offset',
    ],
    ['a closed connection instead of silence', 'silent', 'closed', 'silent', 'closed'],
    ['an empty response', 'closed', [], 'closed', ''],
  ] as const)('detects %s', (_what, one, other, real, embedded) => {
    const comparison = comparisonOf();
    comparison.add('request', one, other);

    expect(comparison.differences).toEqual([expect.objectContaining({ request: 'request', real, embedded })]);
  });
});
