import { EmbeddedCluster } from '../../../lib/testing';

describe('starting a broker', () => {
  it('keeps its former properties if it fails', async () => {
    await using cluster = await EmbeddedCluster.start({ brokerProperties: { 'num.partitions': '2' } });
    await cluster.stopBroker(1);
    const properties = { 'advertised.listeners': 'nowhere', 'num.partitions': '7' };
    await expect(cluster.startBroker(1, { properties })).rejects.toThrow('advertised.listeners');
    const running = { 'advertised.port': '12345' };
    await cluster.startBroker(1, { properties: running });
    expect(cluster.znodes('/brokers/ids/1').get('/brokers/ids/1')).toContain('12345');
    await cluster.stopBroker(1);
    await expect(cluster.startBroker(1, { properties })).rejects.toThrow('advertised.listeners');
    await cluster.startBroker(1);
    expect(cluster.znodes('/brokers/ids/1').get('/brokers/ids/1')).toContain('12345');
  });

  it('is refused while the broker is starting', async () => {
    await using cluster = await EmbeddedCluster.start();
    await cluster.stopBroker(1);
    const first = cluster.startBroker(1);
    await expect(cluster.startBroker(1)).rejects.toThrow('Broker 1 is already starting');
    await first;
    await expect(cluster.startBroker(1)).rejects.toThrow('Broker 1 is already running');
  });
});

describe('a cluster that is created with new', () => {
  it.each([[], [{}], [{ brokers: 1 }]])('is refused: %j', (...given) => {
    const Constructor = EmbeddedCluster as unknown as new (...given: unknown[]) => EmbeddedCluster;
    expect(() => new Constructor(...given)).toThrow(
      new TypeError('Start a cluster with: await EmbeddedCluster.start(options)'),
    );
  });
});
