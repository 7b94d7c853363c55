import { javaHashCode, javaTrim } from '../../../lib/common/javaString';

describe('javaHashCode', () => {
  it.each([
    ['', 0],
    ['a', 97],
    ['[t12,0]', -1_768_743_489],
    ['t12-0', 108_637_688],
    ['polygenelubricants', -(2 ** 31)],
    ['größe', 98_762_257],
    ['😀', 1_772_899],
  ])('of %j is %d, as in Java', (text, hash) => {
    expect(javaHashCode(text)).toBe(hash);
  });

  it('is the same for some different strings', () => {
    expect(javaHashCode('[Aa,0]')).toBe(javaHashCode('[BB,0]'));
  });
});

describe('javaTrim', () => {
  it.each([
    ['', ''],
    [' \t\r\n', ''],
    [' a b\0', 'a b'],
    ['\u001f\u0001a\u000b', 'a'],
    ['\u00a0a\u2003', '\u00a0a\u2003'],
    ['\u007fa\ufeff', '\u007fa\ufeff'],
  ])('of %j is %j, as in Java', (text, trimmed) => {
    expect(javaTrim(text)).toBe(trimmed);
  });
});
