import type { ZookeeperAdmin } from '../../../support/cluster/ZookeeperAdmin';
import { waitFor } from '../../../support/waitFor';
import type { Fields, Value } from '../definitions/messageDefinition';
import type { Part } from '../definitions/PartReader';
import { readJson } from '../readJson';
import { recordSet } from '../records/sets';
import type { Script } from '../script';
import type { Stage } from '../Stage';
import { createTopic, learnTopicId, topicReady } from '../topics';
import { fetchFields, fillTopic } from './fetchLogs';
import { notePaths } from './nodes';
import { formatOfProduce, produceFields } from './produce';

const TOPIC = 'leaders';
/** Its only replica is on broker 2. */
const SINGLE_REPLICA = 'leaders-lonely';
/** Requires two in-sync replicas. */
const STRICT = 'leaders-strict';
const LIMIT_MS = 20_000;

/** What happens to a topic when a broker stops and starts again. */
async function run(stage: Stage): Promise<void> {
  const assignment = [
    [1, 2],
    [2, 1],
  ];
  await createTopic(stage, TOPIC, { assignment });
  await createTopic(stage, SINGLE_REPLICA, { assignment: [[2]] });
  await createTopic(stage, STRICT, { assignment, config: { 'min.insync.replicas': '2' } });
  const id = await learnTopicId(stage, TOPIC);
  await fillTopic(stage, TOPIC, 0);
  await requestState(stage, id, 'before');
  await stage.side.stopBroker(2);
  await until(stage, 'the leader has moved', (partitions) =>
    partitions.every(({ leaderId, isrNodes }) => leaderId === 1 && (isrNodes as Value[]).length === 1),
  );
  // The leaders move before the broker stops. The partition without another replica loses its leader afterwards.
  const isLeaderless = (partitions: readonly Fields[]): boolean =>
    partitions.length === 1 && partitions.every(({ leaderId }) => leaderId === -1);
  await until(stage, 'a partition without a leader', isLeaderless, [SINGLE_REPLICA]);
  if (stage.zookeeper === null) await untilAlone(stage);
  await requestState(stage, id, 'without broker 2');
  await stage.side.startBroker(2);
  await inSync(stage);
  await topicReady(stage, SINGLE_REPLICA, 1);
  await requestState(
    stage,
    id,
    'with broker 2 again',
    stage.release.format === 0 ? withoutInSync : undefined,
  );
}

/** Without ZooKeeper, a broker that stops is still listed for a moment after it has lost all its partitions. */
async function untilAlone(stage: Stage): Promise<void> {
  await waitFor(async () => ((await stage.look(1, 'Metadata', 1, {}))['brokers'] as Value[]).length === 1, {
    timeoutMs: LIMIT_MS,
    description: 'broker 1 to be alone',
  });
}

async function inSyncInNodes(zookeeper: ZookeeperAdmin): Promise<void> {
  const paths = [TOPIC, STRICT].flatMap((topic) =>
    [0, 1].map((partition) => `/brokers/topics/${topic}/partitions/${partition}/state`),
  );
  for (const path of paths) {
    await waitFor(
      async () => {
        const { isr } = await readJson(zookeeper, path);
        return Array.isArray(isr) && isr.length === 2;
      },
      { timeoutMs: LIMIT_MS, description: `two in-sync replicas in ${path}` },
    );
  }
}

async function inSync(stage: Stage): Promise<void> {
  if (stage.zookeeper !== null) await inSyncInNodes(stage.zookeeper);
  // Brokers of 0.8 are not notified of this change.
  if (stage.release.format === 0) return;
  await until(stage, 'broker 2 to be in sync', (partitions) =>
    partitions.every(({ isrNodes }) => (isrNodes as Value[]).length === 2),
  );
}

async function until(
  stage: Stage,
  description: string,
  isSo: (partitions: readonly Fields[]) => boolean,
  topics: readonly string[] = [TOPIC, STRICT],
): Promise<void> {
  // Version 0 omits brokers that are down, even if they still count as in sync.
  const version = Math.min(1, stage.newest('Metadata'));
  for (const topic of topics) {
    await waitFor(
      async () => {
        const response = await stage.look(1, 'Metadata', version, { topics: [{ name: topic }] });
        const [found] = response['topics'] as readonly Fields[];
        return isSo((found?.['partitions'] ?? []) as readonly Fields[]);
      },
      { timeoutMs: LIMIT_MS, description },
    );
  }
}

/** Leaves out the in-sync replicas. Brokers of 0.8 report old ones until a leader changes. */
function withoutInSync(parts: readonly Part[]): readonly Part[] {
  return parts.flatMap((part) => {
    const [whole, partition] = /^(.*)\.isrNodes(\.length|\[0\])$/.exec(part.field) ?? [];
    if (whole === undefined) return part.field.includes('.isrNodes[') ? [] : [part];
    return whole.endsWith('length') ? [{ ...part, field: `${partition}.isrNodes (outdated)` }] : [];
  });
}

async function requestState(
  stage: Stage,
  id: string,
  when: string,
  arrange: (parts: readonly Part[]) => readonly Part[] = (same) => same,
): Promise<void> {
  const topics = [TOPIC, SINGLE_REPLICA, STRICT].map((name) => ({ name }));
  for (const version of stage.versions('Metadata')) {
    await stage.request(1, 'Metadata', version, { topics }, { note: when, arrange });
  }
  for (const version of stage.versions('Produce')) {
    const records = recordSet(formatOfProduce(version), [{ value: 'x' }]);
    for (const topic of [TOPIC, SINGLE_REPLICA, STRICT]) {
      const note = `${topic}, ${when}`;
      const fields = produceFields(
        topic,
        [0, 1].map((index) => [index, records] as const),
        -1,
      );
      await stage.request(1, 'Produce', version, fields, { note });
    }
  }
  for (const version of stage.versions('Fetch')) {
    for (const partition of [0, 1]) {
      for (const currentLeaderEpoch of version < 9 ? [-1] : [-1, 0, 1]) {
        const note = `partition ${partition} in epoch ${currentLeaderEpoch}, ${when}`;
        const [topic] = fetchFields(TOPIC, id, 0, { partition })['topics'] as readonly [Fields];
        const [requested] = topic['partitions'] as readonly Fields[];
        const fields = { topics: [{ ...topic, partitions: [{ ...requested, currentLeaderEpoch }] }] };
        await stage.request(1, 'Fetch', version, { maxWaitMs: 0, minBytes: 0, ...fields }, { note });
      }
    }
  }
  for (const version of stage.versions('ListOffsets')) {
    const requested = [TOPIC, SINGLE_REPLICA].map((name) => ({
      name,
      partitions: [0, 1].map((partitionIndex) => ({ partitionIndex, timestamp: -1 })),
    }));
    await stage.request(1, 'ListOffsets', version, { replicaId: -1, topics: requested }, { note: when });
  }
  for (const topic of [TOPIC, SINGLE_REPLICA, STRICT]) await notePaths(stage, `/brokers/topics/${topic}`);
  await notePaths(stage, '/brokers/ids');
  await notePaths(stage, '/controller');
}

export const leaders: Script = { subject: 'Leaders', run };
