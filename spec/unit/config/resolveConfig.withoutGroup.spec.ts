import { resolveConfig } from '../../../lib/config/resolveConfig';

const BROKERS = { 'group.membership': 'none', 'bootstrap.servers': 'h:9092' };
const ZOOKEEPER = { 'group.membership': 'none', 'zookeeper.connect': 'h' };

describe('group.membership=none', () => {
  it.each([
    [BROKERS, 'kafka', 5_000],
    [ZOOKEEPER, 'zookeeper', 60_000],
    [{ ...BROKERS, ...ZOOKEEPER }, 'zookeeper', 60_000],
  ])('chooses its defaults by whether zookeeper.connect is set: %j', (settings, storage, intervalMs) => {
    expect(resolveConfig({ ...settings, 'group.id': 'g' })).toMatchObject({
      warnings: [],
      config: {
        'group.membership': 'none',
        'client.id': 'g',
        'auto.commit.enable': true,
        'offsets.storage': storage,
        'auto.commit.interval.ms': intervalMs,
      },
    });
  });

  it('commits nothing without a group.id', () => {
    expect(resolveConfig(BROKERS).config).toMatchObject({
      'group.id': '',
      'client.id': 'zookeeper-consumer-connector',
      'auto.commit.enable': false,
    });
  });

  it.each([
    [{ 'group.membership': 'none' }, /bootstrap.servers: is missing.*; or zookeeper.connect$/],
    [{ ...BROKERS, 'enable.auto.commit': true }, /enable.auto.commit: is true, but there is no group.id/],
    [{ ...BROKERS, 'group.id': '' }, /group.id: .*it is empty/],
    [{ 'bootstrap.servers': 'h:9092' }, /or group.membership=none, to read without a group/],
  ])('explains what is wrong with %j', (settings, text) => {
    expect(() => resolveConfig(settings)).toThrow(text);
  });

  it('warns about settings that apply only to group members, and does not validate others against them', () => {
    const settings = { 'max.poll.interval.ms': 1, 'partition.assignment.strategy': 'sticky' };
    expect(
      resolveConfig({ ...BROKERS, ...settings, 'rebalance.drain.timeout.ms': 600_000 }).warnings,
    ).toEqual([
      'max.poll.interval.ms, partition.assignment.strategy have no effect: group.membership is none.',
    ]);
  });

  it('supports TLS to ZooKeeper', () => {
    expect(resolveConfig({ ...ZOOKEEPER, 'zookeeper.ssl.client.enable': true }).zookeeper.tls).toBeDefined();
  });
});
