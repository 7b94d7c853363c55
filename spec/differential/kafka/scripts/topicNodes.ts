import type { Script } from '../script';
import type { Stage } from '../Stage';
import { addPartition, createTopic, deleteTopic } from '../topics';
import { notePaths } from './nodes';

const TOPIC = 'nodes';
const CONFIGURED = 'nodes-configured';

/** The nodes of a topic after its creation, after more partitions are added, and after its deletion. */
async function run(stage: Stage): Promise<void> {
  const note = async (): Promise<void> => {
    for (const path of [
      '/brokers/topics',
      '/config',
      '/admin',
      '/controller_epoch',
      '/isr_change_notification',
    ]) {
      await notePaths(stage, path, isOwn);
    }
  };
  await createTopic(stage, TOPIC, {
    assignment: [
      [1, 2],
      [2, 1],
    ],
  });
  await createTopic(stage, CONFIGURED, { config: { 'retention.ms': '1000000000000' } });
  await note();
  await addPartition(stage, TOPIC, 3);
  await note();
  await stage.request(
    1,
    'Metadata',
    stage.newest('Metadata'),
    { topics: [{ name: TOPIC }] },
    { note: 'more partitions' },
  );
  await deleteTopic(stage, TOPIC);
  await deleteTopic(stage, CONFIGURED);
  await note();
  for (const version of stage.versions('Metadata').slice(-1)) {
    const fields = { topics: [{ name: TOPIC }], allowAutoTopicCreation: false };
    if (version >= 4) await stage.request(1, 'Metadata', version, fields, { note: 'deleted' });
  }
}

/** Ignores the topics of other scripts, and the offsets topic, whose partitions are on random brokers. */
function isOwn(path: string): boolean {
  const [, , parent, name = TOPIC] = path.split('/');
  return parent !== 'topics' || name.startsWith(TOPIC);
}

export const topicNodes: Script = { subject: 'Topic nodes', run };
