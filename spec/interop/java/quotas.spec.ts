// Embedded brokers have no quotas.
import { setTimeout as sleep } from 'node:timers/promises';

import { joinJava } from '../../support/clients/joinJava';
import type { KraftCluster } from '../../support/cluster/KraftCluster';
import { startCluster } from '../../support/cluster/startCluster';
import { TestGroup } from '../../support/group/TestGroup';
import { produceValues } from '../../support/produceValues';
import { waitFor } from '../../support/waitFor';
import { setQuota } from '../support/adminRequests';

const KAFKA = '4.4.0';
/** A throttled member gets its heartbeats through late. */
const SESSION_MS = 45_000;
const BATCH = Array.from({ length: 20 }, () => 'x'.repeat(1_000));
const BATCHES = 300;
/** The load lasts for several windows of the quota. */
const PAUSE_MS = 150;

jest.setTimeout(400_000);

let cluster: KraftCluster;

beforeAll(async () => {
  cluster = await startCluster({ on: 'real', kraft: true, kafka: KAFKA });
});

afterAll(() => cluster.stop());

// The quota sets the pace of both, and not the machine.
it.concurrent.each([
  ['request_percentage', 0.2, 'its own'],
  ['request_percentage', 0.4, 'a shared'],
  ['consumer_byte_rate', 100_000, 'its own'],
  ['consumer_byte_rate', 200_000, 'a shared'],
])('with %s=%s as %s quota, a member keeps up with Java', async (quota, value, whose) => {
  const topic = `${quota}-${value}`;
  const [ourId, javaId] = [topic, whose === 'a shared' ? topic : `${topic}-java`];
  for (const id of new Set([ourId, javaId])) await setQuota(cluster, id, quota, value);
  await using ours = await TestGroup.on(cluster, { membership: 'coordinator', topics: { [topic]: 4 } });
  await using theirs = await TestGroup.on(cluster, { membership: 'coordinator', topics: {} });
  const [member, java] = await Promise.all([
    ours.join({ properties: { 'client.id': ourId, 'session.timeout.ms': SESSION_MS } }),
    joinJava(
      theirs,
      KAFKA,
      { 'client.id': javaId, 'session.timeout.ms': String(SESSION_MS), 'heartbeat.interval.ms': '3000' },
      [topic],
    ),
  ]);
  const until = (description: string, isDone: () => boolean): Promise<unknown> =>
    waitFor(isDone, { timeoutMs: 300_000, description });
  await until('the partitions of Java', () => java.owned.length > 0);
  for (let n = 0; n < BATCHES; n += 1) {
    await produceValues(cluster, topic, BATCH, n % 4);
    await sleep(PAUSE_MS);
  }
  const total = BATCHES * BATCH.length;
  await until('all messages in Java', () => java.messages.length >= total);
  expect(member.messages.length).toBeGreaterThan(total / 2);
  await until('all messages', () => member.messages.length >= total);
});
