import type { KafkaStream } from '../../../lib';
import { startCluster } from '../../support/cluster/startCluster';
import { addressOf, membershipOf, SETTINGS, type Kind } from '../../support/group/everyKind';
import { TestGroup } from '../../support/group/TestGroup';
import type { LocalMember } from '../../support/members/LocalMember';
import { SHORT_CONSUMER_SESSIONS, SHORT_SESSION_MS } from '../support/coordinatorOptions';

const VALUES = ['a', 'b', 'c'];
const GROUPS: readonly Kind[] = ['zookeeper', 'coordinator', 'consumer'];

/** A group whose topic "t" has one partition with `VALUES`. */
async function groupOf(kind: Kind) {
  const cluster = await startCluster(
    kind === 'consumer' ? { kafka: '4', brokerProperties: SHORT_CONSUMER_SESSIONS } : { kafka: '3.9' },
  );
  const properties = {
    ...SETTINGS[kind],
    ...(kind === 'groupless' && addressOf(cluster)),
    ...(kind === 'coordinator' && { 'session.timeout.ms': 6000 }),
    'zookeeper.session.timeout.ms': SHORT_SESSION_MS,
    'metadata.max.age.ms': 500,
    'auto.commit.interval.ms': 600_000,
  };
  const group = await TestGroup.on(cluster, { membership: membershipOf(kind), topics: { t: 1 }, properties });
  cluster.produce('t', VALUES);
  return {
    cluster,
    group,
    async [Symbol.asyncDispose]() {
      await group[Symbol.asyncDispose]();
      await cluster.stop();
    },
  };
}

/** Reads all streams of the member to their ends. */
async function readAll(member: LocalMember): Promise<string[]> {
  const values: string[] = [];
  const read = (stream: KafkaStream): Promise<void> =>
    stream.forEach(({ value }) => values.push(String(value)), { until: 'end' });
  await Promise.all([...member.streams.values()].flat().map(read));
  return values;
}

describe.each<Kind>([...GROUPS, 'groupless'])('a loop with until, in a member of the kind %s', (kind) => {
  it('rejects if its topic does not exist, and reads it once it does', async () => {
    await using scene = await groupOf(kind);
    const member = await scene.group.join({ topics: { missing: 1 }, consume: false });
    await expect(member.stream().messages({ until: 'end' }).next()).rejects.toMatchObject({
      code: 'BROKER_ERROR',
      message: expect.stringContaining('topic "missing" does not exist') as string,
      context: { topic: 'missing' },
    });

    const reading = readAll(member);
    scene.cluster.createTopic('missing');
    scene.cluster.produce('missing', VALUES);
    expect(await reading).toEqual(VALUES);
  });

  it('ends in spare streams, also after the member has caught up', async () => {
    await using scene = await groupOf(kind);
    const member = await scene.group.join({ topics: { t: 3 }, consume: false });
    expect(await readAll(member)).toEqual(VALUES);
    expect(await readAll(member)).toEqual([]);
  });
});

describe.each(GROUPS)('a loop with until, in a member of the kind %s that gets no partition', (kind) => {
  // In ZooKeeper, the first consumer id gets the partition.
  const FIRST = { properties: { 'consumer.id': 'a', 'auto.commit.interval.ms': 600_000 } };
  const SECOND = { properties: { 'consumer.id': 'b' }, consume: false };

  it('reads what a crashed predecessor has not committed', async () => {
    await using scene = await groupOf(kind);
    const crashed = await scene.group.joinProcess(FIRST);
    await scene.group.until('the first run', () => crashed.messages.length > 0);
    await crashed.kill();
    expect(await readAll(await scene.group.join(SECOND))).toEqual(VALUES);
  });

  it('ends if the owner is alive', async () => {
    await using scene = await groupOf(kind);
    const owner = await scene.group.join(FIRST);
    await scene.group.until('the owner to read', () => owner.messages.length === VALUES.length);
    expect(await readAll(await scene.group.join(SECOND))).toEqual([]);
  });
});

// The coordinator of a mixed group answers a JoinGroup at once, without waiting for the other members.
it('a loop with until, in a classic member, reads what a crashed member with the consumer protocol has left', async () => {
  await using scene = await groupOf('consumer');
  const crashed = await scene.group.joinProcess();
  await scene.group.until('the first run', () => crashed.messages.length > 0);
  await crashed.kill();
  const classic = await scene.group.join({
    properties: {
      'group.protocol': 'classic',
      'rebalance.protocol': 'eager',
      'session.timeout.ms': 6000,
      'heartbeat.interval.ms': 100,
    },
    consume: false,
  });
  expect(await readAll(classic)).toEqual(VALUES);
});

it('a loop with until ends if its topic filter matches nothing', async () => {
  await using scene = await groupOf('coordinator');
  const member = await scene.group.join({ filter: { whitelist: 'other.*' }, consume: false });
  expect(await readAll(member)).toEqual([]);
});
