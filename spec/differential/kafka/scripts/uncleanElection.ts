import type { ZookeeperAdmin } from '../../../support/cluster/ZookeeperAdmin';
import { waitFor } from '../../../support/waitFor';
import type { Fields } from '../definitions/messageDefinition';
import type { Script } from '../script';
import type { Stage } from '../Stage';
import { createTopic, untilSoleLeader } from '../topics';
import { fetchFields } from './fetchLogs';
import { BATCH_SIZE, requestEpochs, requestView, type View, writeBatch } from './partitionViews';

const TOPIC = 'unclean';

/** Broker 2 misses a batch, and is then the only replica that runs. Afterwards, it is the controller. */
async function run(stage: Stage): Promise<void> {
  const { side, zookeeper } = stage;
  const { controls } = side;
  // Embedded replicas never lag, so there the control elects the leader.
  const config = { 'unclean.leader.election.enable': String(controls === undefined) };
  const topicId = await createTopic(stage, TOPIC, { assignment: [[1, 2]], config });
  const view = (broker: number, when: string): View => ({ broker, topic: TOPIC, topicId, when });
  await writeBatch(stage, 1, TOPIC, 0);
  await untilFollowerKnows(stage, topicId);
  await requestEpochs(stage, view(2, 'at the follower'));
  await side.stopBroker(2);
  await untilSoleLeader(stage, TOPIC, 1);
  await writeBatch(stage, 1, TOPIC, 1);
  await requestEpochs(stage, view(1, 'before the election'));
  // Without ZooKeeper, broker 1 is also the only controller, so there can be no election without it.
  if (zookeeper === null) return;

  await side.stopBroker(1);
  await startWithoutController(stage, zookeeper, view(2, 'just after the start'));
  controls?.electUncleanLeader(TOPIC, 0, 2, BATCH_SIZE);
  await untilSoleLeader(stage, TOPIC, 2);
  await requestEpochs(stage, view(2, 'after the election'));
  await writeBatch(stage, 2, TOPIC, 2);
  await requestView(stage, view(2, 'with new messages'));
  await requestEpochs(stage, view(2, 'with new messages'));
  await side.startBroker(1);
}

/** A follower learns the high watermark with its next fetch. Clients can read from it since version 11. */
async function untilFollowerKnows(stage: Stage, topicId: string): Promise<void> {
  const version = stage.newest('Fetch');
  if (version < 11) return;
  await waitFor(
    async () => {
      const { responses } = await stage.look(2, 'Fetch', version, fetchFields(TOPIC, topicId, 0));
      const [topic] = responses as readonly [Fields];
      const [partition] = topic['partitions'] as readonly Fields[];
      return Number(partition?.['highWatermark']) === BATCH_SIZE;
    },
    { description: 'the high watermark of the follower' },
  );
}

/** While another client holds the controller's node, a broker stays as it is just after its start. */
async function startWithoutController(stage: Stage, zookeeper: ZookeeperAdmin, view: View): Promise<void> {
  const { side } = stage;
  await waitFor(async () => !(await zookeeper.exists('/controller')), { description: 'no controller' });
  await zookeeper.create('/controller', JSON.stringify({ version: 1, brokerid: 99, timestamp: '0' }));
  await side.startBroker(view.broker);
  side.controls?.clearMetadata(view.broker);
  await requestView(stage, view);
  await zookeeper.remove('/controller');
  side.controls?.restoreBroker(view.broker);
}

export const uncleanElection: Script = { subject: 'Unclean election', run };
