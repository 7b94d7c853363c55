// Open transactions and deleted topics on a real broker.
import { Kafka, logLevel, Partitioners } from 'kafkajs';

import type { RealCluster } from '../../support/cluster/RealCluster';
import { startCluster } from '../../support/cluster/startCluster';
import { numbered } from '../../support/group/embeddedGroup';
import {
  alike,
  BOTH_MEMBERSHIPS,
  joinEach,
  outcomesOf,
  stopEach,
  untilEach,
  untilValue,
  WITH_OFFSETS_IN_KAFKA,
} from '../../support/group/everyKind';
import { TestGroup, type Topics } from '../../support/group/TestGroup';
import { keywords } from '../../support/keywords';
import { produceValues } from '../../support/produceValues';
import { BUSY_MS } from '../../support/waitFor';
import { javaAlong, valuesUpTo } from '../support/playAlong';

let cluster: RealCluster;

beforeAll(async () => {
  const brokerProperties = { 'group.initial.rebalance.delay.ms': '0' };
  cluster = await startCluster({ on: 'real', kafka: '3.9.1', brokerProperties });
  await cluster.createTopic('__consumer_offsets', { partitions: 3 });
});

afterAll(() => cluster.stop());

function groupOn(topics: Topics): Promise<TestGroup> {
  return TestGroup.on(cluster, { topics });
}

describe('on a real broker', () => {
  it('an offset in an open transaction holds up its partition, and no other', async () => {
    await using group = await groupOn({ pending: 2 });
    await produceValues(cluster, 'pending', numbered(100, 'done'));
    await produceValues(cluster, 'pending', ['free'], 1);
    const previous = new Kafka({
      brokers: [group.bootstrapServers],
      logLevel: logLevel.NOTHING,
      connectionTimeout: BUSY_MS,
      retry: { retries: 10 },
    }).producer({
      transactionalId: 'previous',
      transactionTimeout: 300_000,
      createPartitioner: Partitioners.DefaultPartitioner,
    });
    group.defer(() => previous.disconnect());
    await previous.connect();
    const transaction = await previous.transaction();
    const topics = [{ topic: 'pending', partitions: [{ partition: 0, offset: '100' }] }];
    for (const kind of [...WITH_OFFSETS_IN_KAFKA, 'java'])
      await transaction.sendOffsets({ consumerGroupId: `next-${kind}`, topics });

    const properties = { 'isolation.level': 'read_committed' } as const;
    const java = await javaAlong(group, 'next', properties);
    const members = await joinEach(group, WITH_OFFSETS_IN_KAFKA, 'next', { properties });
    expect(await outcomesOf(members, 'free')).toEqual(alike(members, { values: ['free'] }));
    await untilEach(members, 'a warning', ({ logged }) =>
      logged.warnings.some((text) => keywords('pending/0 … transaction').test(text)),
    );
    await group.until('the partitions of Java', () => java.every(({ owned }) => owned.length > 0));
    await transaction.commit();
    await produceValues(cluster, 'pending', ['later']);

    expect(await outcomesOf(members, 'later')).toEqual(alike(members, { values: ['free', 'later'] }));
    for (const values of await valuesUpTo(group, java, 'later')) expect(values).not.toContain('done0');
  });

  it.concurrent('a loop over a filter goes on when one of its topics is deleted', async () => {
    await using group = await groupOn({ 'log-kept': 1, 'log-deleted': 1 });
    // Until its next look at the topics, a coordinator group keeps a partition that the brokers do not know.
    const properties = { 'metadata.max.age.ms': 15_000 };
    const filter = { whitelist: 'log-.*' };
    const members = await joinEach(group, BOTH_MEMBERSHIPS, 'filter', { filter, properties });
    await produceValues(cluster, 'log-deleted', ['first']);
    await untilValue(members, 'first');
    await cluster.deleteTopic('log-deleted');
    await untilEach(members, 'the release', ({ owned, errors }) => owned.length === 1 || errors.length > 0);
    await produceValues(cluster, 'log-kept', ['later']);
    expect(await outcomesOf(members, 'later')).toEqual(alike(members, { values: ['first', 'later'] }));
  });

  it.concurrent('a topic that is created again is read from its first message', async () => {
    const [old, fresh] = [numbered(10, 'old'), numbered(30, 'new')];
    await using group = await groupOn({ again: 1 });
    const largest = { properties: { 'auto.offset.reset': 'largest' } } as const;
    const running = await joinEach(group, BOTH_MEMBERSHIPS, 'running', largest);
    const stopped = await joinEach(group, ['zookeeper'], 'restarted', largest);
    await produceValues(cluster, 'again', old);
    await untilValue([...running, ...stopped], 'old9');
    await stopEach(stopped);
    await cluster.deleteTopic('again');
    await cluster.createTopic('again');
    await produceValues(cluster, 'again', fresh);
    const restarted = await joinEach(group, ['zookeeper'], 'restarted', largest);
    expect({ ...(await outcomesOf(running, 'new29')), ...(await outcomesOf(restarted, 'new29')) }).toEqual({
      ...alike(running, { values: [...old, ...fresh], recreated: ['again'] }),
      ...alike(restarted, { values: fresh, recreated: ['again'] }),
    });
  });
});
