import fc from 'fast-check';

import { equivalentRegex } from '../../../lib/topicFilter/equivalentRegex';
import { filterSubscriptionOf, subscriptionOf } from '../../../lib/group/subscription';
import { Whitelist } from '../../../lib/topicFilter/TopicFilter';

const ATOMS = String.raw`a b A 1 - _ . \. \d \W \s \/ \x61 \u0041 , ' " [ab] [^a] [a-c,] [.-] [^] [\]a] [Z-a] (a|b)`;
const atom = fc.constantFrom(...ATOMS.split(' '), ' ');
const quantifier = fc.constantFrom('', '', '', '*', '+', '?', '*?', '{2}', '{1,2}', '{0,2}?', '{2,}');
const part = fc.oneof(
  { weight: 3, arbitrary: fc.tuple(atom, quantifier).map((both) => both.join('')) },
  {
    weight: 1,
    arbitrary: fc.constantFrom('^', '$', '|', '|', '\\b', '(?:^a|1$)', '(?=a)', '(?!b)', '(?<!a)', '.*'),
  },
);
const regExps = fc
  .tuple(fc.array(part, { maxLength: 5 }), fc.subarray(['g', 'i', 'm', 's', 'u', 'y']))
  .map(([parts, flags]) => new RegExp(parts.join(''), flags.join('')));
const names = fc.string({ unit: fc.constantFrom(...Array.from('abAB1._-')), minLength: 1, maxLength: 5 });

describe('a RegExp in place of a filter', () => {
  it.each([
    [/^orders-/, 'orders-.*'],
    [/^orders-.*/, 'orders-.*'],
    [/orders/i, '(?i).*orders.*'],
    [/^a|b$/, 'a.*|.*b'],
    [/^(?<kind>a|b)\.\d{1,3}$/, String.raw`(a|b)\.\d{1}(\d?){2}`],
    [/^\p{Nd}$/u, '[0123456789]'],
    [/(a)\1/, null],
  ])('%s is translated to %s', (regExp, regex) => {
    expect(equivalentRegex(regExp)).toBe(regex);
  });

  it('selects the same topics as the Whitelist that is suggested', () => {
    fc.assert(
      fc.property(regExps, fc.array(names, { minLength: 20, maxLength: 20 }), (regExp, topics) => {
        const filter = new Whitelist(equivalentRegex(regExp) ?? '');
        const found = topics.filter((topic) => new RegExp(regExp).test(topic));
        expect(topics.filter((topic) => filter.isTopicAllowed(topic))).toEqual(found);
      }),
      { numRuns: 300 },
    );
  });

  const regExp = /^logs\./;
  it.each([
    ['a filter', () => filterSubscriptionOf(regExp as never, 1)],
    ['the whole argument', () => subscriptionOf(regExp as never)],
    ['an element', () => subscriptionOf([regExp] as never)],
    ['a key of a Map', () => subscriptionOf(new Map([[regExp as never, 1]]))],
    ['a key of an object', () => subscriptionOf({ [String(regExp)]: 1 })],
  ])('is refused as %s, and the error shows the call to use instead', (_, subscribe) => {
    expect(subscribe).toThrow(String.raw`call createMessageStreamsByFilter(new Whitelist('logs\\..*'))`);
  });
});
