import { startCluster } from '../../support/cluster/startCluster';
import { LocalMember } from '../../support/members/LocalMember';
import { waitFor } from '../../support/waitFor';

/** Longer than any wait of this file, so messages arrive after a seek only if the fetch is cancelled. */
const IDLE_FETCH_MS = 120_000;
const FIRST = { topic: 't', partition: 0 };

/** A member that has read "a0" and "a1" from partition 0, and "b0" from partition 1, and now waits in an idle fetch. */
async function idleReader(kafka: '0.10.2' | '3.9' = '3.9', reset: 'smallest' | 'largest' = 'smallest') {
  const cluster = await startCluster({ kafka, topics: { t: 2 }, taps: true });
  const tap = cluster.taps.of(1);
  const produce = (partition: number, ...values: string[]) =>
    cluster.produce(
      't',
      values.map((value) => ({ value, partition })),
    );
  produce(0, 'a0', 'a1');
  produce(1, 'b0');
  const member = await LocalMember.start({
    zookeeperConnect: cluster.zookeeperConnect,
    group: 'g',
    topics: { t: 1 },
    properties: {
      'client.id': 'member',
      'auto.offset.reset': reset,
      'zookeeper.session.timeout.ms': 30_000,
      'fetch.wait.max.ms': IDLE_FETCH_MS,
      'socket.timeout.ms': 2 * IDLE_FETCH_MS,
    },
  });
  const fetches = () => tap.requests('Fetch');
  const reader = {
    tap,
    member,
    produce,
    fetches,
    values: (partition: number) =>
      member.messages.filter((one) => one.partition === partition).map(({ value }) => value),
    /** Waits for this many messages in all, and for the fetch that asks for the offset after them. */
    async untilIdle(count: number, partition = 0, end = 2) {
      await waitFor(() => member.messages.length >= count, { description: `${count} messages` });
      const isIdle = () => {
        const last = fetches().at(-1);
        const positions = fetches().flatMap(({ topics }) => topics.flatMap(({ partitions }) => partitions));
        const offset = positions.findLast((one) => one.partition === partition)?.fetchOffset;
        return last?.maxWaitMs === IDLE_FETCH_MS && Number(offset) === end;
      };
      await waitFor(isIdle, { description: 'an idle fetch' });
    },
    /** The epoch 0 opens a fetch session. It also closes the one that the request names, and so does the epoch -1. */
    sessions: () => ({
      opened: fetches().filter(({ sessionEpoch }) => sessionEpoch === 0).length,
      closed: new Set(
        fetches().flatMap(({ sessionId, sessionEpoch }) => (sessionEpoch <= 0 && sessionId) || []),
      ).size,
    }),
    complaints: () => [
      ...member.logged.warnings,
      ...member.logged.errors,
      ...member.errors,
      ...member.eventsOf('fetch:failed'),
    ],
    async [Symbol.asyncDispose]() {
      await member.stop();
      await cluster.stop();
    },
  };
  await reader.untilIdle(reset === 'smallest' ? 3 : 0);
  return reader;
}

describe('a seek during an idle fetch', () => {
  it.each(['0.10.2', '3.9'] as const)('cancels the fetch without a complaint (Kafka %s)', async (kafka) => {
    await using reader = await idleReader(kafka);
    const { connector } = reader.member;

    await connector.seek({ ...FIRST, nextOffset: 0 });
    await reader.untilIdle(5);

    expect([reader.values(0), reader.values(1)]).toEqual([['a0', 'a1', 'a0', 'a1'], ['b0']]);
    expect([reader.complaints(), connector.health().problems]).toEqual([[], []]);
  });

  it('does not wait for the first fetch of a member that has found no messages', async () => {
    await using reader = await idleReader('3.9', 'largest');

    await reader.member.connector.seek({ ...FIRST, nextOffset: 'earliest' });
    await reader.untilIdle(2);

    expect(reader.values(0)).toEqual(['a0', 'a1']);
  });

  it('leaves no fetch session behind', async () => {
    await using reader = await idleReader();
    for (const count of [4, 5, 6]) {
      await reader.member.connector.seek({ ...FIRST, nextOffset: 1 });
      await reader.untilIdle(count);
    }

    await reader.member.stop();

    expect(reader.sessions()).toEqual({ opened: 4, closed: 4 });
  });

  it('neither loses nor repeats what the broker has sent for another partition', async () => {
    await using reader = await idleReader();
    const held = reader.tap.hold('Fetch');
    reader.produce(1, 'b1');
    await reader.untilIdle(4, 1, 2);
    reader.produce(1, 'b2');
    await held.arrived;

    await reader.member.connector.seek({ ...FIRST, nextOffset: 1 });
    await reader.untilIdle(6, 1, 3);
    held.release();
    reader.produce(1, 'b3');
    await reader.untilIdle(7, 1, 4);

    expect([reader.values(0), reader.values(1)]).toEqual([
      ['a0', 'a1', 'a1'],
      ['b0', 'b1', 'b2', 'b3'],
    ]);
    expect(reader.complaints()).toEqual([]);
  });

  it('lets the member shut down before the fetch is cancelled', async () => {
    await using reader = await idleReader();

    await reader.member.connector.seek({ ...FIRST, nextOffset: 0 });
    await reader.member.stop();

    expect([reader.sessions(), reader.complaints()]).toEqual([{ opened: 1, closed: 1 }, []]);
  });

  it('lets the member shut down while it connects again', async () => {
    await using reader = await idleReader();
    const { connector } = reader.member;
    const connecting = reader.tap.hold('ApiVersions');
    let isConnecting = false;
    void connecting.arrived.then(() => (isConnecting = true));

    await connector.seek({ ...FIRST, nextOffset: 0 });
    await waitFor(() => isConnecting, { description: 'a new connection' });
    expect(connector.health().problems).toEqual([]);
    await reader.member.stop();

    expect([reader.sessions(), reader.complaints()]).toEqual([{ opened: 1, closed: 1 }, []]);
    await waitFor(() => reader.tap.openOf('member') === 0, { description: 'no open connection' });
  });
});
