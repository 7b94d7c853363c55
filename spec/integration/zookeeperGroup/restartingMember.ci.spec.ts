import { setTimeout as delay } from 'node:timers/promises';

import type { EmbeddedCluster } from '../../../lib/testing';
import { startCluster } from '../../support/cluster/startCluster';
import { LocalMember } from '../../support/members/LocalMember';
import type { MemberSubscription } from '../../support/members/subscription';
import { roundRobinOf } from '../../support/ownership';
import { waitFor } from '../../support/waitFor';

type Strategy = 'range' | 'roundrobin';

/** With roundrobin, the partition of t1 has its turn before those of t2. */
const TOPICS = { t1: 1, t2: 2 };
const OURS = { topics: { t2: 1 } };
const THEIRS = { topics: { t1: 1 } };

let cluster: EmbeddedCluster;
let ending: AbortController;
let restarts = Promise.resolve();

beforeEach(async () => {
  cluster = await startCluster({ topics: TOPICS });
  ending = new AbortController();
});

afterEach(async () => {
  ending.abort();
  await restarts.finally(() => cluster.stop());
});

function memberOf(
  id: string,
  subscription: MemberSubscription,
  strategy: Strategy = 'range',
  backoffMs = 2000,
): LocalMember {
  return new LocalMember({
    zookeeperConnect: cluster.zookeeperConnect,
    group: 'g',
    ...subscription,
    properties: {
      'consumer.id': id,
      'client.id': id,
      'partition.assignment.strategy': strategy,
      'rebalance.backoff.ms': backoffMs,
      // A session that expires on a busy machine leaves a partition without an owner, and the others then rebalance.
      'zookeeper.session.timeout.ms': 60_000,
    },
  });
}

/** Starts and stops one member after the other, about every 100 ms, until the test ends. */
function restartInLoop(next: () => LocalMember): void {
  const { signal } = ending;
  restarts = (async () => {
    while (!signal.aborted) {
      const member = next();
      await Promise.all([member.start(), delay(50)]);
      await Promise.all([member.stop(), delay(50)]);
    }
  })();
}

async function untilReading(member: LocalMember, owned: readonly string[]): Promise<void> {
  await waitFor(() => member.connector.state === 'running' && member.owned.join() === owned.join(), {
    description: `${member.consumerId} reads ${owned.join()}`,
    details: () => member.log,
  });
}

async function untilNoticed(member: LocalMember, changes: number): Promise<void> {
  const count = (): number => member.eventsOf('rebalance:finished').length;
  const wanted = count() + changes;
  await waitFor(() => count() >= wanted, { description: `${changes} changes of the group` });
}

function produceToBoth(value: string): void {
  cluster.produce(
    't2',
    [0, 1].map((partition) => ({ partition, value })),
  );
}

const releasesOf = (member: LocalMember): number => member.eventsOf('partitions:released').length;

describe('a member that joins and leaves every 100 ms', () => {
  const filters = [{ filter: { whitelist: '.*2' } }, { filter: { blacklist: '.*2' } }] as const;

  it.each([
    ['range', 'name', OURS, THEIRS],
    ['range', 'filter', ...filters],
    ['roundrobin', 'name', OURS, THEIRS],
    ['roundrobin', 'filter', ...filters],
  ] as const)(
    'does not interrupt the readers of other topics (%s, by %s)',
    async (strategy, _by, ours, theirs) => {
      await using a = await memberOf('a', ours, strategy).start();
      await using b = await memberOf('b', ours, strategy).start();
      await untilReading(a, ['t2/0']);
      await untilReading(b, ['t2/1']);
      const releases = [a, b].map(releasesOf);

      restartInLoop(() => memberOf('z', theirs, strategy));
      await Promise.all([a, b].map((member) => untilNoticed(member, 6)));
      produceToBoth('meanwhile');
      for (const member of [a, b]) await member.untilReceived(1);
      expect([a, b].map(releasesOf)).toEqual(releases);
      expect(a.eventsOf('rebalance:finished')).toContainEqual(
        expect.objectContaining({ trigger: 'members-changed', changed: false }),
      );
    },
  );

  it('does not interrupt them even if it shifts the turn of roundrobin', async () => {
    // On a busy machine, a restart may take longer than a shift waits by default.
    await using a = await memberOf('a', OURS, 'roundrobin', 60_000).start();
    await using c = await memberOf('c', OURS, 'roundrobin', 60_000).start();
    await untilReading(a, ['t2/0']);
    await untilReading(c, ['t2/1']);
    const releases = [a, c].map(releasesOf);

    restartInLoop(() => memberOf('b', THEIRS, 'roundrobin'));
    await Promise.all([a, c].map((member) => untilNoticed(member, 10)));
    produceToBoth('meanwhile');
    for (const member of [a, c]) await member.untilReceived(1);
    expect([a, c].map(releasesOf)).toEqual(releases);
  });

  it('lets readers of other topics start and read, although their broker needs longer than that to respond', async () => {
    cluster.network.delay(150, { server: 'broker', client: /^[ab]\b/ }, 'answers');
    restartInLoop(() => memberOf('z', THEIRS));
    await using a = memberOf('a', OURS);
    await using b = memberOf('b', OURS);
    const starting = Promise.all([a.start(), b.start()]);
    await untilReading(a, ['t2/0']);
    await untilReading(b, ['t2/1']);
    produceToBoth('meanwhile');
    for (const member of [a, b]) await member.untilReceived(1);
    await starting;
    expect([a.messages, b.messages]).toMatchObject([[{ partition: 0 }], [{ partition: 1 }]]);
  });
});

it('with roundrobin, a reader of another topic that shifts the turn moves partitions, as it does among JVM members', async () => {
  await using a = await memberOf('a', OURS, 'roundrobin').start();
  await using c = await memberOf('c', OURS, 'roundrobin').start();
  await untilReading(a, ['t2/0']);
  await using b = await memberOf('b', THEIRS, 'roundrobin').start();
  await untilReading(a, ['t2/1']);
  await untilReading(c, ['t2/0']);
  const wanted = [
    { topic: 't1', partitions: TOPICS.t1, threads: ['g_b-0'] },
    { topic: 't2', partitions: TOPICS.t2, threads: ['g_a-0', 'g_c-0'] },
  ];
  for (const [at, thread] of roundRobinOf(wanted, '0.8')) {
    expect(cluster.znodes().get(`/consumers/g/owners/${at}`)).toBe(thread);
  }
  await b.stop();
  await untilReading(a, ['t2/0']);
  await untilReading(c, ['t2/1']);
});

it.each(['range', 'roundrobin'] as const)(
  'the rebalance listener is called for a new reader of the same topic even if no partition moves, and not for other readers (%s)',
  async (strategy) => {
    const calls: string[] = [];
    await using a = memberOf('a', { topics: { t2: 2 } }, strategy);
    a.connector.setConsumerRebalanceListener({
      beforeReleasingPartitions: () => void calls.push('release'),
      beforeStartingFetchers: () => void calls.push('start'),
    });
    await a.start();
    const callsFor = async (change: () => Promise<unknown>): Promise<string[]> => {
      calls.length = 0;
      await Promise.all([untilNoticed(a, 1), change()]);
      expect(a.owned).toEqual(['t2/0', 't2/1']);
      return calls;
    };
    await using other = memberOf('z', THEIRS, strategy);
    await using same = memberOf('b', { filter: { whitelist: '.*2' } }, strategy);
    expect(await callsFor(() => other.start())).toEqual([]);
    expect(await callsFor(() => same.start())).toEqual(['release', 'start']);
    expect(await callsFor(() => same.stop())).toEqual(['release', 'start']);
  },
);
