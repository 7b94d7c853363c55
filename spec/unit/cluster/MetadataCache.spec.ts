import { MAX_DELETED_TOPICS } from '../../../lib/cluster/MetadataCache';
import type { TopicMetadata } from '../../../lib/kafka/protocol/metadata';
import { FakeNetwork } from './support/FakeNetwork';
import { pass, settled, signal, T0, topicOf, viewOf, withFakeTimers } from './support/parts';

withFakeTimers();

/** After its first refresh. */
async function cacheOf(brokers: number, ...topics: TopicMetadata[]) {
  const network = new FakeNetwork(brokers, topics);
  const view = viewOf(network);
  const { metadata } = view.cluster;
  /** Resolves with the number of requests. */
  const refresh = async (thorough = false): Promise<number> => {
    network.asked.length = 0;
    await settled(metadata.refresh('all', { signal, thorough }));
    return network.asked.length;
  };
  return { ...view, network, metadata, refresh, atFirst: await refresh() };
}

describe('the metadata cache', () => {
  it('normally asks one broker, two in the first or a thorough refresh, and three after a contradiction', async () => {
    const { network, refresh, atFirst } = await cacheOf(4, topicOf('A', [5]));
    expect([atFirst, await refresh(), await refresh(true)]).toEqual([2, 1, 2]);
    network.setAll({ topics: [topicOf('A', [4])] });
    expect(await refresh()).toBe(3);
  });

  it('finds the new leader in a thorough refresh, although a deposed one still responds', async () => {
    const { network, metadata, refresh } = await cacheOf(2, topicOf('A', [5], 1));
    Object.assign(network.node(2), { brokers: [2], topics: [topicOf('A', [6], 2)] });
    await refresh(true);
    expect(metadata.leaderOf(T0)).toMatchObject({ broker: { host: 'b2' }, epoch: 6 });
    expect(network.open).toEqual(['b2']);
  });

  it('keeps a topic that is briefly missing, and detects the recreation of a deleted one however late', async () => {
    const { network, metadata, refresh } = await cacheOf(1, topicOf('A', [0, 0]));
    const { identity } = metadata.topic('t');
    network.setAll({ topics: [] });
    await refresh();
    expect([metadata.topics, metadata.partitionsOf('t').length, metadata.leaderOf(T0)]).toEqual([
      ['t'],
      2,
      null,
    ]);
    await pass(3_000);
    await refresh();
    expect([metadata.topics, metadata.hasTopic('t'), identity.isGone]).toEqual([[], false, false]);
    await pass(30 * 24 * 3_600_000);
    await refresh();
    expect(identity.isGone).toBe(false);
    network.setAll({ topics: [topicOf('B', [0])] });
    await refresh();
    expect(identity.isGone).toBe(true);
    expect(metadata.topic('t').identity).toMatchObject({ isRecreated: true, isRecreationAssumed: false });
  });

  it('remembers a limited number of deleted topics, and beyond that assumes that new topics are recreated', async () => {
    const named = (name: string, id: string) => ({ ...topicOf(id, [0]), name });
    const { network, metadata, refresh } = await cacheOf(1, topicOf('A', [0]));
    const lasting = named('lasting', 'L');
    const shortLived = Array.from({ length: MAX_DELETED_TOPICS }, (_, n) => named(`short-${n}`, `S${n}`));
    const { identity } = metadata.topic('t');
    for (const topics of [[lasting, ...shortLived], [lasting], [lasting]]) {
      expect(identity.isGone).toBe(false);
      network.setAll({ topics });
      await refresh();
      await pass(3_600_000);
    }
    expect(identity.isGone).toBe(true);
    network.setAll({ topics: [lasting, topicOf('B', [0])] });
    await refresh();
    expect(metadata.topic('t').identity).toMatchObject({ isRecreated: true, isRecreationAssumed: true });
    expect(metadata.topic('lasting').identity.isRecreated).toBe(false);
  });

  it('tells why a partition has no leader', async () => {
    const { network, metadata, refresh } = await cacheOf(1, topicOf('A', [0], -1));
    expect(metadata.leaderOf(T0)).toMatchObject({
      retriable: true,
      message: expect.stringContaining('has no leader: start the brokers with its replicas (1, 2)') as string,
    });
    network.setAll({ topics: [{ ...topicOf(null, []), errorCode: 29 }] });
    await refresh();
    expect(metadata.leaderOf(T0)).toMatchObject({ code: 'BROKER_ERROR', context: { brokerCode: 29 } });
  });

  it('reports a topic that was created again only if this client reads it', async () => {
    const { network, cluster, events, refresh } = await cacheOf(1, topicOf('A', [0]));
    network.setAll({ topics: [topicOf('B', [0])] });
    await refresh();
    await cluster.findLeaders([T0], { signal });
    expect(events).toEqual([]);
    network.setAll({ topics: [topicOf('C', [0])] });
    await refresh();
    expect(events).toEqual(['topic:recreated t']);
  });

  it('discards the response to a request that was sent before the cache was cleared', async () => {
    const { network, metadata, refresh } = await cacheOf(1, topicOf('A', [5]));
    network.setAll({ respondMs: 100 });
    setTimeout(() => {
      metadata.clear();
      network.setAll({ topics: [topicOf('A', [0])] });
    }, 50);
    await refresh();
    expect(metadata.leaderOf(T0)).toMatchObject({ epoch: 0 });
  });
});
