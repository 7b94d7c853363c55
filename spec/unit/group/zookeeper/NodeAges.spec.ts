import type { ConnectorConfig } from '../../../../lib/config/ConnectorConfig';
import type { ZookeeperMember, Plan } from '../../../../lib/group/zookeeper/ZookeeperMember';
import { NodeAges } from '../../../../lib/group/zookeeper/NodeAges';
import { GroupPaths } from '../../../../lib/zookeeper/paths';
import { configOf, contextOf } from '../../fetch/support/parts';
import { MemoryOffsetStore } from '../../offsets/support/MemoryOffsetStore';

const MINUTE_MS = 60_000;
const paths = new GroupPaths('g');
const [OFFSETS, OWNERS] = [paths.offsetsOf('t'), paths.ownersOf('t')];

/** The numbers are the minutes in which nodes were created, and also their transaction ids. */
interface Scene {
  /** The node of t/1. Null if it is missing; left out for brokers in KRaft mode. */
  readonly partition?: number | null;
  /** Default: only this member, since minute 50. All but "g_elsewhere" subscribe to the topic. */
  readonly members?: Readonly<Record<string, number>>;
  readonly nodes?: Readonly<Record<string, number>>;
  readonly isInKafka?: boolean;
}

const creation = (minute: number) => ({ createdBy: BigInt(minute), createdMs: minute * MINUTE_MS });
const agesWith = (settings: Partial<ConnectorConfig> = {}): NodeAges =>
  new NodeAges(contextOf({ config: configOf({ 'group.id': 'g', ...settings }) }), 'g_own');

async function evidenceIn({ partition, members, nodes = {}, isInKafka }: Scene, ages = agesWith()) {
  const registered = Object.entries({ g_own: 50, ...members });
  const subscribers = registered.flatMap(([id]) => (id === 'g_elsewhere' ? [] : `${id}-0`));
  const plan = {
    topics: [{ topic: 't', partitions: [0, 1], subscribers }],
    members: new Map(registered.map(([id, minute]) => [id, creation(minute)])),
  } as unknown as Plan;
  const store = new MemoryOffsetStore();
  if (isInKafka === true) store.stored.set('t/0', 1);
  const createdBy = partition === undefined ? null : new Map([['t/1', partition && BigInt(partition)]]);
  const member = {
    cluster: { partitionsCreatedBy: () => Promise.resolve(createdBy) },
    session: {
      exists: (path: string) => Promise.resolve(nodes[path] === undefined ? null : creation(nodes[path])),
    },
    offsets: { store },
  } as unknown as ZookeeperMember;
  return (await ages.evidenceFor([{ topic: 't', partition: 1 }], plan, member)).get('t/1');
}

describe('the age of a partition', () => {
  it.each<[string, Scene, { isAdded?: true; hasCommitted?: true; readSinceMs?: number }]>([
    ['older than a new group', { partition: 40 }, {}],
    ['newer than this member', { partition: 60 }, { isAdded: true }],
    ['without a leader so far', { partition: null }, { isAdded: true }],
    ['newer than another subscriber', { partition: 40, members: { g_b: 30 } }, { isAdded: true }],
    ['newer only than a reader of other topics', { partition: 40, members: { g_elsewhere: 30 } }, {}],
    [
      'newer than the first offset',
      { partition: 40, nodes: { [OFFSETS]: 30 } },
      { isAdded: true, hasCommitted: true },
    ],
    ['older than the first offset', { partition: 20, nodes: { [OFFSETS]: 30 } }, { hasCommitted: true }],
    [
      'newer only than offsets of other topics',
      { partition: 40, nodes: { [paths.offsets]: 30 } },
      { hasCommitted: true },
    ],
    ['on KRaft, for a first member', {}, {}],
    ['on KRaft, for a second member', { members: { g_b: 30 } }, { readSinceMs: 30 * MINUTE_MS }],
    [
      'on KRaft, with a margin before the first offset',
      { nodes: { [OFFSETS]: 30 } },
      { hasCommitted: true, readSinceMs: 25 * MINUTE_MS },
    ],
  ])('%s', async (_, scene, expected) => {
    expect(await evidenceIn(scene)).toEqual({ isAdded: false, hasCommitted: false, ...expected });
  });

  it('is compared with a subscriber that has left, also in a new session', async () => {
    const ages = agesWith();
    await evidenceIn({ members: { g_b: 30 } }, ages);
    expect(await evidenceIn({ partition: 40, members: { g_own: 70 } }, ages)).toMatchObject({
      isAdded: true,
    });
  });

  it.each([
    { isAutomatic: true, isInKafka: false, isAdded: true },
    { isAutomatic: false, isInKafka: true, isAdded: true },
    { isAutomatic: false, isInKafka: false, isAdded: false },
  ])(
    'is compared with the first claim if the group has committed to Kafka: %j',
    async ({ isAutomatic, isInKafka, isAdded }) => {
      const ages = agesWith({ 'offsets.storage': 'kafka', 'auto.commit.enable': isAutomatic });
      const scene = { partition: 40, nodes: { [OWNERS]: 30 }, isInKafka };
      expect(await evidenceIn(scene, ages)).toEqual({ isAdded, hasCommitted: isAdded });
    },
  );

  it.each([
    { partition: 20, isAdded: false },
    { partition: 40, isAdded: true },
  ])(
    'is compared with the first claim if offsets from Kafka were copied to ZooKeeper later: %j',
    async ({ partition, isAdded }) => {
      const ages = agesWith({ 'offsets.storage': 'kafka' });
      const scene = { partition, nodes: { [OWNERS]: 30, [OFFSETS]: 45 } };
      expect(await evidenceIn(scene, ages)).toEqual({ isAdded, hasCommitted: true });
    },
  );
});
