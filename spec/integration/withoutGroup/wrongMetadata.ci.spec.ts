import type { EmbeddedCluster } from '../../../lib/testing';
import { startCluster } from '../../support/cluster/startCluster';
import { waitFor } from '../../support/waitFor';
import { containing } from '../../support/zkconsumer';
import { Reader } from '../support/Reader';
import { TAPPED } from '../support/tappedCluster';

const ALWAYS = 1_000_000;

function start(): Promise<EmbeddedCluster> {
  return startCluster({ kafka: '3.9', topics: { t: 1 } });
}

function readerOf({ bootstrapServers }: Pick<EmbeddedCluster, 'bootstrapServers'>): Reader {
  return new Reader('bootstrap.servers', { 'bootstrap.servers': bootstrapServers });
}

describe('without a group', () => {
  it.concurrent('continues at its position in a topic that only seemed deleted', async () => {
    await using cluster = await startCluster(TAPPED);
    cluster.createTopic('t');
    await using reader = readerOf({ bootstrapServers: cluster.taps.of(1).proxy.address });
    cluster.produce('t', ['a']);
    reader.follow(await reader.streams('t'));
    await reader.received(1);
    let isHidden = true;
    cluster.taps
      .of(1)
      .rewrite('Metadata', (response) =>
        isHidden ? { ...response, topics: response.topics.filter(({ name }) => name !== 't') } : undefined,
      );
    await waitFor(() => reader.owned.length === 0, { description: 'the release' });
    isHidden = false;
    cluster.produce('t', ['b']);
    expect(await reader.received(2)).toBe('ab');
  });

  it.concurrent('rejects for a forbidden topic, but keeps one that it already reads', async () => {
    await using cluster = await start();
    await using reader = readerOf(cluster);
    const forbid = (): unknown =>
      cluster.failNextRequest({
        api: 'Metadata',
        topic: 't',
        errorCode: 'TOPIC_AUTHORIZATION_FAILED',
        times: ALWAYS,
      });
    forbid();
    await expect(reader.streams('t')).rejects.toMatchObject({
      code: 'BROKER_ERROR',
      message: containing('needs Describe and Read permission'),
    });
    cluster.clearFailures();
    await reader.streams('t');
    forbid();
    await waitFor(() => reader.warnings.some((text) => text.includes('ignored until')), {
      description: 'a warning',
    });
    expect([reader.owned, reader.connector.state]).toEqual([['t/0'], 'running']);
  });

  it.concurrent('starts again in a cluster that has replaced its own', async () => {
    await using blue = await start();
    await using green = await start();
    await using reader = readerOf(blue);
    blue.produce('t', ['a', 'b']);
    green.produce('t', ['c', 'd', 'e']);
    reader.follow(await reader.streams('t'));
    await reader.received(2);
    await Promise.all([blue.stopBroker(1), green.stopBroker(1)]);
    await green.startBroker(1, { port: Number(blue.brokers[0]?.port) });
    expect(await reader.received(5)).toBe('abcde');
    expect(reader.warnings).toContainEqual(containing('forgets its positions, and starts again there'));
  });
});
