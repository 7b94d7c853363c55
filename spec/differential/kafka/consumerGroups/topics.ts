import type { Script } from '../script';
import { createTopic } from '../topics';

/** Has 5 partitions. */
export const TOPIC = 'five';
/** Has 2 partitions. */
export const OTHER_TOPIC = 'two';

/** Runs before the offsets topic exists, so that each coordinator knows these topics from its start. */
export const topics: Script = {
  subject: 'Topics',
  async run(stage) {
    await createTopic(stage, TOPIC, { assignment: [[1], [2], [1], [2], [1]] });
    await createTopic(stage, OTHER_TOPIC, { assignment: [[1], [2]] });
  },
};
