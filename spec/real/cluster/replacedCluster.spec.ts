import { HOST } from '../../support/cluster/clusterFiles';
import type { RealCluster } from '../../support/cluster/RealCluster';
import { startCluster } from '../../support/cluster/startCluster';
import { numbered } from '../../support/group/embeddedGroup';
import {
  alike,
  IN_ZOOKEEPER,
  joinEach,
  outcomesOf,
  stopEach,
  untilValue,
} from '../../support/group/everyKind';
import { TestGroup } from '../../support/group/TestGroup';
import { withKeywords } from '../../support/keywords';
import { produceValues } from '../../support/produceValues';
import { FaultProxy } from '../../support/proxy/FaultProxy';

const NOWHERE = { host: HOST, port: 0 };

/** A cluster whose broker advertises the address of the proxy, which leads there from now on. */
function startBehind(front: FaultProxy): Promise<RealCluster> {
  return startCluster({
    on: 'real',
    kafka: '3.9.1',
    brokerProperties: (broker) => {
      front.target = broker;
      const advertised = `PLAINTEXT://${front.address}`;
      return Promise.resolve({ 'advertised.listeners': advertised, 'group.initial.rebalance.delay.ms': '0' });
    },
  });
}

async function idOf(cluster: RealCluster): Promise<string> {
  await using zookeeper = await cluster.zookeeper();
  return (JSON.parse(String((await zookeeper.get('/cluster/id'))?.data)) as { id: string }).id;
}

describe('a real cluster that is replaced by another at the same addresses', () => {
  it('is reported, and the new one is read from its first message', async () => {
    const [old, fresh] = [numbered(100, 'blue'), numbered(130, 'green')];
    await using toBroker = await FaultProxy.to(NOWHERE);
    await using blue = await startBehind(toBroker);
    await using toZookeeper = await FaultProxy.to(blue.zookeeperServers[0] ?? NOWHERE);
    await using group = await TestGroup.on(blue, {
      topics: { t: 1 },
      zookeeperConnect: `${toZookeeper.address}/kafka`,
    });
    await produceValues(blue, 't', old);
    const properties = { 'auto.commit.interval.ms': 200 };
    const members = [
      ...(await joinEach(group, IN_ZOOKEEPER, 'g', { properties })),
      ...(await joinEach(group, ['coordinator'], 'g', {
        properties: { ...properties, 'bootstrap.servers': toBroker.address },
      })),
    ];
    await untilValue(members, 'blue99');
    const from = await idOf(blue);

    await toZookeeper.refuse();
    await blue.stopBroker(1);
    await using green = await startBehind(toBroker);
    toZookeeper.target = green.zookeeperServers[0] ?? NOWHERE;
    await toZookeeper.accept();
    await green.createTopic('t');
    await produceValues(green, 't', fresh);

    const replaced = [{ from, to: await idOf(green) }];
    expect(await outcomesOf(members, 'green129')).toEqual(
      alike(members, { values: [...old, ...fresh], replaced }),
    );
    for (const { logged } of members)
      expect(logged.errors).toContainEqual(withKeywords(`${from} … replaced`));
    await stopEach(members);
  });
});
