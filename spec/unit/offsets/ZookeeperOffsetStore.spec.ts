import { TopicIdentity } from '../../../lib/cluster/TopicIdentity';
import { ConnectorError } from '../../../lib/common/errors';
import type { ZookeeperOffsetStore } from '../../../lib/offsets/ZookeeperOffsetStore';
import { FakeSession } from '../zookeeper/support/FakeSession';
import { withoutEpoch } from './support/MemoryOffsetStore';
import { paths, signal, zookeeperStore } from './support/zookeeperStore';

const at = { topic: 't', partition: 0 };
const path = paths.offset('t', 0);

function make(): { fake: FakeSession; store: ZookeeperOffsetStore } {
  const fake = new FakeSession();
  return { fake, ...zookeeperStore(fake) };
}

it('writes the position as a decimal number, and creates a missing node', async () => {
  const { fake, store } = make();
  await store.write([{ ...at, nextOffset: 17 }]);
  expect(fake.nodes.get(path)).toEqual({ data: Buffer.from('17'), owner: '0x0' });
  await store.write([{ ...at, nextOffset: 18 }]);
  expect(fake.nodes.get(path)?.data.toString()).toBe('18');
});

it('writes the position even if somebody else creates the node at the same time', async () => {
  const { fake, store } = make();
  fake.before = (request) => {
    if (request === `create ${path}`) fake.put(path, '3', '0x0');
  };
  await store.write([{ ...at, nextOffset: 17 }]);
  expect(fake.nodes.get(path)?.data.toString()).toBe('17');
});

it('sends nothing to ZooKeeper if the lease has expired', async () => {
  const { fake, store } = make();
  fake.isValid = false;
  const errors = await store.write([{ ...at, nextOffset: 17 }]);
  expect([...errors]).toMatchObject([['t/0', { code: 'SESSION_LOST', context: { path } }]]);
  expect(fake.asked).toEqual([]);
});

it.each([
  ['before the write', []],
  ['between the write and the creation of its node', [`write ${path}`]],
])('stores nothing for a partition that is lost %s', async (_, requests) => {
  const { fake, store } = make();
  const isNoLongerOwned = (): boolean => fake.asked.length >= requests.length;
  const errors = await store.write([{ ...at, nextOffset: 17, isNoLongerOwned }]);
  expect([...errors]).toMatchObject([['t/0', { code: 'NOT_OWNED', context: { path } }]]);
  expect(fake.asked).toEqual(requests);
});

it('stores nothing for a topic that is found to be recreated just before the write', async () => {
  const { fake, store } = make();
  const identity = new TopicIdentity();
  const confirmTopics = (): Promise<void> => Promise.resolve().then(() => identity.report('replaced'));
  const errors = await store.write([{ ...at, nextOffset: 17, identity }], { confirmTopics });
  expect([[...errors.keys()], fake.asked]).toEqual([['t/0'], []]);
});

it('stores nothing for a topic that was recreated while the check of the ownership was waiting', async () => {
  const { fake } = make();
  const identity = new TopicIdentity();
  let isRecreated = false;
  const assertOwned = (): Promise<void> => Promise.resolve().then(() => void (isRecreated = true));
  const confirmTopics = (): Promise<void> => {
    if (isRecreated) identity.report('replaced');
    return Promise.resolve();
  };
  const { store } = zookeeperStore(fake, { assertOwned });
  const errors = await store.write([{ ...at, nextOffset: 17, identity }], { confirmTopics });
  expect([[...errors.keys()], fake.asked]).toEqual([['t/0'], []]);
});

it('writes as many committed as possible, and returns the errors of the others', async () => {
  const { fake, store } = make();
  const refusal = new ConnectorError('NO_AUTH', 'no');
  fake.before = (request) => {
    if (request === `write ${paths.offset('t', 1)}`) throw refusal;
  };
  const toCommit = [0, 1, 2].map((partition) => ({ topic: 't', partition, nextOffset: 5 + partition }));
  await expect(store.write(toCommit)).resolves.toEqual(new Map([['t/1', refusal]]));
  expect([0, 1, 2].map((n) => fake.nodes.get(paths.offset('t', n))?.data.toString())).toEqual([
    '5',
    undefined,
    '7',
  ]);
});

it('rejects after an error that does not come from ZooKeeper', async () => {
  const { fake, store } = make();
  fake.before = () => {
    throw new TypeError('unexpected');
  };
  await expect(store.write([{ ...at, nextOffset: 17 }])).rejects.toThrow(TypeError);
});

it('never deletes offsets', () => {
  expect(make().store.forgets).toBe(false);
});

it('reads committed, null for a missing node or a negative number, and an error for an invalid one', async () => {
  const { fake, store } = make();
  const texts = ['5', '-1', 'five'];
  for (const [partition, text] of texts.entries()) fake.put(paths.offset('t', partition), text, '0x0');
  const read = await store.read(
    [0, 1, 2, 3].map((partition) => ({ topic: 't', partition })),
    signal,
  );
  expect(read.get('t/0')).toEqual(withoutEpoch(5));
  expect(read.get('t/1')).toBeNull();
  expect(read.get('t/2')).toMatchObject({ code: 'OFFSET_INVALID' });
  expect(read.get('t/3')).toBeNull();
});

describe('an offset of a topic', () => {
  const NODES: Record<string, string> = {
    parent: '/brokers/topics',
    topic: '/brokers/topics/t',
    other: '/brokers/topics/u',
    offset: path,
    later: paths.offset('t', 1),
  };

  /** @param history - the nodes in the order in which they were written, or with a minus deleted */
  async function readAfter(history: string): Promise<{ committed: unknown[]; reports: string[] }> {
    const fake = new FakeSession();
    for (const step of history.split(' ')) {
      const node = NODES[step.replace('-', '')] ?? step;
      if (step.startsWith('-')) fake.delete(node);
      else fake.put(node, '5', '0x0');
    }
    const reports: string[] = [];
    const { store } = zookeeperStore(fake, {
      outdated: {
        onRecreated: (topic) => reports.push(`${topic} recreated`),
        onPossiblyRecreated: (topic) => reports.push(`${topic} doubted`),
      },
    });
    const read = await store.read([at, { ...at, partition: 1 }], signal);
    return { committed: [read.get('t/0'), read.get('t/1')], reports };
  }

  it('that was recreated is ignored, unless it was written afterwards', async () => {
    expect(await readAfter('parent topic offset later -topic topic later')).toEqual({
      committed: [null, withoutEpoch(5)],
      reports: ['t recreated'],
    });
  });

  it.each([
    ['was reassigned', 'parent topic offset other -other topic'],
    ['is deleted', 'parent topic offset -topic'],
  ])('that %s is still used', async (_, history) => {
    expect(await readAfter(history)).toEqual({ committed: [withoutEpoch(5), null], reports: [] });
  });

  it.each([
    ['no topic was ever deleted', 'parent offset topic'],
    ['all topics are newer than it', 'offset parent topic other -other'],
  ])('that may have been copied is used with a warning, if %s', async (_, history) => {
    expect(await readAfter(history)).toEqual({ committed: [withoutEpoch(5), null], reports: ['t doubted'] });
  });
});
