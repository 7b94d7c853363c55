import { connect, type Socket } from 'node:net';

import { ZookeeperConsumerConnector, type ConnectorConfig } from '../../../lib';
import { startCluster } from '../../support/cluster/startCluster';
import { waitFor } from '../../support/waitFor';
import { committedTo } from '../support/storedOffsets';

const TOPIC = [{ topic: 't' }];

/** A reader without a group, which sends nothing while it is paused. */
async function readerWith(settings: Pick<ConnectorConfig, 'connections.max.idle.ms' | 'fetch.wait.max.ms'>) {
  const cluster = await startCluster({ topics: { t: 1 } });
  const sockets: Socket[] = [];
  const connector = new ZookeeperConsumerConnector(
    {
      'bootstrap.servers': cluster.bootstrapServers,
      'group.membership': 'none',
      'group.id': 'g',
      'auto.offset.reset': 'earliest',
      'auto.commit.enable': false,
      ...settings,
    },
    {
      logger: null,
      socketFactory: ({ host, port }) => {
        const socket = connect({ host, port });
        sockets.push(socket);
        return socket;
      },
    },
  );
  const [stream] = (await connector.createMessageStreams({ t: 1 })).get('t') ?? [];
  let received = 0;
  const reading = stream?.forEach(() => void (received += 1));
  return {
    connector,
    sockets,
    async readAndCommit(): Promise<void> {
      const wanted = received + 1;
      cluster.produce('t', ['m']);
      await waitFor(() => received === wanted, { description: 'the message' });
      await connector.commitOffsets();
      expect(committedTo(cluster, 'g')?.offset).toBe(wanted);
    },
    async [Symbol.asyncDispose](): Promise<void> {
      await connector.shutdown();
      await reading;
      await cluster.stop();
    },
  };
}

describe('connections.max.idle.ms', () => {
  it.concurrent('closes idle connections of all kinds, and they are opened again when needed', async () => {
    await using reader = await readerWith({ 'connections.max.idle.ms': 1_000 });
    await reader.readAndCommit();
    reader.connector.pause(TOPIC);
    // For look-ups, fetches and commits.
    const used = [...reader.sockets];
    expect(used.length).toBeGreaterThanOrEqual(3);
    await waitFor(() => used.every(({ destroyed }) => destroyed), { description: 'their end' });
    reader.connector.resume(TOPIC);
    await reader.readAndCommit();
  });

  it.concurrent('does not close a connection while its request waits', async () => {
    await using reader = await readerWith({ 'connections.max.idle.ms': 1_000, 'fetch.wait.max.ms': 20_000 });
    const failures: unknown[] = [];
    reader.connector.on('fetch:failed', (failure) => failures.push(failure));
    await reader.readAndCommit();
    const open = (): Socket[] => reader.sockets.filter(({ destroyed }) => !destroyed);
    await waitFor(() => open().length === 1, { description: 'only the fetch connection' });
    const fetching = open();
    await reader.readAndCommit();
    expect([fetching.map(({ destroyed }) => destroyed), failures]).toEqual([[false], []]);
  });
});
