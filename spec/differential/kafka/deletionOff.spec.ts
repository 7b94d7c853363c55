import { startCluster } from '../../support/cluster/startCluster';
import type { TestCluster } from '../../support/cluster/TestCluster';
import { waitFor } from '../../support/waitFor';

jest.setTimeout(120_000);

const REQUESTS = '/admin/delete_topics';
const TOPICS = '/brokers/topics';

/** What remains after requests to delete an existing topic and a missing one. */
interface Left {
  readonly requests: readonly string[];
  /** The topics after all brokers have enabled deletion. */
  readonly topicsLater: readonly string[];
}

async function leftBy(starting: Promise<TestCluster>): Promise<Left> {
  await using cluster = await starting;
  await using zookeeper = await cluster.zookeeper();
  await cluster.createTopic('doomed');
  for (const topic of ['doomed', 'none']) await zookeeper.create(`${REQUESTS}/${topic}`);
  // The controller handles changes in order. When this topic has a leader, the deletion requests have been handled.
  await cluster.createTopic('kept');
  const requests = await zookeeper.children(REQUESTS);
  expect(await zookeeper.children(TOPICS)).toEqual(['doomed', 'kept']);

  // This request would keep a new controller of 0.8 or 0.9 from deleting anything.
  if (requests.includes('none')) await zookeeper.remove(`${REQUESTS}/none`);
  await cluster.stopBroker(1);
  await cluster.startBrokerOn(cluster.brokers[0]?.port ?? 0, 1, { 'delete.topic.enable': 'true' });
  await waitFor(async () => (await zookeeper.children(REQUESTS)).length === 0, {
    timeoutMs: 30_000,
    description: 'the removal of the requests',
  });
  return { requests, topicsLater: await zookeeper.children(TOPICS) };
}

const IGNORED: Left = { requests: ['doomed', 'none'], topicsLater: ['kept'] };
const FORGOTTEN: Left = { requests: [], topicsLater: ['doomed', 'kept'] };

it.each([
  { kafka: '0.8.2.2', what: 'wait until deletion is enabled', left: IGNORED },
  { kafka: '0.9.0.1', what: 'wait until deletion is enabled', left: IGNORED },
  { kafka: '0.10.2.2', what: 'are removed without effect', left: FORGOTTEN },
])(
  'requests to delete topics $what with the default settings of Kafka $kafka, on real and embedded brokers',
  async ({ kafka, left }) => {
    await expect(leftBy(startCluster({ on: 'embedded', kafka }))).resolves.toEqual(left);
    await expect(leftBy(startCluster({ on: 'real', kafka }))).resolves.toEqual(left);
  },
);
