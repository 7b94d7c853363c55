import { isDeepStrictEqual } from 'node:util';

import type { RealCluster } from '../../support/cluster/RealCluster';
import { startCluster } from '../../support/cluster/startCluster';
import type { ZookeeperAdmin } from '../../support/cluster/ZookeeperAdmin';
import { dataWatchesOf, MORE_WORDS } from '../../support/fourLetterWord';
import { JvmMember } from '../../support/jvm/JvmMember';
import { LocalMember } from '../../support/members/LocalMember';
import { nextInOrder } from '../../support/order';
import { namesInOrder } from '../../support/orderOfRebalance';
import { asText, ownersOf, rangeOf } from '../../support/ownership';
import { Producer } from '../../support/produce/Producer';
import { ZookeeperTap, type ZookeeperRecord } from '../../support/proxy/ZookeeperTap';
import { waitFor } from '../../support/waitFor';

const LIMIT_MS = 90_000;
/** Partitions per topic. Each topic has two streams, so there are six threads. */
const TOPICS = { a: 4, 'b.x': 4, 'c-y': 5 } as const;
const NAMES = Object.keys(TOPICS) as (keyof typeof TOPICS)[];
const STREAMS = { a: 2, 'b.x': 2, 'c-y': 2 };
const PARTITIONS = NAMES.flatMap((topic) =>
  Array.from({ length: TOPICS[topic] }, (_, partition) => ({ topic, partition })),
);
/** Automatic commits are too rare to happen here: only rebalances and shutdowns commit. */
const PROPERTIES = {
  'consumer.id': 'me',
  'auto.offset.reset': 'smallest',
  'auto.commit.interval.ms': '600000',
  'zookeeper.session.timeout.ms': '6000',
  'rebalance.backoff.ms': '500',
} as const;

/** Operations on the group's nodes whose order matters. */
type Kind = 'register' | 'read' | 'claim' | 'commit' | 'release' | 'close';

function kindOf({ op, path, error, ephemeral }: ZookeeperRecord): Kind | null {
  if (op === 'closeSession') return 'close';
  const [, , folder, ...rest] = path?.split('/').slice(1) ?? [];
  if (folder === 'offsets' && rest.length === 2 && op === 'getData') return 'read';
  if (error !== 0) return null;
  if (folder === 'offsets' && rest.length === 2 && (op === 'create' || op === 'setData')) return 'commit';
  if (op === 'create' && ephemeral) return folder === 'ids' || folder === 'patient' ? 'register' : 'claim';
  return op === 'delete' && folder === 'owners' ? 'release' : null;
}

const serverOf = ({ zookeeperServers: [server] }: RealCluster): { host: string; port: number } =>
  server ?? { host: '', port: 0 };

function lastOf({ records }: ZookeeperTap, kind: Kind, end: string): ZookeeperRecord {
  const last = records.findLast((record) => kindOf(record) === kind && record.path?.endsWith(end) === true);
  if (last === undefined) throw new Error(`No ${kind} found for ${end}`);
  return last;
}

/** A member that connects through a recording tap. At first it is alone in its group. */
interface Traced {
  readonly kind: 'jvm' | 'ours';
  readonly group: string;
  readonly tap: ZookeeperTap;
  readonly member: JvmMember | LocalMember;
}

describe.each(['0.8.2.2', '0.10.2.2', '1.1.1'] as const)(
  'compared with the connector of Kafka %s, ours',
  (release) => {
    let cluster: RealCluster;
    let zookeeper: ZookeeperAdmin;
    let producer: Producer;
    let both: readonly Traced[] = [];
    async function traced(kind: Traced['kind']): Promise<Traced> {
      const group = `g-${kind}`;
      const tap = await ZookeeperTap.start(cluster);
      const options = { zookeeperConnect: tap.connectString, group, topics: STREAMS };
      const member =
        kind === 'jvm'
          ? await JvmMember.start({ ...options, release, properties: PROPERTIES })
          : await LocalMember.start({ ...options, properties: PROPERTIES });
      return { kind, group, tap, member };
    }

    beforeAll(async () => {
      cluster = await startCluster({ on: 'real', kafka: '1.1.1', zookeeperProperties: MORE_WORDS });
      zookeeper = await cluster.zookeeper();
      producer = new Producer({ brokers: cluster.brokers });
      await Promise.all(NAMES.map((topic) => cluster.createTopic(topic, { partitions: TOPICS[topic] })));
      both = await Promise.all([traced('jvm'), traced('ours')]);
    });

    afterAll(async () => {
      for (const { member, tap } of both) {
        await member[Symbol.asyncDispose]();
        await tap[Symbol.asyncDispose]();
      }
      producer.close();
      await zookeeper.close();
      await cluster.stop();
    });

    const each = <T>(of: (traced: Traced) => T | Promise<T>): Promise<T[]> => Promise.all(both.map(of));

    /** The phases since that moment; consecutive operations of the same kind count as one. */
    function phases({ tap }: Traced, since = 0): Kind[] {
      const kinds = tap.records.filter(({ sentAt }) => sentAt > since).map(kindOf);
      return kinds.filter((kind) => kind !== null).filter((kind, n, all) => kind !== all[n - 1]);
    }

    /** Resolves when the first phases since that moment are the wanted ones. */
    async function untilPhases(one: Traced, since: number, wanted: readonly string[]): Promise<void> {
      await waitFor(() => isDeepStrictEqual(phases(one, since).slice(0, wanted.length), wanted), {
        timeoutMs: LIMIT_MS,
        description: `${wanted.join(', ')} by ${one.kind}`,
        details: () => phases(one, since).join(', '),
      });
    }

    async function untilOwned({ group }: Traced, consumerIds: readonly string[]): Promise<void> {
      const threads = consumerIds.flatMap((id) => [`${group}_${id}-0`, `${group}_${id}-1`]);
      const wanted = new Map(NAMES.flatMap((topic) => [...rangeOf(topic, TOPICS[topic], threads)]));
      await waitFor(async () => asText(await ownersOf(zookeeper, group, NAMES)) === asText(wanted), {
        timeoutMs: LIMIT_MS,
        description: `owners ${asText(wanted)}`,
      });
    }

    /** Sends one message to each partition, and resolves when both groups have received them all. */
    async function produceAndRead(others: readonly LocalMember[] = []): Promise<void> {
      const members = [...both.map(({ member }) => member), ...others];
      const count = (): number => members.reduce((sum, { messages }) => sum + messages.length, 0);
      const before = count();
      for (const { topic, partition } of PARTITIONS) await producer.send(topic, partition, [{ value: 'v' }]);
      await waitFor(() => count() === before + 2 * PARTITIONS.length, {
        timeoutMs: LIMIT_MS,
        description: 'a message from each partition in both groups',
      });
    }

    it('writes the same nodes for three topics and six threads, but claims before it reads offsets, and commits first positions at once', async () => {
      await each((one) => untilOwned(one, ['me']));
      // The JVM reads offsets before it claims, so it misses an offset that the old owner commits in between.
      const wanted = { jvm: ['register', 'read', 'claim'], ours: ['register', 'claim', 'read', 'commit'] };
      for (const one of both) {
        await waitFor(() => isDeepStrictEqual(phases(one), wanted[one.kind]), {
          timeoutMs: LIMIT_MS,
          description: `${wanted[one.kind].join(', ')} by ${one.kind}`,
          details: () => phases(one).join(', '),
        });
      }
      await produceAndRead();
      const [jvm = {}, ours = {}] = await each(async ({ group }) => {
        const tree = await zookeeper.tree(`/consumers/${group}`);
        const texts = [...tree].map(([path, data]) => [path, data.replace(/"\d{13}"/, '"MILLISECONDS"')]);
        return JSON.parse(JSON.stringify(Object.fromEntries(texts)).replaceAll(group, 'GROUP')) as object;
      });
      const shared = Object.entries(ours).filter(
        ([path]) => !/^\/consumers\/GROUP\/(offsets|patient)/.test(path),
      );
      expect(Object.fromEntries(shared)).toEqual(jvm);
      expect(jvm).toMatchObject({
        '/consumers/GROUP/ids/GROUP_me':
          '{"version":1,"subscription":{"a":2,"b.x":2,"c-y":2},"pattern":"static","timestamp":"MILLISECONDS"}',
        '/consumers/GROUP/owners/b.x/3': 'GROUP_me-1',
      });
      for (const { topic, partition } of PARTITIONS) {
        expect(ours).toHaveProperty([`/consumers/GROUP/offsets/${topic}/${partition}`], '0');
      }
    });

    it('watches only the children of ids, the data of its topics, and the move to KRaft', async () => {
      const topics = NAMES.map((topic) => `/brokers/topics/${topic}`);
      const [jvm = [], ours = []] = await each(({ group, tap }) => {
        const watches = tap.records.filter(({ watch }) => watch);
        const asked = watches.map(({ op, path }) => `${op} ${path?.replaceAll(group, 'GROUP') ?? ''}`);
        return [...new Set(asked)].sort();
      });
      const shared = [...topics.map((path) => `getData ${path}`), 'getChildren /consumers/GROUP/ids'];
      expect(ours).toEqual([...shared, 'exists /migration', 'getData /migration'].sort());
      // ZkClient also watches for each node's existence before it reads the children or the data.
      const more = [...topics, '/consumers/GROUP/ids'].map((path) => `exists ${path}`);
      expect(jvm).toEqual([...shared, ...more].sort());
      // The server's view: it does not list watches on children, but it lists the JVM's watch on the existence of ids.
      const told = await each(async ({ group }) => {
        const node = await zookeeper.get(`/consumers/${group}/ids/${group}_me`);
        return dataWatchesOf(serverOf(cluster), node?.ephemeralOwner ?? '');
      });
      const data = topics.map((path) => `/kafka${path}`);
      expect(told).toEqual([
        [...data, '/kafka/consumers/g-jvm/ids'],
        [...data, '/kafka/migration'],
      ]);
    });

    it('also commits, releases and claims in this order when a member joins or leaves, but reads offsets after the claim, and releases before its session ends', async () => {
      const orders = {
        jvm: ['commit', 'release', 'read', 'claim'],
        ours: ['commit', 'release', 'claim', 'read'],
      };
      const joinedAt = nextInOrder();
      const others = await each(async ({ group }) => {
        const tap = await ZookeeperTap.start(cluster);
        const properties = { ...PROPERTIES, 'consumer.id': 'other' };
        const options = { zookeeperConnect: tap.connectString, group, topics: STREAMS, properties };
        return { tap, member: await LocalMember.start(options) };
      });
      try {
        await each((one) => untilOwned(one, ['me', 'other']));
        for (const [n, one] of both.entries()) {
          await untilPhases(one, joinedAt, orders[one.kind]);
          const other = others[n]?.tap;
          if (other === undefined) throw new Error('no other member has joined');
          // The last partition of each topic has moved. In both groups its new owner is one of our members.
          for (const topic of NAMES) {
            const of = (tap: ZookeeperTap, kind: Kind): ZookeeperRecord =>
              lastOf(tap, kind, `/${topic}/${TOPICS[topic] - 1}`);
            const [commit, read] = [of(one.tap, 'commit'), of(other, 'read')];
            const order = {
              'commit response': commit.respondedAt,
              'release request': of(one.tap, 'release').sentAt,
              'claim response': of(other, 'claim').respondedAt,
              'offset read request': read.sentAt,
            };
            expect(namesInOrder(order)).toEqual(Object.keys(order));
            expect([commit.data, read.data]).toEqual(['1', '1']);
          }
        }
        await produceAndRead(others.map(({ member }) => member));
        const leftAt = nextInOrder();
        await Promise.all(others.map(({ member }) => member.stop()));
        await each((one) => untilOwned(one, ['me']));
        await each((one) => untilPhases(one, leftAt, orders[one.kind]));
      } finally {
        for (const { member } of others) await member.stop();
        for (const { tap } of others) await tap[Symbol.asyncDispose]();
      }
      await produceAndRead();
      const endedAt = nextInOrder();
      const [jvm = [], ours = []] = await each(async (one) => {
        await one.member.stop();
        return phases(one, endedAt);
      });
      // The first session that the JVM closes is the one with which JvmMember looks at owner nodes.
      expect(jvm).toEqual(['close', 'commit', 'close']);
      expect(ours).toEqual(['commit', 'release', 'close']);
      const [left = new Map(), right = new Map()] = await each(({ group }) =>
        zookeeper.tree(`/consumers/${group}/offsets`),
      );
      expect([...left.values()].filter((text) => text !== '')).toEqual(PARTITIONS.map(() => '3'));
      expect([...right.values()]).toEqual([...left.values()]);
    });
  },
);
