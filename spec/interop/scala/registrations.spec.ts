import type { RealCluster } from '../../support/cluster/RealCluster';
import { startCluster } from '../../support/cluster/startCluster';
import type { ZookeeperAdmin } from '../../support/cluster/ZookeeperAdmin';
import { JvmMember } from '../../support/jvm/JvmMember';
import { LocalMember } from '../../support/members/LocalMember';
import { ownersOf } from '../../support/ownership';
import { waitFor } from '../../support/waitFor';

const LIMIT_MS = 90_000;
const TOPIC = 'dotted.name';
const RELEASES = ['0.8.2.2', '0.10.2.2', '1.1.1'] as const;
const ALL = [...RELEASES, 'ours'] as const;
type Reader = (typeof ALL)[number];

const registration = (fields: object): string =>
  JSON.stringify({ version: 1, subscription: { [TOPIC]: 1 }, pattern: 'static', timestamp: '1', ...fields });

/** Another member's registration, and who can read it. All others fail. */
interface Row {
  readonly what: string;
  readonly text: string | null;
  readonly readers: readonly Reader[];
  /** What our member still owns if it cannot read the registration. Default: what it had. */
  readonly kept?: 'what it had' | 'nothing';
}

const ROWS: readonly Row[] = [
  { what: 'as members write it', text: registration({}), readers: ALL },
  {
    what: 'with additional fields of any type',
    text: registration({ a: null, b: [1, { c: 'd' }], e: true, f: 1, g: 'h' }),
    readers: ALL,
  },
  {
    what: 'with a fraction in an additional field',
    text: registration({ a: 1.5 }),
    readers: ['1.1.1', 'ours'], // the JSON parser of older releases reads every number as an integer
  },
  { what: 'without a version', text: registration({ version: undefined }), readers: ALL },
  { what: 'of version 2', text: registration({ version: 2 }), readers: ALL },
  { what: 'without a timestamp', text: registration({ timestamp: undefined }), readers: ALL },
  {
    what: 'with white space',
    text: ` {\n"version" : 1 , "subscription" : { "${TOPIC}" : 1 } ,\t"pattern" : "static" }\n`,
    readers: ALL,
  },
  {
    what: 'with an escaped dot',
    text: '{"version":1,"subscription":{"dotted\\u002ename":1},"pattern":"static","timestamp":"1"}',
    readers: ALL,
  },
  { what: 'with an unknown pattern', text: registration({ pattern: 'of the future' }), readers: ALL },
  {
    what: 'with a white list that has the topic',
    text: registration({ pattern: 'white_list', subscription: { 'dotted.*': 1 } }),
    readers: ALL,
  },
  {
    what: 'with a number as timestamp',
    text: registration({ timestamp: 1795991641755 }),
    readers: ['1.1.1', 'ours'], // older releases also expect 32 bits
  },
  {
    what: 'with the count 1.0',
    text: `{"version":1,"subscription":{"${TOPIC}":1.0},"pattern":"static","timestamp":"1"}`,
    readers: ['ours'], // the same number in JSON
  },
  { what: 'with the count "1"', text: registration({ subscription: { [TOPIC]: '1' } }), readers: [] },
  { what: 'with the count 0', text: registration({ subscription: { [TOPIC]: 0 } }), readers: [] },
  { what: 'without a pattern', text: registration({ pattern: undefined }), readers: [] },
  {
    what: 'with an invalid regex as white list',
    text: registration({ pattern: 'white_list', subscription: { 'a[': 1 } }),
    readers: [],
    kept: 'nothing', // other members might be able to evaluate it
  },
  { what: 'that is not JSON', text: '{"version":1,"subscr', readers: [] },
  { what: 'with empty data', text: '', readers: [] },
  { what: 'without data', text: null, readers: [] },
];

describe('another member’s registration', () => {
  let cluster: RealCluster;
  let zookeeper: ZookeeperAdmin;
  /** Each is alone in a separate group. */
  const jvms = new Map<Reader, JvmMember>();
  let ours: LocalMember;

  const groupOf = (reader: Reader): string => `group-${reader}`;
  const pathOf = (reader: Reader): string => `/consumers/${groupOf(reader)}/ids/${groupOf(reader)}_zz`;

  beforeAll(async () => {
    cluster = await startCluster({ on: 'real', kafka: '1.1.1' });
    zookeeper = await cluster.zookeeper();
    await cluster.createTopic(TOPIC, { partitions: 4 });
    const optionsOf = (reader: Reader) => ({
      zookeeperConnect: cluster.zookeeperConnect,
      group: groupOf(reader),
      topics: { [TOPIC]: 1 },
      properties: {
        'consumer.id': 'aa',
        'rebalance.max.retries': '1',
        'rebalance.backoff.ms': '100',
      } as const,
    });
    for (const release of RELEASES) {
      jvms.set(release, await JvmMember.start({ ...optionsOf(release), release }));
    }
    ours = await LocalMember.start(optionsOf('ours'));
    await untilAll('all partitions', (reader) => owns(reader, 4));
  });

  afterAll(async () => {
    await ours.stop();
    for (const jvm of jvms.values()) await jvm[Symbol.asyncDispose]();
    await zookeeper.close();
    await cluster.stop();
  });

  async function untilAll(what: string, condition: (reader: Reader) => boolean | Promise<boolean>) {
    await Promise.all(
      ALL.map((reader) =>
        waitFor(() => condition(reader), {
          timeoutMs: LIMIT_MS,
          description: `${what} with ${reader}`,
          details: () => jvms.get(reader)?.log ?? JSON.stringify(ours.events.slice(-6)),
        }),
      ),
    );
  }

  /** Whether the tested member owns the first `count` partitions, and nobody owns the others. */
  async function owns(reader: Reader, count: number): Promise<boolean> {
    const owners = await ownersOf(zookeeper, groupOf(reader), [TOPIC]);
    const mine = [...owners].filter(([, thread]) => thread === `${groupOf(reader)}_aa-0`);
    return owners.size === count && mine.every(([partition], n) => partition === `${TOPIC}/${n}`);
  }

  /** The last failed rebalance. The value changes with each failure. */
  function failureOf(reader: Reader): unknown {
    const jvm = jvms.get(reader);
    if (jvm === undefined) return ours.eventsOf('rebalance:failed').at(-1);
    return jvm.log.split('\n').findLast((line) => line.includes('error during syncedRebalance'));
  }

  it.each(ROWS.map((row) => ({ ...row, kept: row.kept ?? 'what it had' })))(
    '$what is valid for exactly $readers; a JVM member that cannot read it loses its partitions, ours keeps $kept',
    async ({ text, readers, kept }) => {
      const before = new Map(ALL.map((reader) => [reader, failureOf(reader)]));
      /** The log is truncated, so the previous failure may no longer be in it. */
      const hasFailed = (reader: Reader): boolean =>
        failureOf(reader) !== undefined && failureOf(reader) !== before.get(reader);
      for (const reader of ALL) await zookeeper.create(pathOf(reader), text);
      try {
        await untilAll('the outcome', async (reader) => {
          if (readers.includes(reader)) return owns(reader, 2);
          return hasFailed(reader) && owns(reader, reader === 'ours' && kept === 'what it had' ? 4 : 0);
        });
        // Members that can read it had no failure, and our error names the path of the unreadable registration.
        const failed = ALL.filter(hasFailed);
        expect(failed).toEqual(ALL.filter((reader) => !readers.includes(reader)));
        const named = ours.eventsOf('rebalance:failed').map(({ error }) => [error.code, error.context.path]);
        expect(named).toEqual(named.map(() => ['REGISTRATION_INVALID', pathOf('ours')]));
      } finally {
        for (const reader of ALL) await zookeeper.remove(pathOf(reader));
      }
      await untilAll('all partitions', (reader) => owns(reader, 4));
    },
  );
});
