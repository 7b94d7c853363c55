import { Blacklist, Whitelist } from '../../../lib';
import { filterText, topicPattern } from '../../../lib/topicFilter/topicPattern';
import { connectorErrorOf } from '../../support/connectorErrorOf';
import { cpuMs } from '../../support/cpuMs';
import { keywords } from '../../support/keywords';

const PATH = '/consumers/g/ids/g_m';

describe('filterText', () => {
  // The results of kafka.consumer.Whitelist in 0.8.2.2 and 1.1.1.
  it.each([
    ['  a , b ', 'a|b'],
    [`"'a,b'"`, 'a|b'],
    [`''a'b''`, `a'b`],
    [`' a'`, 'a'],
    [`'a'\n`, 'a'],
    ['\u0001a\u0001', 'a'],
    [`\t'\ta' `, '\ta'],
    [`'a'\u2028`, 'a\u2028'],
    [`a'\n'x\u0085`, `a'\n'x\u0085`],
    ['""', ''],
    ['\u00a0a', '\u00a0a'],
    ['[a b]{2, 3}', '[ab]{2|3}'],
  ])('converts %j to %j', (raw, text) => {
    expect(filterText(raw)).toBe(text);
  });

  it.each(["'", ' ', ','])('is fast with a million of %j in the middle', (char) => {
    const start = cpuMs();
    expect(filterText(`a${char.repeat(1_000_000)}b`)).toMatch(/^a.*b$/);
    // If each of them were tried as the start, it would need minutes.
    expect(cpuMs() - start).toBeLessThan(20_000);
  });
});

describe('topicPattern', () => {
  afterEach(() => jest.restoreAllMocks());

  it.each([
    ['a.b', 'axb', true],
    ['a.b', 'xa.b', false],
    ['a', 'ab', false],
    ['a|b', 'ab', false],
    ['a, b', 'b', true],
    ['"a.*"', 'abc', true],
    [`'a','b'`, 'b', false],
    ['\t a', 'a', true],
    ['', 'a', false],
  ])('tests the regex %j against the topic %j: %j', (regex, topic, isMatch) => {
    expect(topicPattern(regex).test(topic)).toBe(isMatch);
  });

  it('rejects what Java rejects or interprets differently, with the path and the reason', () => {
    const error = connectorErrorOf(() => topicPattern('x(a', PATH));
    expect(error.code).toBe('REGISTRATION_INVALID');
    expect(error.context).toEqual({ path: PATH });
    expect(error.message).toMatch(keywords(`"x(a" … ${PATH} … "(a" … not closed`));
    expect(connectorErrorOf(() => topicPattern('x(a')).context).toEqual({});
  });

  it('rejects an invalid regex each time with the current path, instead of caching the error', () => {
    for (const path of [PATH, `${PATH}2`]) {
      expect(connectorErrorOf(() => topicPattern('[', path)).context.path).toBe(path);
    }
  });

  it('explains the effect of a comma between braces', () => {
    const error = connectorErrorOf(() => topicPattern('a{2,3}', PATH));
    expect(error.message).toContain('"{2|3}": in a topic filter a comma separates alternatives');
  });

  it('rejects a regex that needs too long, and names the topic', () => {
    const pattern = topicPattern('(x+x+)+y', PATH);
    expect(pattern.test('xxy')).toBe(true);
    const error = connectorErrorOf(() => pattern.test('x'.repeat(100)));
    expect(error.code).toBe('REGISTRATION_INVALID');
    expect(error.context.path).toBe(PATH);
    expect(error.message).toContain('longer than 500 ms');
  });

  it('waits for a slow regex to time out only once, not for each member and rebalance', () => {
    // The limit is renewed every 10 s, and a busy machine can take that long to use it up.
    jest.spyOn(performance, 'now').mockImplementation(cpuMs);
    const test = (): boolean => topicPattern('(z+z+)+y').test('z'.repeat(100));
    expect(test).toThrow('longer than 500 ms');
    const start = cpuMs();
    for (let n = 0; n < 100; n++) expect(test).toThrow('longer than 500 ms');
    // Half a second each time would be 50.
    expect(cpuMs() - start).toBeLessThan(20_000);
  });

  it('shortens a regex of a megabyte in the message', () => {
    const error = connectorErrorOf(() => topicPattern('(a)'.repeat(350_000), PATH));
    expect(error.message).toContain('it has more than 20000 characters');
    expect(error.message.length).toBeLessThan(400);
  });

  it('caches the regexes of a group of 100 members with different filters', () => {
    const topics = Array.from({ length: 100 }, (_, n) => `team-${n % 7}.orders_${n}.v2`);
    const rebalance = (): number => {
      const filters = Array.from({ length: 100 }, (_, n) => topicPattern(`(?!test).*_${n}\\..*|x${n},y`));
      return filters.reduce((sum, filter) => sum + topics.filter((topic) => filter.test(topic)).length, 0);
    };
    expect(rebalance()).toBe(100);
    const made = jest.spyOn(globalThis, 'RegExp');
    try {
      expect(rebalance()).toBe(100);
      expect(made).not.toHaveBeenCalled();
      topicPattern('another');
      expect(made).toHaveBeenCalled();
    } finally {
      made.mockRestore();
    }
  });
});

describe("the filters from Kafka's own tests", () => {
  const allowed = (filter: Whitelist | Blacklist, topics: readonly string[], exclude: boolean): string[] =>
    topics.filter((topic) => filter.isTopicAllowed(topic, exclude));
  const TOPICS = [
    'white1',
    'white2',
    'black1',
    'black2',
    '__consumer_offsets',
    'x-staging',
    'white-1',
    'white_1',
  ];

  it.each([
    ['white1,white2', true, ['white1', 'white2']],
    ['.+', true, TOPICS.filter((topic) => topic !== '__consumer_offsets')],
    ['.+', false, TOPICS],
    ['.+-staging', true, ['x-staging']],
    ['(?!white1\\b)\\w+', true, ['white2', 'black1', 'black2', 'white_1']],
    ['(?!white\\b)[\\w-]+', true, ['white1', 'white2', 'black1', 'black2', 'x-staging', 'white_1']],
  ])('select the same topics as a whitelist: %s, internal topics excluded: %j', (regex, exclude, topics) => {
    expect(allowed(new Whitelist(regex), TOPICS, exclude)).toEqual(topics);
  });

  it.each([
    ['black1,black2', true, ['white1', 'white2', 'x-staging', 'white-1', 'white_1']],
    ['black1', false, TOPICS.filter((topic) => topic !== 'black1')],
    ['.+', false, []],
    ['.+-staging|__.+', false, ['white1', 'white2', 'black1', 'black2', 'white-1', 'white_1']],
    ['(?!white1\\b)\\w+', true, ['white1', 'x-staging', 'white-1']],
  ])('select the same topics as a blacklist: %s, internal topics excluded: %j', (regex, exclude, topics) => {
    expect(allowed(new Blacklist(regex), TOPICS, exclude)).toEqual(topics);
  });
});
