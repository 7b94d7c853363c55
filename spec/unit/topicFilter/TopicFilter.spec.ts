import { Blacklist, TopicFilter, Whitelist } from '../../../lib';
import { isTopicFilter } from '../../../lib/topicFilter/TopicFilter';
import { connectorErrorOf } from '../../support/connectorErrorOf';

describe('a topic filter', () => {
  it('matches whole names: a whitelist selects those that match, a blacklist the others', () => {
    expect(new Whitelist('web.*').isTopicAllowed('web.1')).toBe(true);
    expect(new Whitelist('web').isTopicAllowed('web.1')).toBe(false);
    expect(new Blacklist('web.*').isTopicAllowed('web.1')).toBe(false);
    expect(new Blacklist('web').isTopicAllowed('web.1')).toBe(true);
  });

  it.each(['__consumer_offsets', '__transaction_state', '__share_group_state'])(
    'excludes %s by default',
    (topic) => {
      for (const filter of [new Whitelist('.*'), new Blacklist('x')]) {
        expect([filter.isTopicAllowed(topic), filter.isTopicAllowed(topic, true)]).toEqual([false, false]);
        expect(filter.isTopicAllowed(topic, false)).toBe(true);
      }
    },
  );

  it('cleans up the regex as the JVM does: commas are alternatives, spaces and quotes are removed', () => {
    expect(new Whitelist(` 'a, b ,c\\.d' `).regex).toBe('a|b|c\\.d');
  });

  it.each([
    ['(', /"\("/],
    ['', /empty/],
    [' "" ', /empty/],
    [7, /must be a string, not 7/],
    [null, /must be a string/],
  ])('rejects %p', (regex, message) => {
    const error = connectorErrorOf(() => new Whitelist(regex as string));
    expect(error.code).toBe('CONFIG_INVALID');
    expect(error.message).toMatch(message);
  });

  it('says how to pass a RegExp', () => {
    const error = connectorErrorOf(() => new Whitelist(/web/ as unknown as string));
    expect(error.message).toMatch(/createMessageStreamsByFilter\(new \w+list\('/);
  });

  it('is valid only without overridden methods, which other members would not see', () => {
    class Mine extends Whitelist {
      override isTopicAllowed(): boolean {
        return false;
      }
    }
    class Named extends Whitelist {}
    class Other extends TopicFilter {
      readonly pattern = 'static' as 'white_list';
    }
    const own = Object.assign(new Blacklist('a'), { isTopicAllowed: () => true });
    expect([new Mine('a'), new Other('a'), own, new Named('a')].map(isTopicFilter)).toEqual([
      ...[false, false, false, true],
    ]);
  });

  it('is recognised by isTopicFilter, unlike a plain object with the same fields', () => {
    expect(isTopicFilter(new Blacklist('a'))).toBe(true);
    expect([null, 'a', { regex: 'a', pattern: 'black_list' }].map(isTopicFilter)).toEqual([
      false,
      false,
      false,
    ]);
  });
});
