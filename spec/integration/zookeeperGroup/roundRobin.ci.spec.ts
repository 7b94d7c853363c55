import { readFileSync } from 'node:fs';
import path from 'node:path';

import type { ConnectorConfig } from '../../../lib';
import { cluster, useCluster, zookeeper } from '../../support/cluster/useCluster';
import { LocalMember } from '../../support/members/LocalMember';
import { asText, ownersOf } from '../../support/ownership';
import { waitFor } from '../../support/waitFor';

const LIMIT_MS = 90_000;
const VECTORS = JSON.parse(
  readFileSync(path.join(__dirname, '../../fixtures/assignor-vectors.json'), 'utf8'),
) as {
  readonly topics: Record<string, number>;
  readonly groups: Record<string, Record<string, string>>;
  readonly expected: Record<string, Record<string, Record<string, Record<string, Record<string, string>>>>>;
};

interface Registered {
  readonly subscription: Record<string, number>;
  readonly pattern: string;
}

useCluster({ kafka: '0.8.2.2', brokers: 1 });

beforeAll(async () => {
  for (const [topic, partitions] of Object.entries(VECTORS.topics)) {
    await cluster.createTopic(topic, { partitions });
  }
});

interface Warned {
  readonly warnings: string[];
}

async function start(
  group: string,
  name: string,
  { subscription, pattern }: Registered,
  properties: Partial<ConnectorConfig>,
): Promise<LocalMember & Warned> {
  const warnings: string[] = [];
  const ignored = (): void => undefined;
  const logger = {
    debug: ignored,
    info: ignored,
    warn: (text: string) => void warnings.push(text),
    error: ignored,
  };
  const [[regex, streams] = ['', 1]] = Object.entries(subscription);
  const wanted =
    pattern === 'static'
      ? { topics: subscription }
      : { filter: pattern === 'white_list' ? { whitelist: regex, streams } : { blacklist: regex, streams } };
  const member = await LocalMember.start({
    zookeeperConnect: cluster.zookeeperConnect,
    group,
    logger,
    ...wanted,
    properties: {
      'consumer.id': name,
      'partition.assignment.strategy': 'roundrobin',
      'rebalance.backoff.ms': 100,
      ...properties,
    },
  });
  return Object.assign(member, { warnings });
}

async function owners(group: string): Promise<string> {
  return asText(await ownersOf(zookeeper, group, await zookeeper.children(`/consumers/${group}/owners`)));
}

/** Owners by "topic/partition", as assigned by the JVM classes of that release. */
function assignedByJvm(group: string, release: string): Map<string, string> {
  const topics = Object.entries(VECTORS.expected[group]?.['roundrobin']?.[release] ?? {});
  return new Map(
    topics.flatMap(([topic, owners]) =>
      Object.entries(owners).map(([partition, thread]) => [`${topic}/${partition}`, thread] as const),
    ),
  );
}

describe.each([
  { order: '0.8', release: '0.10' },
  { order: '1.0', release: '1.1' },
] as const)('roundrobin with the text order of $order', ({ order, release }) => {
  const groups = Object.keys(VECTORS.groups).filter((group) => assignedByJvm(group, release).size > 0);

  it.each(groups)('assigns the partitions of group %s as the JVM classes do', async (group) => {
    const members: LocalMember[] = [];
    try {
      for (const [name, registration] of Object.entries(VECTORS.groups[group] ?? {})) {
        const properties = { 'roundrobin.text.order': order };
        members.push(await start(group, name, JSON.parse(registration) as Registered, properties));
      }
      const wanted = asText(assignedByJvm(group, release));
      await waitFor(async () => (await owners(group)) === wanted, {
        timeoutMs: LIMIT_MS,
        description: `owners ${wanted}`,
      });
      await expect(owners(group)).resolves.toBe(wanted);
    } finally {
      await Promise.all(members.map((member) => member.stop()));
    }
  });
});

it('roundrobin also counts topics that only other members want: their new partitions change the assignment of all', async () => {
  const group = 'unequal';
  await cluster.createTopic('rr-a', { partitions: 2 });
  await cluster.createTopic('rr-b', { partitions: 2 });
  const pattern = 'static';
  await using a = await start(group, 'a', { subscription: { 'rr-a': 1, 'rr-b': 1 }, pattern }, {});
  await using b = await start(group, 'b', { subscription: { 'rr-b': 1 }, pattern }, {});
  await using c = await start(group, 'c', { subscription: { 'rr-a': 1 }, pattern }, {});
  const shares = (): string => [a, b, c].map(({ owned }) => owned.join(' ')).join(', ');
  const untilShares = (wanted: string): Promise<unknown> =>
    waitFor(() => shares() === wanted, { timeoutMs: LIMIT_MS, description: wanted, details: shares });
  await untilShares('rr-a/0 rr-b/0, rr-b/1, rr-a/1');
  await cluster.addPartitions('rr-a', 3);
  await untilShares('rr-a/0 rr-a/2 rr-b/1, rr-b/0, rr-a/1');
  // JVM members up to 0.10.1 reject such a group.
  for (const { warnings } of [a, b]) {
    expect(warnings.filter((text) => text.includes('before 0.10.2'))).toHaveLength(1);
  }
});
