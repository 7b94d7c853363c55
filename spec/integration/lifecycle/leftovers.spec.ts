import { getEventListeners } from 'node:events';

import { ZookeeperConsumerConnector } from '../../../lib';
import { startCluster } from '../../support/cluster/startCluster';
import type { TestCluster } from '../../support/cluster/TestCluster';
import { waitFor } from '../../support/waitFor';
import { LIMIT_MS, PROPERTIES, TWO_BROKERS } from '../support/originalSetUp';

const ROUNDS = 5;
/** Resources that a connector could leak and that keep a process alive. */
const KINDS = ['Timeout', 'TCPSocketWrap', 'TCPConnectWrap', 'GetAddrInfoReqWrap'];

let cluster: TestCluster;

beforeAll(async () => {
  cluster = await startCluster({ on: 'both', ...TWO_BROKERS });
  await cluster.createTopic('metrics', { partitions: 2 });
});

afterAll(async () => {
  await cluster.stop();
});

/** The number of resources of each kind in this process, including those of an embedded cluster. */
function resources(): number[] {
  const found = process.getActiveResourcesInfo();
  return KINDS.map((kind) => found.filter((one) => one === kind).length);
}

it('connectors leave no timer, socket or listener after shutdown', async () => {
  const { signal } = new AbortController();
  const round = async (): Promise<void> => {
    await using connector = new ZookeeperConsumerConnector(
      { ...PROPERTIES, 'zookeeper.connect': cluster.zookeeperConnect, 'group.id': 'metrics' },
      { signal, logger: null },
    );
    const streams = await connector.createMessageStreams({ metrics: 2 }, { signal });
    expect(streams.get('metrics')).toHaveLength(2);
    expect(connector.ownedPartitions()).toHaveLength(2);
  };
  const processListeners = (): number =>
    process.eventNames().reduce((sum, name) => sum + process.listenerCount(name), 0);

  const [before, listeners] = [resources(), processListeners()];
  for (let rounds = 0; rounds < ROUNDS; rounds += 1) await round();
  await waitFor(() => resources().every((count, kind) => count <= (before[kind] ?? 0)), {
    timeoutMs: LIMIT_MS,
    description: `no more ${KINDS.join(', ')} than ${before.join(', ')}`,
    details: () => `there are ${resources().join(', ')}`,
  });
  expect(getEventListeners(signal, 'abort')).toEqual([]);
  expect(processListeners()).toBe(listeners);
});
