import { silentLogger } from '../../../lib/common/logger';
import { LocalMember } from '../../support/members/LocalMember';
import { readOn } from '../../support/members/readOn';
import { OneBroker } from '../../support/OneBroker';
import { waitFor } from '../../support/waitFor';

// Real servers: the embedded brokers have no ACLs or quotas, and do not close idle connections.

jest.setTimeout(180_000);

const LIMIT_MS = 90_000;
const IDLE_MS = 3_000;

/**
 * 0.10.2.2 reports a topic without Describe permission as unknown, which may pass, so that is only a warning. With
 * offsets in Kafka, the coordinator does not know it either.
 */
describe.each([
  ['0.10.2.2', 'kafka', /secret.*Describe permission/, 0],
  ['1.1.1', 'zookeeper', /secret.*Describe and Read permission/, 1],
] as const)('brokers of Kafka %s', (kafka, storage, refusal, errorCount) => {
  let scene: OneBroker;
  /** Sequence number for the nodes that notify brokers of changes. */
  let changes = 1000;

  beforeAll(async () => {
    scene = await OneBroker.start(kafka, {
      'authorizer.class.name': 'kafka.security.auth.SimpleAclAuthorizer',
      'allow.everyone.if.no.acl.found': 'true',
      'connections.max.idle.ms': String(IDLE_MS),
    });
  });

  afterAll(() => scene[Symbol.asyncDispose]());

  /** Gives only this user access to the topic. Clients without a login are ANONYMOUS. */
  async function allow(user: string, topic: string): Promise<void> {
    const acl = { principal: `User:${user}`, permissionType: 'Allow', operation: 'All', host: '*' };
    await scene.zookeeper.mkdirp('/kafka-acl/Topic');
    const path = `/kafka-acl/Topic/${topic}`;
    const data = JSON.stringify({ version: 1, acls: [acl] });
    if (await scene.zookeeper.exists(path)) await scene.zookeeper.set(path, data);
    else await scene.zookeeper.create(path, data);
    await scene.zookeeper.create(`/kafka-acl-changes/acl_changes_000000${(changes += 1)}`, `Topic:${topic}`);
  }

  async function limit(clientId: string, bytesPerSecond: number): Promise<void> {
    const config = { consumer_byte_rate: String(bytesPerSecond) };
    await scene.zookeeper.create(`/config/clients/${clientId}`, JSON.stringify({ version: 1, config }));
    const change = JSON.stringify({ version: 2, entity_path: `clients/${clientId}` });
    await scene.zookeeper.create(`/config/changes/config_change_000000${(changes += 1)}`, change);
  }

  it('refuse access to a topic: the missing right is reported, other streams continue, and the topic is read once access is granted', async () => {
    for (const topic of ['good', 'secret']) {
      await scene.cluster.createTopic(topic);
      await scene.asking.send(topic, 0, [{ value: topic }]);
    }
    await allow('somebody', 'secret');
    await using member = await LocalMember.start({
      zookeeperConnect: scene.cluster.zookeeperConnect,
      group: 'readers',
      consume: false,
      topics: { good: 1, secret: 1 },
      properties: { 'offsets.storage': storage },
    });
    const good = readOn(member, 'good');
    const secret = readOn(member, 'secret');
    await waitFor(() => good.messages.length === 1, {
      timeoutMs: LIMIT_MS,
      description: 'the message of the open topic',
    });
    const reports = (): readonly { message: string }[] =>
      errorCount === 0 ? member.connector.health().problems : secret.errors;
    await waitFor(() => reports().some(({ message }) => refusal.test(message)), {
      timeoutMs: LIMIT_MS,
      description: 'the refusal',
      details: () => JSON.stringify(reports()),
    });
    await allow('ANONYMOUS', 'secret');
    await waitFor(() => secret.messages.length === 1, {
      timeoutMs: LIMIT_MS,
      description: 'the message of the secret topic',
    });
    expect([good.errors, secret.errors.length, good.messages.length]).toEqual([[], errorCount, 1]);
  });

  it('throttle a member over its quota, even for longer than socket.timeout.ms: every message arrives once, and the log gives the reason', async () => {
    const partitions = 4;
    await scene.cluster.createTopic('large', { partitions });
    for (let partition = 0; partition < partitions; partition += 1) {
      for (let n = 0; n < 3; n += 1) {
        await scene.asking.send('large', partition, [{ value: 'x'.repeat(200_000) }]);
      }
    }
    await limit('held-back', 200_000);
    const warnings: string[] = [];
    await using member = await LocalMember.start({
      zookeeperConnect: scene.cluster.zookeeperConnect,
      group: 'held-back',
      topics: { large: 1 },
      properties: { 'client.id': 'held-back', 'socket.timeout.ms': 1000 },
      logger: { ...silentLogger, warn: (message) => void warnings.push(message) },
    });
    await waitFor(() => member.messages.length >= 12, { timeoutMs: LIMIT_MS, description: '12 messages' });
    expect(new Set(member.messages.map(({ partition, offset }) => `${partition}@${offset}`)).size).toBe(12);
    expect(member.messages).toHaveLength(12);
    expect(warnings.filter((text) => text.includes('exceeds its quota'))).toHaveLength(1);
    expect(member.eventsOf('fetch:failed')).toEqual([]);
  });

  it('close an idle connection while the member is paused, without a warning or a failed fetch', async () => {
    await scene.cluster.createTopic('paused');
    const warnings: string[] = [];
    await using member = await LocalMember.start({
      zookeeperConnect: scene.cluster.zookeeperConnect,
      group: 'paused',
      topics: { paused: 1 },
      logger: { ...silentLogger, warn: (message) => void warnings.push(message) },
    });
    const at = [{ topic: 'paused', partition: 0 }];
    await scene.asking.send('paused', 0, [{ value: 'before' }]);
    await waitFor(() => member.messages.length === 1, { timeoutMs: LIMIT_MS, description: 'a message' });
    const before = warnings.length; // about settings
    member.connector.pause(at);
    // The client has no event for a closed idle connection, so wait for longer than the limit.
    await new Promise((resolve) => setTimeout(resolve, 2 * IDLE_MS));
    member.connector.resume(at);
    await scene.asking.send('paused', 0, [{ value: 'after' }]);
    await waitFor(() => member.messages.length === 2, {
      timeoutMs: LIMIT_MS,
      description: 'the next message',
    });
    expect([warnings.slice(before), member.eventsOf('fetch:failed')]).toEqual([[], []]);
  });
});
