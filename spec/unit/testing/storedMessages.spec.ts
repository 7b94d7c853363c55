import { EmbeddedCluster } from '../../../lib/testing';

describe('the messages of an embedded topic', () => {
  it.each([
    ['0.8', 'none', null],
    ['0.9', 'gzip', null],
    ['0.10.2', 'snappy', 7],
    ['1.1', 'lz4', 7],
    ['4', 'zstd', 7],
  ] as const)('are ordered by partition and offset (%s, %s)', async (kafka, compression, timestampMs) => {
    await using cluster = await EmbeddedCluster.start({ kafka, topics: { t: 3 } });
    expect(cluster.messages('t')).toEqual([]);
    const messages = [
      { partition: 2, key: 'k', value: null, timestampMs: 7 },
      { partition: 0, value: 'a', timestampMs: 7 },
      { partition: 0, value: '', timestampMs: 7 },
    ];
    cluster.produce('t', messages, { compression });
    cluster.produce('t', [{ partition: 0, value: 'b', timestampMs: 7 }], { compression });

    const common = { key: null, timestampMs, headers: [] };
    expect(cluster.messages('t')).toEqual([
      { ...common, partition: 0, offset: 0, value: Buffer.from('a') },
      { ...common, partition: 0, offset: 1, value: Buffer.alloc(0) },
      { ...common, partition: 0, offset: 2, value: Buffer.from('b') },
      { ...common, partition: 2, offset: 0, key: Buffer.from('k'), value: null },
    ]);
  });

  it('have all their headers, and are copies', async () => {
    await using cluster = await EmbeddedCluster.start({ topics: { t: 1 } });
    const headers = [
      { key: 'h', value: Buffer.of(0xff) },
      { key: 'h', value: null },
    ];
    const message = { key: Buffer.from('k'), value: Buffer.from('v'), headers };
    cluster.produce('t', [message]);
    const [first] = cluster.messages('t');
    for (const bytes of [first?.key, first?.value, first?.headers[0]?.value]) bytes?.fill(0);
    expect(cluster.messages('t')).toMatchObject([message]);
  });

  it('have the time of the broker if the topic uses LogAppendTime', async () => {
    const config = { 'message.timestamp.type': 'LogAppendTime' };
    await using cluster = await EmbeddedCluster.start({ topics: { t: { config } } });
    const before = Date.now();
    cluster.produce('t', [{ value: 'a', timestampMs: 7 }]);
    expect(cluster.messages('t')[0]?.timestampMs).toBeGreaterThanOrEqual(before);
  });

  it('leave out the deleted part of a batch, and need no running broker', async () => {
    await using cluster = await EmbeddedCluster.start({ topics: { t: 1 } });
    cluster.produce('t', ['a', 'b', 'c']);
    cluster.deleteRecords('t', 0, 2);
    await cluster.stopBroker(1);
    expect(cluster.messages('t').map(({ value }) => String(value))).toEqual(['c']);
  });

  it('are refused for a topic that is unknown or missing', async () => {
    await using cluster = await EmbeddedCluster.start({ topics: { t: 1 } });
    expect(() => cluster.messages('u')).toThrow(new RangeError('Unknown topic "u". Topics: t'));
    expect(() => cluster.messages(undefined as never)).toThrow(TypeError);
  });
});
