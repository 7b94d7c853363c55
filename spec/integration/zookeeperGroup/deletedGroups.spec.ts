import { startCluster } from '../../support/cluster/startCluster';
import type { TestCluster } from '../../support/cluster/TestCluster';
import type { ZookeeperAdmin } from '../../support/cluster/ZookeeperAdmin';
import { LocalMember } from '../../support/members/LocalMember';
import { Producer } from '../../support/produce/Producer';
import { waitFor } from '../../support/waitFor';
import { deleteGroup, deleteGroupTopic, deleteTopicOfAllGroups } from '../support/deleteGroups';
import { LIMIT_MS, PROPERTIES, sendMessages, TWO_BROKERS, untilOwners } from '../support/originalSetUp';

/** The nodes of a topic with two partitions after a member has read both up to offset 3 and shut down. */
const LEFT = {
  owners: [],
  offsets: [
    ['0', '3'],
    ['1', '3'],
  ],
};
const NOTHING = { owners: null, offsets: null };

let cluster: TestCluster;
let producer: Producer;
let zookeeper: ZookeeperAdmin;
/** The prefix of the current test's groups and topics. */
let name: string;
let tests = 0;

beforeAll(async () => {
  // Brokers before 1.0 delete no topic by default.
  cluster = await startCluster({
    on: 'both',
    ...TWO_BROKERS,
    brokerProperties: { 'delete.topic.enable': 'true' },
  });
  producer = new Producer({ brokers: cluster.brokers });
  zookeeper = await cluster.zookeeper();
});

afterAll(async () => {
  producer.close();
  await zookeeper.close();
  await cluster.stop();
});

beforeEach(() => {
  tests += 1;
  name = `test${tests}`;
});

/** A topic with three messages in each of its two partitions. */
async function filledTopic(suffix: string): Promise<string> {
  const topic = `${name}-${suffix}`;
  await cluster.createTopic(topic, { partitions: 2 });
  await sendMessages(producer, topic, { count: 3, text: topic });
  return topic;
}

/** Starts a member, and resolves when it has read all messages of the topics: three per partition. */
async function memberOf(group: string, topics: readonly string[]): Promise<LocalMember> {
  const member = await LocalMember.start({
    zookeeperConnect: cluster.zookeeperConnect,
    group,
    topics: Object.fromEntries(topics.map((topic) => [topic, 1])),
    properties: { ...PROPERTIES, 'consumer.id': 'consumer' },
  });
  await waitFor(() => member.messages.length >= topics.length * 6, {
    timeoutMs: LIMIT_MS,
    description: `all messages of ${topics.join()}`,
  });
  return member;
}

/** Lets the only member of a group read the topics and leave. */
async function leftBy(group: string, topics: readonly string[]): Promise<string> {
  await (await memberOf(group, topics)).stop();
  return group;
}

/** The owned partitions and committed offsets of a group's topic in ZooKeeper; null for a missing node. */
async function nodesOf(group: string, topic: string): Promise<{ owners: unknown; offsets: unknown }> {
  const owners = `/consumers/${group}/owners/${topic}`;
  const offsets = `/consumers/${group}/offsets/${topic}`;
  const positions = (await zookeeper.children(offsets)).map(async (partition) => {
    return [partition, (await zookeeper.get(`${offsets}/${partition}`))?.data?.toString()];
  });
  return {
    owners: (await zookeeper.exists(owners)) ? await zookeeper.children(owners) : null,
    offsets: (await zookeeper.exists(offsets)) ? await Promise.all(positions) : null,
  };
}

it('deleting a group whose members have left removes all its nodes, and none of another group', async () => {
  const topic = await filledTopic('a');
  const doomed = await leftBy(`${name}-doomed`, [topic]);
  const other = await leftBy(`${name}-other`, [topic]);
  expect(await nodesOf(doomed, topic)).toEqual(LEFT);

  expect(await deleteGroup(zookeeper, doomed)).toBe(true);
  expect(await zookeeper.exists(`/consumers/${doomed}`)).toBe(false);
  expect(await nodesOf(other, topic)).toEqual(LEFT);
});

it('a group that has a member is not deleted, nor are its owner nodes', async () => {
  const topic = await filledTopic('a');
  const group = `${name}-active`;
  await using member = await memberOf(group, [topic]);
  const before = (await nodesOf(group, topic)).owners;

  expect(await deleteGroup(zookeeper, group)).toBe(false);
  expect((await nodesOf(group, topic)).owners).toEqual(before);
  expect(before).toEqual(['0', '1']);
  await member.stop();
  expect(await nodesOf(group, topic)).toEqual(LEFT);
});

it('deleting the only topic of a group deletes the group', async () => {
  const topic = await filledTopic('a');
  const doomed = await leftBy(`${name}-doomed`, [topic]);
  const other = await leftBy(`${name}-other`, [topic]);

  expect(await deleteGroupTopic(zookeeper, doomed, topic)).toBe(true);
  expect(await zookeeper.exists(`/consumers/${doomed}`)).toBe(false);
  expect(await nodesOf(other, topic)).toEqual(LEFT);
});

it('deleting one topic of a group keeps its other topics', async () => {
  const [topic, kept] = [await filledTopic('a'), await filledTopic('kept')];
  const group = await leftBy(`${name}-group`, [topic, kept]);
  const other = await leftBy(`${name}-other`, [topic, kept]);

  expect(await deleteGroupTopic(zookeeper, group, topic)).toBe(true);
  expect(await nodesOf(group, topic)).toEqual(NOTHING);
  expect(await nodesOf(group, kept)).toEqual(LEFT);
  expect(await nodesOf(other, topic)).toEqual(LEFT);
});

it('a topic of a group that has a member is not deleted', async () => {
  const [topic, kept] = [await filledTopic('a'), await filledTopic('kept')];
  const group = `${name}-active`;
  await using member = await memberOf(group, [topic, kept]);

  expect(await deleteGroupTopic(zookeeper, group, topic)).toBe(false);
  await member.stop();
  expect(await nodesOf(group, topic)).toEqual(LEFT);
  expect(await nodesOf(group, kept)).toEqual(LEFT);
});

it('deleting a topic from all groups affects only groups without members', async () => {
  const [topic, kept] = [await filledTopic('a'), await filledTopic('kept')];
  const first = await leftBy(`${name}-first`, [topic]);
  const second = await leftBy(`${name}-second`, [topic, kept]);
  await using member = await memberOf(`${name}-active`, [topic]);

  await deleteTopicOfAllGroups(zookeeper, topic);
  expect(await zookeeper.exists(`/consumers/${first}`)).toBe(false);
  expect(await nodesOf(second, topic)).toEqual(NOTHING);
  expect(await nodesOf(second, kept)).toEqual(LEFT);
  await member.stop();
  expect(await nodesOf(`${name}-active`, topic)).toEqual(LEFT);
});

it('a topic that was deleted and created again is read from its start, with new owners and offsets', async () => {
  const topic = await filledTopic('a');
  const group = await leftBy(`${name}-group`, [topic]);
  await cluster.deleteTopic(topic);
  await deleteTopicOfAllGroups(zookeeper, topic);
  expect(await nodesOf(group, topic)).toEqual(NOTHING);

  await filledTopic('a');
  await using member = await memberOf(group, [topic]);
  await untilOwners(cluster, { group, topic }, [`${group}_consumer-0`, `${group}_consumer-0`]);
  await member.stop();
  expect(member.messages.map(({ offset }) => offset).sort()).toEqual([0, 0, 1, 1, 2, 2]);
  expect(await nodesOf(group, topic)).toEqual(LEFT);
});
