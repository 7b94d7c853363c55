// Two reasons for a fetch without messages before the end of the log: one must end a loop, the other must not.
import { existsSync } from 'node:fs';
import { readFile, rm, writeFile } from 'node:fs/promises';
import path from 'node:path';

import { compileJava, kafkaJars } from '../../support/cluster/kafkaJars';
import type { KraftCluster } from '../../support/cluster/KraftCluster';
import { startCluster } from '../../support/cluster/startCluster';
import { TestGroup } from '../../support/group/TestGroup';
import { range } from '../../support/members/readOn';
import { Producer } from '../../support/produce/Producer';
import { WAIT_LIMIT_MS } from '../../support/waitFor';

const KAFKA = '4.4.0';
const HOUR_MS = 3_600_000;

let cluster: KraftCluster;
let producer: Producer;

beforeAll(async () => {
  const source = path.join(__dirname, '../support/SlowStore.java');
  cluster = await startCluster({
    on: 'real',
    kraft: true,
    kafka: KAFKA,
    brokerProperties: {
      'group.initial.rebalance.delay.ms': '0',
      'remote.log.storage.system.enable': 'true',
      'remote.log.storage.manager.class.name': 'SlowStore',
      'remote.log.storage.manager.class.path': await compileJava(
        'slow-store',
        [source],
        await kafkaJars(KAFKA),
      ),
      'remote.log.metadata.manager.listener.name': 'PLAINTEXT',
      'rlmm.config.remote.log.metadata.topic.replication.factor': '1',
      'rlmm.config.remote.log.metadata.topic.min.isr': '1',
      'rlmm.config.remote.log.metadata.topic.num.partitions': '1',
      'remote.log.manager.task.interval.ms': '500',
      'log.retention.check.interval.ms': '500',
      'log.initial.task.delay.ms': '500',
      'log.cleaner.backoff.ms': '100',
    },
  });
  producer = new Producer({ brokers: cluster.brokers, magic: 2 });
});

afterAll(async () => {
  producer.close();
  await cluster.stop();
});

function groupOn(topic: string, config: Record<string, string>): Promise<TestGroup> {
  return TestGroup.on(cluster, { membership: 'coordinator', topics: { [topic]: { config } } });
}

function segmentOf(topic: string, baseOffset: number): string {
  return path.join(
    cluster.directory,
    'broker-1',
    `${topic}-0`,
    `${String(baseOffset).padStart(20, '0')}.log`,
  );
}

function checkpointFile(): string {
  return path.join(cluster.directory, 'broker-1', 'cleaner-offset-checkpoint');
}

/** Changes the files of the stopped broker, and resolves when it has cleaned the group's topic. */
async function cleanAfter(group: TestGroup, change: () => Promise<void>): Promise<void> {
  await cluster.stopBroker(1);
  await change();
  await cluster.startBroker(1);
  await group.until('the log cleaner', async () =>
    (await readFile(checkpointFile(), 'utf8')).includes(group.topic),
  );
}

async function offsetsUntilEnd(group: TestGroup): Promise<number[]> {
  const member = await group.join({ consume: false });
  const signal = AbortSignal.timeout(WAIT_LIMIT_MS);
  const offsets = [];
  for await (const { offset } of member.stream().messages({ until: 'end', signal })) offsets.push(offset);
  signal.throwIfAborted();
  return offsets;
}

describe("a loop with until: 'end'", () => {
  it('waits for messages in slow tiered storage', async () => {
    await using group = await groupOn('tiered', {
      'remote.storage.enable': 'true',
      'segment.bytes': '1048576',
      'local.retention.bytes': '1',
      'retention.ms': '-1',
    });
    for (let n = 0; n < 25; n += 1) await producer.send('tiered', 0, [{ value: 'x'.repeat(100_000) }]);
    await group.until('the move of the oldest segment', () => !existsSync(segmentOf('tiered', 0)));
    expect(await offsetsUntilEnd(group)).toEqual(range(0, 25));
  });

  it('ends if compaction has removed the last messages of the log', async () => {
    await using group = await groupOn('compacted', {
      'cleanup.policy': 'compact',
      'delete.retention.ms': '0',
      'min.cleanable.dirty.ratio': '0.01',
    });
    const timestamp = Date.now() - HOUR_MS;
    await producer.send('compacted', 0, [{ key: 'kept', value: 'kept', timestamp }]);
    await producer.send('compacted', 0, [{ key: 'deleted', value: 'deleted', timestamp }]);
    await producer.send('compacted', 0, [{ key: 'deleted', value: null, timestamp }]);
    // The cleaner spares the newest segment. An empty one remains if a broker fails right after it has started one.
    await cleanAfter(group, () => writeFile(segmentOf('compacted', 3), ''));
    // Only the second pass removes the tombstone.
    await cleanAfter(group, () => rm(checkpointFile()));
    expect((await readFile(segmentOf('compacted', 0))).includes('deleted')).toBe(false);
    expect(await offsetsUntilEnd(group)).toEqual([0]);
  });
});
