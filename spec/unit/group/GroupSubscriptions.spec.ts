import { GroupSubscriptions } from '../../../lib/group/GroupSubscriptions';
import { THREAD_RANGE } from '../../../lib/group/rangeAssignor';
import type { Registration, SubscriptionPattern } from '../../../lib/group/subscription';
import { THREAD_ROUND_ROBIN } from '../../../lib/group/zookeeper/assignors';
import { connectorErrorOf } from '../../support/connectorErrorOf';
import { holdUp, TurnMeter } from '../../support/TurnMeter';

const member = (pattern: SubscriptionPattern, ...counts: [string, number][]): Registration => ({
  path: '/consumers/g/ids/g_m',
  pattern,
  subscription: new Map(counts),
});

const NEVER = new AbortController().signal;

async function threadsForTopic(
  topic: string,
  members: ReadonlyMap<string, Registration>,
  excluded: readonly string[] = [],
): Promise<readonly string[]> {
  const wants = new GroupSubscriptions(members, excluded, NEVER);
  const [input] = await wants.assignmentInput(new Map([[topic, [0]]]));
  return input?.subscribers ?? [];
}

describe('the threads that subscribe to a topic', () => {
  it('belong to members whose registration contains the topic', async () => {
    const group = new Map([
      ['g_a', member('static', ['t', 2])],
      ['g_b', member('static', ['other', 5])],
      ['g_c', member('static', ['other', 1], ['t', 1])],
    ]);
    expect(await threadsForTopic('t', group)).toEqual(['g_a-0', 'g_a-1', 'g_c-0']);
  });

  it('are sorted as strings, in whatever order the members were read', async () => {
    const group = new Map([
      ['g_b', member('static', ['t', 1])],
      ['g_B', member('static', ['t', 1])],
      ['g_a', member('static', ['t', 11])],
    ]);
    const subscribers = await threadsForTopic('t', group);
    expect(subscribers.slice(0, 4)).toEqual(['g_B-0', 'g_a-0', 'g_a-1', 'g_a-10']);
    expect(subscribers.at(-1)).toBe('g_b-0');
  });

  it('include those with a whitelist that matches, or a blacklist that does not', async () => {
    const group = new Map([
      ['g_w', member('white_list', ['a.*|b', 2])],
      ['g_x', member('black_list', ['a.*|b', 1])],
    ]);
    expect(await threadsForTopic('alpha', group)).toEqual(['g_w-0', 'g_w-1']);
    expect(await threadsForTopic('b', group)).toEqual(['g_w-0', 'g_w-1']);
    expect(await threadsForTopic('bb', group)).toEqual(['g_x-0']);
  });

  it('depend only on the first of several regexes, as for JVM members', async () => {
    const group = new Map([['g_w', member('white_list', ['a', 1], ['b', 3])]]);
    expect(await threadsForTopic('a', group)).toEqual(['g_w-0']);
    expect(await threadsForTopic('b', group)).toEqual([]);
  });

  it('exclude filters for an excluded topic, but not static subscriptions', async () => {
    const topic = '__consumer_offsets';
    const subscribers = (
      pattern: SubscriptionPattern,
      name: string,
      excluded: readonly string[],
    ): Promise<readonly string[]> =>
      threadsForTopic(topic, new Map([['g_m', member(pattern, [name, 1])]]), excluded);
    expect(await subscribers('white_list', '.*', [topic])).toEqual([]);
    expect(await subscribers('white_list', '.*', [])).toEqual(['g_m-0']);
    expect(await subscribers('black_list', 'x', [topic])).toEqual([]);
    expect(await subscribers('static', topic, [topic])).toEqual(['g_m-0']);
  });

  it('do not include those of a filter without a regex', async () => {
    expect(await threadsForTopic('t', new Map([['g_w', member('white_list')]]))).toEqual([]);
  });

  it('cannot be determined for an unsupported regex, and the error contains the path of the registration', () => {
    const group = new Map([['g_w', member('white_list', ['t**', 1])]]);
    const error = connectorErrorOf(() => new GroupSubscriptions(group, [], NEVER));
    expect(error.code).toBe('REGISTRATION_INVALID');
    expect(error.context.path).toBe('/consumers/g/ids/g_m');
  });
});

describe('the topics that a group subscribes to', () => {
  const existing = ['a', 'b', 'web.1', '__consumer_offsets'];

  it('include the named ones, even if they do not exist yet', async () => {
    const group = new GroupSubscriptions(
      new Map([['g_a', member('static', ['a', 1], ['later', 2])]]),
      [],
      NEVER,
    );
    expect(group.hasFilters).toBe(false);
    expect(await group.topics([])).toEqual(new Set(['a', 'later']));
  });

  it('include the existing ones that any filter selects', async () => {
    const group = new GroupSubscriptions(
      new Map([
        ['g_a', member('static', ['later', 1])],
        ['g_w', member('white_list', ['web.*', 1])],
        ['g_b', member('black_list', ['b|web.*', 1])],
      ]),
      ['__consumer_offsets'],
      NEVER,
    );
    expect(group.hasFilters).toBe(true);
    expect(await group.topics(existing)).toEqual(new Set(['later', 'a', 'web.1']));
  });
});

describe('the input of an assignor', () => {
  it('contains the partitions and threads of each topic', async () => {
    const group = new Map([['g_a', member('static', ['t', 1])]]);
    const partitions = new Map([
      ['t', [0, 1]],
      ['u', [0]],
    ]);
    expect(await new GroupSubscriptions(group, [], NEVER).assignmentInput(partitions)).toEqual([
      { topic: 't', partitions: [0, 1], subscribers: ['g_a-0'] },
      { topic: 'u', partitions: [0], subscribers: [] },
    ]);
  });
});

describe('the evaluation of filters', () => {
  it('yields to the event loop', async () => {
    using turns = new TurnMeter();
    /** Needs a moment for each topic. */
    class SlowSubscription extends Map<string, number> {
      override get(topic: string): number | undefined {
        turns.add();
        holdUp(1);
        return super.get(topic);
      }
    }
    const slow = { ...member('static'), subscription: new SlowSubscription([['t7', 1]]) };
    const topics = Array.from({ length: 60 }, (_, n) => `t${n}`);
    const wanted = await new GroupSubscriptions(new Map([['g_a', slow]]), [], NEVER).topics(topics);
    expect(wanted).toEqual(new Set(['t7']));
    // 3 ms of work, and the topic that was started within them.
    expect(turns.most).toBeLessThanOrEqual(4);
  });

  it('ends when its signal is aborted', async () => {
    const members = new Map([['g_w', member('white_list', ['a.*', 1])]]);
    const ending = new AbortController();
    ending.abort();
    await expect(new GroupSubscriptions(members, [], ending.signal).topics(['a'])).rejects.toBe(
      ending.signal.reason,
    );
  });

  it('creates one list of threads for all topics with the same subscribers', async () => {
    const members = new Map([['g_w', member('white_list', ['.*', 100_000])]]);
    const partitions = new Map(Array.from({ length: 1000 }, (_, n) => [`t${n}`, [0]] as const));
    const input = await new GroupSubscriptions(members, [], NEVER).assignmentInput(partitions);
    expect(new Set(input.map(({ subscribers }) => subscribers)).size).toBe(1);
    expect(THREAD_RANGE.assign(input).get('t999')).toEqual(new Map([[0, 'g_w-0']]));
    expect(THREAD_ROUND_ROBIN['0.8'].assign(input).size).toBe(1000);
  });
});
