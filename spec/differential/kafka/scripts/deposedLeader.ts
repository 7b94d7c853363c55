import type { Script } from '../script';
import type { Stage } from '../Stage';
import { createTopic, untilSoleLeader } from '../topics';
import { requestEpochs, requestView, writeBatch } from './partitionViews';

const TOPIC = 'deposed';

/** Without its registration, the controller takes broker 1 for dead and tells it nothing. It stays so. */
async function run(stage: Stage): Promise<void> {
  const { zookeeper, side } = stage;
  if (zookeeper === null) return;
  const topicId = await createTopic(stage, TOPIC, { assignment: [[1, 2]] });
  await writeBatch(stage, 1, TOPIC, 0);
  if (side.controls === undefined) await zookeeper.remove('/brokers/ids/1');
  else side.controls.isolateBroker(1);
  await untilSoleLeader(stage, TOPIC, 2);
  await writeBatch(stage, 2, TOPIC, 1);
  for (const broker of [1, 2]) {
    const view = { broker, topic: TOPIC, topicId, when: `at broker ${broker}` };
    await requestView(stage, view);
    await requestEpochs(stage, view);
  }
}

export const deposedLeader: Script = { subject: 'Deposed leader', run };
