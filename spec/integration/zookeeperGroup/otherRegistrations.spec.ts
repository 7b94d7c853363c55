import { cluster, producer, useCluster, zookeeper } from '../../support/cluster/useCluster';
import { TestGroup } from '../../support/group/TestGroup';
import type { LocalMember } from '../../support/members/LocalMember';

useCluster({ kafka: '0.8.2.2' });

describe('the registration of another member', () => {
  const GROUP = 'dotted.name';
  /** The other member's name sorts last, so the member under test keeps the first of the four partitions. */
  const OTHER_PATH = `/consumers/${GROUP}/ids/${GROUP}_zz`;
  const ALL_PARTITIONS = [0, 1, 2, 3].map((partition) => `${GROUP}/${partition}`);
  let group: TestGroup;
  let member: LocalMember;

  beforeAll(async () => {
    group = await TestGroup.on(cluster, { name: GROUP, topics: { [GROUP]: 4 } });
    member = await group.join({
      name: 'aa',
      properties: { 'client.id': GROUP, 'rebalance.backoff.ms': 60_000, 'rebalance.max.retries': 1 },
    });
    await group.untilOwned(member, [0, 1, 2, 3]);
  });

  afterAll(() => group[Symbol.asyncDispose]());

  const registration = (fields: object): string =>
    JSON.stringify({
      version: 1,
      subscription: { [GROUP]: 1 },
      pattern: 'static',
      timestamp: '1',
      ...fields,
    });

  /** Produces a message to each of these partitions, and resolves when the member has received them. */
  async function readsOn(partitions: readonly number[]): Promise<void> {
    const before = member.messages.length;
    for (const partition of partitions) await producer.send(GROUP, partition, [{ value: 'on' }]);
    await group.until(
      `a message from each of partitions ${partitions.join(' ')}`,
      () => member.messages.length === before + partitions.length,
    );
  }

  /** Removes the registration, and resolves when the member owns all partitions again. */
  async function removed(): Promise<void> {
    await zookeeper.remove(OTHER_PATH);
    await group.untilOwned(member, [0, 1, 2, 3]);
    await group.until('the end of the rebalance', () => member.connector.state === 'running');
  }

  it.each([
    { what: 'in the usual format', text: registration({}), left: [0, 1] },
    { what: 'with three streams', text: registration({ subscription: { [GROUP]: 3 } }), left: [0] },
    {
      what: 'with additional fields of any type',
      text: registration({ a: null, b: [1, { c: 'd' }], e: true, f: 1.5, g: 'h' }),
      left: [0, 1],
    },
    { what: 'without a version', text: registration({ version: undefined }), left: [0, 1] },
    { what: 'without a timestamp', text: registration({ timestamp: undefined }), left: [0, 1] },
    { what: 'of version 2', text: registration({ version: 2 }), left: [0, 1] },
    {
      what: 'with a number as timestamp, which members up to 0.10 fail on',
      text: registration({ timestamp: 1795991641755 }),
      left: [0, 1],
    },
    {
      what: 'with whitespace',
      text: ` {\n"version" : 1 , "subscription" : { "${GROUP}" : 1 } ,\t"pattern" : "static" }\n`,
      left: [0, 1],
    },
    {
      what: 'with escapes',
      text: '{"version":1,"subscription":{"dotted\\u002ename":1},"pattern":"static"}',
      left: [0, 1],
    },
    { what: 'with an unknown pattern', text: registration({ pattern: 'of the future' }), left: [0, 1] },
    {
      what: 'with a count like 2.0, which JVM members fail on',
      text: '{"version":1,"subscription":{"dotted.name":2.0},"pattern":"static"}',
      left: [0, 1],
    },
    { what: 'with no topics', text: registration({ subscription: {} }), left: [0, 1, 2, 3] },
    {
      what: 'with another topic',
      text: registration({ subscription: { other: 1 } }),
      left: [0, 1, 2, 3],
    },
    {
      what: 'with a whitelist that matches the topic',
      text: registration({ pattern: 'white_list', subscription: { 'dotted.*': 1 } }),
      left: [0, 1],
    },
    {
      what: 'with a whitelist that does not match the topic',
      text: registration({ pattern: 'white_list', subscription: { 'dotted.': 1 } }),
      left: [0, 1, 2, 3],
    },
    {
      what: 'with a blacklist of other topics',
      text: registration({ pattern: 'black_list', subscription: { 'other|more': 1 } }),
      left: [0, 1],
    },
  ])('is accepted $what', async ({ text, left }) => {
    const before = member.eventsOf('rebalance:failed').length;
    const finished = member.eventsOf('rebalance:finished').length;
    await zookeeper.create(OTHER_PATH, text);
    await group.until('a rebalance', () => member.eventsOf('rebalance:finished').length > finished);
    await group.untilOwned(member, left);
    await readsOn(left);
    expect(member.eventsOf('rebalance:failed')).toHaveLength(before);
    await removed();
    await readsOn(left);
  });

  it.each([
    { what: 'no data', text: null },
    { what: 'empty data', text: '' },
    { what: 'invalid JSON', text: '{"version":1,"subscr' },
    { what: 'JSON that is not an object', text: '[1]' },
    { what: 'no pattern', text: registration({ pattern: undefined }) },
    { what: 'a number as pattern', text: registration({ pattern: 1 }) },
    { what: 'no subscription', text: registration({ subscription: undefined }) },
    { what: 'a string as subscription', text: registration({ subscription: GROUP }) },
    { what: 'a string as stream count', text: registration({ subscription: { [GROUP]: '1' } }) },
    { what: 'the stream count 0', text: registration({ subscription: { [GROUP]: 0 } }) },
    { what: 'the stream count -1', text: registration({ subscription: { [GROUP]: -1 } }) },
    { what: 'the stream count 1.5', text: registration({ subscription: { [GROUP]: 1.5 } }) },
  ])(
    'with $what fails the rebalance attempt with an error that names it, while consumption continues',
    async ({ text }) => {
      const steps = member.eventsOf('rebalance:step').length;
      const before = member.eventsOf('rebalance:failed').length;
      await zookeeper.create(OTHER_PATH, text);
      await group.until('a failed attempt', () => member.eventsOf('rebalance:failed').length > before);
      for (const { error, retryInMs } of member.eventsOf('rebalance:failed').slice(before)) {
        expect(error).toMatchObject({
          code: 'REGISTRATION_INVALID',
          context: { path: OTHER_PATH },
        });
        expect(retryInMs).toBeGreaterThan(0);
      }
      expect(member.owned).toEqual(ALL_PARTITIONS);
      await readsOn([0, 1, 2, 3]);
      await removed();
      await readsOn([0, 1, 2, 3]);
      // Nothing was stopped, released or claimed again.
      expect(member.eventsOf('rebalance:step')).toHaveLength(steps);
      expect(member.errors).toEqual([]);
    },
  );

  it.each([
    ['an invalid regex', 'a['],
    ['a regex that only Java can evaluate', '(?:(d)|.)\\1otted.*'],
  ])(
    'with %s as whitelist fails the attempt with an error that names it, and this member releases its partitions to members that can evaluate the regex',
    async (_what, regex) => {
      const before = member.eventsOf('rebalance:failed').length;
      const text = registration({ pattern: 'white_list', subscription: { [regex]: 1 } });
      await zookeeper.create(OTHER_PATH, text);
      await group.until('a failed attempt', () => member.eventsOf('rebalance:failed').length > before);
      expect(member.eventsOf('rebalance:failed').at(-1)?.error).toMatchObject({
        code: 'REGISTRATION_INVALID',
        context: { path: OTHER_PATH },
      });
      expect(member.owned).toEqual([]);
      await expect(zookeeper.children(`/consumers/${GROUP}/owners/${GROUP}`)).resolves.toEqual([]);
      await removed();
      await readsOn([0, 1, 2, 3]);
      expect(member.owned).toEqual(ALL_PARTITIONS);
      expect(member.errors).toEqual([]);
    },
  );
});
