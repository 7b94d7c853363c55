import { startCluster } from '../../support/cluster/startCluster';
import {
  alike,
  BOTH_MEMBERSHIPS,
  joinAs,
  joinEach,
  outcomesOf,
  stopEach,
  untilValue,
} from '../../support/group/everyKind';
import { TestGroup } from '../../support/group/TestGroup';
import { tapOf } from '../support/groupTap';
import { idleFetchBytes } from '../support/idleFetchBytes';
import { TAPPED } from '../support/tappedCluster';

const QUICK = { 'fetch.wait.max.ms': 20 };

/** Resolves when each of the first members has sent a fetch without partitions. */
async function untilIdle(group: TestGroup): Promise<void> {
  const clients = group.members.map((_, n) => `member${n}`);
  const fetchesOf = (client: string) => tapOf(group).requests('Fetch', client);
  const before = clients.map((client) => fetchesOf(client).length);
  await group.until('incremental fetches', () =>
    clients.every((client, n) =>
      fetchesOf(client)
        .slice(before[n])
        .some(({ topics, sessionId }) => sessionId !== 0 && topics.length === 0),
    ),
  );
}

describe('an idle fetch of 200 partitions', () => {
  it.concurrent.each([
    ['1.1', 'zookeeper'],
    ['3.9', 'zookeeper'],
    ['3.9', 'coordinator'],
    ['4', 'coordinator'],
  ] as const)('costs at most 200 bytes (%s, %s)', async (kafka, kind) => {
    expect(await idleFetchBytes(kafka, kind, 200)).toBeLessThanOrEqual(200);
  });
});

describe('a fetch session', () => {
  it.concurrent.each([
    'FETCH_SESSION_ID_NOT_FOUND',
    'INVALID_FETCH_SESSION_EPOCH',
    'FETCH_SESSION_TOPIC_ID_ERROR',
  ] as const)('is replaced after %s, without a warning', async (errorCode) => {
    await using cluster = await startCluster(TAPPED);
    await using group = await TestGroup.on(cluster, { topics: { t: 3 }, properties: QUICK });
    cluster.produce('t', [{ value: 'before', partition: 1 }]);
    const members = await joinEach(group, BOTH_MEMBERSHIPS, 'g');
    await untilIdle(group);
    const failure = cluster.failNextRequest({ api: 'Fetch', errorCode, times: 4 });
    await group.until('the errors', () => failure.timesLeft === 0);
    await untilIdle(group);
    cluster.produce('t', [{ value: 'after', partition: 2 }]);
    expect(await outcomesOf(members, 'after')).toEqual(alike(members, { values: ['before', 'after'] }));
    expect(members.flatMap(({ logged }) => logged.warnings)).toEqual([]);
  });

  it.concurrent('is closed at shutdown', async () => {
    await using cluster = await startCluster(TAPPED);
    await using group = await TestGroup.on(cluster, { topics: { t: 1 }, properties: QUICK });
    const members = await joinEach(group, BOTH_MEMBERSHIPS, 'g');
    await untilIdle(group);
    await stopEach(members);
    const fetches = cluster.taps.of(1).requests('Fetch');
    const idsOf = (some: typeof fetches) => new Set(some.flatMap(({ sessionId }) => sessionId || []));
    expect(idsOf(fetches).size).toBe(2);
    expect(idsOf(fetches.filter(({ sessionEpoch }) => sessionEpoch === -1))).toEqual(idsOf(fetches));
  });

  it.concurrent('is replaced when a response is lost', async () => {
    await using cluster = await startCluster(TAPPED);
    await using group = await TestGroup.on(cluster, { topics: { t: 3 }, properties: QUICK });
    const members = [await joinAs(group, 'zookeeper', 'g')];
    await untilIdle(group);
    const tap = cluster.taps.of(1);
    let isLost = false;
    tap.tamper = (response) => {
      if (isLost || !response.includes('lost')) return response;
      isLost = true;
      return { last: Buffer.alloc(0) };
    };
    cluster.produce('t', ['lost']);
    expect(await outcomesOf(members, 'lost')).toEqual(alike(members, { values: ['lost'] }));
    expect(isLost).toBe(true);
    await untilIdle(group);
  });

  it.concurrent('follows pause, resume and seek', async () => {
    await using cluster = await startCluster(TAPPED);
    await using group = await TestGroup.on(cluster, { topics: { t: 2 }, properties: QUICK });
    const first = { topic: 't', partition: 0 };
    cluster.produce('t', [{ value: 'a', partition: 0 }]);
    const members = await joinEach(group, BOTH_MEMBERSHIPS, 'g');
    await untilValue(members, 'a');
    for (const member of members) member.connector.pause([first]);
    await untilIdle(group);
    cluster.produce('t', [
      { value: 'c', partition: 0 },
      { value: 'b', partition: 1 },
    ]);
    await untilValue(members, 'b');
    await untilIdle(group);
    for (const member of members) member.connector.resume([first]);
    await untilValue(members, 'c');
    await untilIdle(group);
    await Promise.all(members.map(({ connector }) => connector.seek({ ...first, nextOffset: 0 })));
    cluster.produce('t', [{ value: 'd', partition: 0 }]);
    expect(await outcomesOf(members, 'd')).toEqual(
      alike(members, { values: ['a', 'b', 'c', 'a', 'c', 'd'] }),
    );
  });

  it.concurrent('is not needed if the broker has no room for it', async () => {
    const brokerProperties = { 'max.incremental.fetch.session.cache.slots': '0' };
    await using cluster = await startCluster({ ...TAPPED, brokerProperties });
    await using group = await TestGroup.on(cluster, { topics: { t: 2 }, properties: QUICK });
    const members = await joinEach(group, BOTH_MEMBERSHIPS, 'g');
    await group.until('some fetches', () => cluster.taps.of(1).fetchCount > 10);
    cluster.produce('t', [{ value: 'a', partition: 1 }]);
    expect(await outcomesOf(members, 'a')).toEqual(alike(members, { values: ['a'] }));
    expect(
      cluster.taps
        .of(1)
        .requests('Fetch')
        .filter(({ sessionId }) => sessionId !== 0),
    ).toEqual([]);
  });
});
