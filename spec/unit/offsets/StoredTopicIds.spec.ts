import { ConnectorError } from '../../../lib/common/errors';
import { isCommittedOffset, NotKnownYet } from '../../../lib/offsets/OffsetStore';
import type { BrokerTopicIds } from '../../../lib/offsets/topicIdsAt';
import type { ZookeeperOffsetStore } from '../../../lib/offsets/ZookeeperOffsetStore';
import { FakeSession } from '../zookeeper/support/FakeSession';
import { paths, reporting, signal, zookeeperStore } from './support/zookeeperStore';

const [T0, T1] = [
  { topic: 't', partition: 0 },
  { topic: 't', partition: 1 },
];
const NODE = paths.offsetsOf('t');

let fake: FakeSession;

/** Writes the topic's znode, and then offset 5 for both partitions. */
function withOffsets(data: string): void {
  fake = new FakeSession();
  fake.put(NODE, data, '0x0');
  for (const partition of [0, 1]) fake.put(paths.offset('t', partition), '5', '0x0');
}

function registerBroker(): void {
  for (const node of ['/brokers/ids', '/brokers/ids/1']) fake.put(node, '', '0x0');
}

function failWrites(error: ConnectorError): void {
  fake.before = (request) => {
    if (request === `write ${NODE}`) throw error;
  };
}

const storeAt = (brokers: BrokerTopicIds): ZookeeperOffsetStore => zookeeperStore(fake, { brokers }).store;
const nodeText = (): string | undefined => fake.nodes.get(NODE)?.data.toString();

async function offsetsIn(store: ZookeeperOffsetStore): Promise<unknown[]> {
  const read = await store.read([T0, T1], signal);
  return [read.get('t/0'), read.get('t/1')].map((one) => (isCommittedOffset(one) ? one.nextOffset : one));
}

describe("a topic's id", () => {
  beforeEach(() => withOffsets(''));

  it('is stored by the first commit, keeps older offsets valid, and costs later commits nothing', async () => {
    const store = storeAt(reporting('A'));
    await store.write([{ ...T0, nextOffset: 6 }]);
    expect([nodeText(), await offsetsIn(store)]).toEqual(['{"id":"A"}', [6, 5]]);
    const count = fake.asked.length;
    await store.write([{ ...T0, nextOffset: 7 }]);
    expect(fake.asked.slice(count)).toEqual([`write ${paths.offset('t', 0)}`]);
  });

  it('is not stored while brokers are registered in ZooKeeper', async () => {
    registerBroker();
    await storeAt(reporting('A')).write([{ ...T0, nextOffset: 6 }]);
    expect(nodeText()).toBe('');
  });

  it('is stored by a later commit if no broker responds at the first', async () => {
    const recent = jest.fn<Promise<string | null>, []>().mockResolvedValueOnce(null).mockResolvedValue('A');
    const store = storeAt({ ...reporting('A'), recent });
    await store.write([{ ...T0, nextOffset: 6 }]);
    expect(nodeText()).toBe('');
    await store.write([{ ...T0, nextOffset: 7 }]);
    expect(nodeText()).toBe('{"id":"A"}');
  });

  it.each([
    ['ZOOKEEPER_UNREACHABLE', '{"id":"A"}'],
    ['NO_AUTH', ''],
  ] as const)('that cannot be stored because of %s does not fail the commit', async (code, textAfterNext) => {
    const store = storeAt(reporting('A'));
    failWrites(new ConnectorError(code, 'no'));
    expect((await store.write([{ ...T0, nextOffset: 6 }])).size).toBe(0);
    fake.before = () => undefined;
    await store.write([{ ...T0, nextOffset: 7 }]);
    expect(nodeText()).toBe(textAfterNext);
  });
});

describe('offsets that were stored with another topic id', () => {
  it.each(['{"id":"A"}', '{"topic_id":"A","id":"A"}'])('are discarded once, after %s', async (data) => {
    withOffsets(data);
    const store = storeAt(reporting('B'));
    expect(await offsetsIn(store)).toEqual([null, null]);
    await store.write([{ ...T1, nextOffset: 2 }]);
    expect(await offsetsIn(storeAt(reporting('B')))).toEqual([null, 2]);
    expect(nodeText()).toBe('{"topic_id":"B","id":"B"}');
  });

  it('are discarded before the first commit of a partition that has none', async () => {
    withOffsets('{"id":"A"}');
    await storeAt(reporting('B')).read([{ topic: 't', partition: 2 }], signal);
    expect(nodeText()).toBe('{"topic_id":"B","id":"B"}');
  });

  it.each(['A', null])('are kept if only the cached id, %p, is wrong', async (cached) => {
    withOffsets('{"topic_id":"B","id":"B"}');
    expect(await offsetsIn(storeAt({ ...reporting('B'), cached: () => cached }))).toEqual([5, 5]);
  });

  it('are neither used nor discarded until the brokers confirm an id', async () => {
    withOffsets('{"id":"A"}');
    const error = new NotKnownYet('the brokers disagree');
    const store = storeAt({ ...reporting('B'), confirmed: () => Promise.resolve(error) });
    expect([await offsetsIn(store), nodeText()]).toEqual([[error, error], '{"id":"A"}']);
  });

  it('are kept while brokers are registered in ZooKeeper', async () => {
    withOffsets('{"id":"A"}');
    registerBroker();
    expect(await offsetsIn(storeAt(reporting('B')))).toEqual([5, 5]);
  });

  it('are ignored by peek, which records no recreation', async () => {
    withOffsets('{"id":"A"}');
    const committed = await storeAt(reporting('B')).peek([T0]);
    expect([[...committed.values()], nodeText()]).toEqual([[null], '{"id":"A"}']);
  });

  it('are kept by peek while brokers are registered in ZooKeeper', async () => {
    withOffsets('{"id":"A"}');
    registerBroker();
    expect([...(await storeAt(reporting('B')).peek([T0])).values()]).toMatchObject([{ nextOffset: 5 }]);
  });
});

describe('stored data without the field id', () => {
  it.each([
    ['nothing, as Scala members and release 1 leave it', ''],
    ["release 1's record of this recreation", '{"topic_id":"B"}'],
    ["release 1's record of an earlier recreation", '{"topic_id":"A"}'],
    ['unrelated data', 'a note of some tool'],
  ])("keeps its offsets, also after a commit, if the topic's znode has %s", async (_, data) => {
    withOffsets(data);
    const store = storeAt(reporting('B'));
    expect(await offsetsIn(store)).toEqual([5, 5]);
    await store.write([{ ...T0, nextOffset: 6 }]);
    expect([nodeText(), await offsetsIn(storeAt(reporting('B')))]).toEqual([data || '{"id":"B"}', [6, 5]]);
  });

  it("loses the offsets that are older than release 1's record of a recreation", async () => {
    withOffsets('');
    fake.put(NODE, '{"topic_id":"B"}', '0x0');
    fake.put(paths.offset('t', 1), '2', '0x0');
    expect(await offsetsIn(storeAt(reporting('B')))).toEqual([null, 2]);
  });
});

describe('a recreation that a running member notices', () => {
  beforeEach(() => withOffsets(''));

  it('keeps, for all members, only the offsets written after the first member noticed the new id', async () => {
    const [first, late, unaware] = [zookeeperStore(fake), zookeeperStore(fake), zookeeperStore(fake)];
    first.topicIds.recreated('t', 'B');
    await first.store.write([{ ...T1, nextOffset: 2 }]);
    late.topicIds.recreated('t', 'B');
    for (const { store } of [first, late, unaware]) expect(await offsetsIn(store)).toEqual([null, 2]);
    expect(nodeText()).toBe('{"topic_id":"B","id":"B"}');
    late.topicIds.recreated('t', 'C');
    expect(await offsetsIn(late.store)).toEqual([null, null]);
  });

  it('is recorded even if another member stores the old id at the same time', async () => {
    fake.before = (request) => {
      if (request === `write ${NODE}` && nodeText() === '') fake.put(NODE, '{"id":"A"}', '0x0');
    };
    zookeeperStore(fake).topicIds.recreated('t', 'B');
    await new Promise((resolve) => setImmediate(resolve));
    expect(nodeText()).toBe('{"topic_id":"B","id":"B"}');
  });

  it('is not recorded while brokers are registered in ZooKeeper', async () => {
    registerBroker();
    const { store, topicIds } = zookeeperStore(fake);
    topicIds.recreated('t', 'B');
    expect(await offsetsIn(store)).toEqual([5, 5]);
  });

  it('makes offset reads fail until the new id can be recorded', async () => {
    const { store, topicIds } = zookeeperStore(fake);
    failWrites(new ConnectorError('NO_AUTH', 'no'));
    topicIds.recreated('t', 'B');
    await expect(offsetsIn(store)).rejects.toMatchObject({ code: 'NO_AUTH' });
    fake.before = () => undefined;
    expect(await offsetsIn(store)).toEqual([null, null]);
  });
});
