import { waitFor } from '../../../support/waitFor';
import type { Fields } from '../definitions/messageDefinition';
import type { Part } from '../definitions/PartReader';
import type { Script } from '../script';
import type { Stage } from '../Stage';
import { leadersOf, learnTopicId } from '../topics';
import { notePaths } from './nodes';

const LIMIT_MS = 15_000;

/** Brokers create unknown topics when a client requests their metadata. */
async function run(stage: Stage): Promise<void> {
  for (const version of stage.versions('Metadata')) {
    const topic = `auto-created-${version}`;
    const fields = { topics: [{ name: topic }] };
    await stage.request(1, 'Metadata', version, fields, { note: 'the first time' });
    await ready(stage, topic);
    await learnTopicId(stage, topic);
    const leaders = await leadersOf(stage, topic);
    const arrange = (parts: readonly Part[]): Part[] => parts.map((part) => drawn(part, parts, leaders));
    await stage.request(1, 'Metadata', version, fields, { note: 'later', arrange });
    await stage.request(2, 'Metadata', version, fields, { note: 'from another broker', arrange });
    if (version < 4) continue;
    const other = { topics: [{ name: `not-created-${version}` }], allowAutoTopicCreation: false };
    await stage.request(1, 'Metadata', version, other, { note: 'without permission to create' });
  }
  await notePaths(stage, '/config/topics', (path) => path.includes('-created'));
}

/** Waits until every broker knows all leaders. */
async function ready(stage: Stage, topic: string): Promise<void> {
  await waitFor(
    async () => {
      const responses = await Promise.all(
        stage.side.brokers.map(({ id }) => stage.look(id, 'Metadata', 0, { topics: [{ name: topic }] })),
      );
      return responses.every(({ topics }) => {
        const [found] = topics as readonly Fields[];
        const partitions = (found?.['partitions'] ?? []) as readonly Fields[];
        const isKnown = partitions.length > 0 && found?.['errorCode'] === 0;
        return isKnown && partitions.every(({ errorCode }) => errorCode === 0);
      });
    },
    { timeoutMs: LIMIT_MS, description: `topic ${topic}` },
  );
}

/** The first partition's broker is random, so compare the response with the cluster's leaders instead. */
function drawn(part: Part, parts: readonly Part[], leaders: ReadonlyMap<number, number>): Part {
  const [, partition, isBroker] =
    /^(.*\.partitions\[\d+\])\.(leaderId|\w+Nodes\[0\])$/.exec(part.field) ?? [];
  if (isBroker === undefined) return part;
  const index = parts.find(({ field }) => field === `${partition}.partitionIndex`)?.bytes.readInt32BE();
  const isLeader = part.bytes.readInt32BE() === leaders.get(index ?? -1);
  return isLeader ? { ...part, bytes: Buffer.from('<the leader>') } : part;
}

export const autoCreation: Script = { subject: 'Automatic creation', run };
