// Members with group.protocol=consumer that lack a permission, beside Java. Embedded brokers have no ACLs.
import { appendFileSync } from 'node:fs';

import { joinJava } from '../../support/clients/joinJava';
import type { KraftCluster } from '../../support/cluster/KraftCluster';
import { startCluster } from '../../support/cluster/startCluster';
import { FLAWLESS, TestGroup } from '../../support/group/TestGroup';
import { containing } from '../../support/zkconsumer';
import { allow, setGroupConfig, WITH_ACLS } from '../support/adminRequests';
import { CONSUMER, CONSUMER_RELEASES, fallbacksIn } from '../support/consumerProtocol';

/** Not the default, which a member assumes if it is not told. */
const SESSION_MS = 60_000;

describe.each(CONSUMER_RELEASES)('with ACLs on Kafka %s, a member with group.protocol=consumer', (kafka) => {
  let cluster: KraftCluster;

  beforeAll(async () => {
    const brokerProperties = { ...WITH_ACLS, 'group.consumer.session.timeout.ms': String(SESSION_MS) };
    cluster = await startCluster({ on: 'real', kraft: true, kafka, brokerProperties });
  });

  afterAll(() => cluster.stop());

  /** The broker learns of the group's topic after the ACLs that were created before it. */
  function groupNamed(name: string): Promise<TestGroup> {
    const options = { name, partitions: 6, load: true, properties: CONSUMER };
    return TestGroup.on(cluster, { ...options, membership: 'coordinator' });
  }

  it.each([
    { operations: ['Read'], timeoutMs: 45_000 },
    { operations: ['Read', 'DescribeConfigs'], timeoutMs: SESSION_MS },
  ] as const)(
    'counts on sessions of $timeoutMs ms if it has $operations for the group',
    async ({ operations, timeoutMs }) => {
      const name = operations.join('-');
      for (const operation of operations) await allow(cluster, 'ANONYMOUS', operation, { group: name });
      await using group = await groupNamed(name);
      const [member] = await Promise.all([group.join(), joinJava(group, kafka, CONSUMER)]);
      await group.settle();

      expect(member.eventsOf('session:connected').at(-1)).toMatchObject({ timeoutMs });
      expect(await group.flaws()).toEqual(FLAWLESS);
      expect(fallbacksIn(group)).toEqual([]);
    },
  );

  it('goes on with its other topics while it may not describe one, which would fail all its heartbeats', async () => {
    for (const topic of ['granted', 'withdrawn']) await cluster.createTopic(topic);
    await allow(cluster, 'somebody', 'Read', { topic: 'granted' });
    await using group = await groupNamed('topics');
    await joinJava(group, kafka, CONSUMER);
    const member = await group.join({
      topics: { [group.topic]: 1, granted: 1, withdrawn: 1 },
      properties: { 'metadata.max.age.ms': 2_000 },
    });
    const untilItOwns = async (...partitions: string[]): Promise<void> => {
      await group.until(`${partitions.join(' ')} and a part of ${group.topic}`, () => {
        const others = member.owned.filter((at) => !at.startsWith(`${group.topic}/`));
        return others.join() === partitions.join() && others.length < member.owned.length;
      });
      await group.progress();
    };
    await untilItOwns('withdrawn/0');
    expect(member.logged.warnings).toContainEqual(
      containing('"granted": the client needs Describe and Read'),
    );

    await allow(cluster, 'ANONYMOUS', 'Read', { topic: 'granted' });
    await untilItOwns('granted/0', 'withdrawn/0');

    await allow(cluster, 'somebody', 'Read', { topic: 'withdrawn' });
    await untilItOwns('granted/0');

    expect(member.eventsOf('session:lost')).toEqual([]);
    // The stream of the withdrawn topic gets an error, unless its partition is revoked first.
    const { errors, ...flaws } = await group.flaws();
    expect({ ...flaws, errors: errors.filter((error) => !String(error).includes('withdrawn')) }).toEqual(
      FLAWLESS,
    );
    expect(fallbacksIn(group)).toEqual([]);
  });
});

it("a member counts on the brokers' maximum for sessions, if that was lowered below the value of its group", async () => {
  await using cluster = await startCluster({ on: 'real', kraft: true, kafka: '4.4.0' });
  await using group = await TestGroup.on(cluster, { membership: 'coordinator', properties: CONSUMER });
  await setGroupConfig(cluster, group.name, 'consumer.session.timeout.ms', String(SESSION_MS));
  await cluster.stopBroker(1);
  const lowered = ['min.', '', 'max.'].map((kind) => `group.consumer.${kind}session.timeout.ms=15000\n`);
  appendFileSync(`${cluster.directory}/broker-1.properties`, lowered.join(''));
  await cluster.startBroker(1);
  const member = await group.join();
  await group.settle();
  expect(member.eventsOf('session:connected').at(-1)).toMatchObject({ timeoutMs: 15_000 });
});
