import type { Fields } from '../definitions/messageDefinition';
import type { Script } from '../script';
import { CLIENT_ID, type Stage } from '../Stage';
import { createTopic, learnTopicId } from '../topics';

const KNOWN = 'meta-one';
const OTHER = 'meta-two';

async function run(stage: Stage): Promise<void> {
  // Kafka 4 requires the same number of replicas for all partitions.
  const last = stage.release.generation === '4' ? [1, 2] : [1];
  await createTopic(stage, KNOWN, { assignment: [[1, 2], [2, 1], last] });
  await createTopic(stage, OTHER, { assignment: [[2]] });
  const id = await learnTopicId(stage, KNOWN);
  const call = (version: number, note: string, fields: Fields): Promise<Fields> =>
    stage.request(1, 'Metadata', version, { allowAutoTopicCreation: false, ...fields }, { note });
  for (const version of stage.versions('Metadata')) {
    await call(version, 'all', { topics: version === 0 ? [] : null });
    await call(version, 'one', { topics: named(KNOWN) });
    await call(version, 'several, one twice', { topics: named(OTHER, KNOWN, OTHER) });
    if (version > 0) await call(version, 'none', { topics: [] });
    // Before version 4, the broker would create the topic.
    if (version >= 4) await call(version, 'unknown', { topics: named(KNOWN, `${CLIENT_ID}-unknown`) });
    const names = ['', '.', '..', 'with space', 'umlaut-ä', 'x'.repeat(250)];
    for (const name of names) {
      await call(version, `illegal "${name.slice(0, 12)}"`, { topics: named(name) });
    }
    if (version >= 8) {
      await call(version, 'with authorized operations', {
        topics: named(KNOWN),
        includeTopicAuthorizedOperations: true,
        ...(version <= 10 ? { includeClusterAuthorizedOperations: true } : {}),
      });
    }
    if (version >= 10) {
      await call(version, 'by id', { topics: [{ topicId: id, name: null }] });
      await call(version, 'by id and name', { topics: [{ topicId: id, name: OTHER }] });
      await call(version, 'by an unknown id', { topics: [{ topicId: 'ab'.repeat(16), name: null }] });
      await call(version, 'without id and name', { topics: [{ name: null }] });
    }
  }
}

function named(...names: readonly string[]): Fields[] {
  return names.map((name) => ({ name }));
}

export const metadata: Script = { subject: 'Metadata', run };
