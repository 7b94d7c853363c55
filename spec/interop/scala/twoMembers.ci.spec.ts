import { once } from 'node:events';

import zookeeperClient, { type ACL, type Client, type Exception, type Stat } from 'node-zookeeper-client';

import type { Receiver } from '../../support/checker/deliveries';
import { joinScala } from '../../support/clients/joinScala';
import type { RealCluster } from '../../support/cluster/RealCluster';
import { startCluster } from '../../support/cluster/startCluster';
import type { ZookeeperAdmin, ZookeeperNodeState } from '../../support/cluster/ZookeeperAdmin';
import { FLAWLESS, NO_AUTO_COMMIT, TestGroup } from '../../support/group/TestGroup';
import { JvmMember, type JvmMemberOptions } from '../../support/jvm/JvmMember';
import { NodeMember, type NodeMemberOptions } from '../../support/members/NodeMember';
import { asText, ownersOf, rangeOf } from '../../support/ownership';
import { Producer } from '../../support/produce/Producer';
import { waitFor, withDeadline } from '../../support/waitFor';
import { isFull } from '../../support/isFull';

const LIMIT_MS = 90_000;

function start(
  kind: 'jvm' | 'node',
  options: JvmMemberOptions & NodeMemberOptions,
): Promise<JvmMember | NodeMember> {
  return kind === 'jvm' ? JvmMember.start(options) : NodeMember.start(options);
}

/** The client's types do not describe the contents of an ACL. */
function textOf(acl: unknown): string {
  const { permission, id } = acl as { permission: number; id: { scheme: string; id: string } };
  return `${id.scheme}:${id.id}:${permission}`;
}

/** ACLs as text. ZookeeperAdmin cannot read them. */
async function aclsOf(connect: string, paths: readonly string[]): Promise<string[][]> {
  const client: Client = zookeeperClient.createClient(connect, { sessionTimeout: 10_000 });
  const connected = once(client, 'connected');
  client.connect();
  await withDeadline(connected, LIMIT_MS, 'connection to ZooKeeper');
  try {
    const responses = paths.map(
      (path) =>
        new Promise<string[]>((resolve, reject) => {
          client.getACL(path, (error: Error | Exception | null, acls: ACL[], stat: Stat) => {
            const failure: unknown = error;
            if (error) reject(failure);
            else resolve([...acls.map(textOf), `version ${stat.aversion}`]);
          });
        }),
    );
    return await withDeadline(Promise.all(responses), LIMIT_MS, `ACLs of ${paths.join(' ')}`);
  } finally {
    const gone = once(client, 'disconnected');
    client.close();
    await withDeadline(gone, LIMIT_MS, 'end of the session');
  }
}

describe.each([{ kafka: '0.8.2.2', brokers: 3 }, ...(isFull() ? [{ kafka: '3.9.1', brokers: 2 }] : [])])(
  'a JVM member (0.8.2.2) and a Node member in one group on Kafka $kafka',
  ({ kafka, brokers }) => {
    const PARTITIONS = 7;
    let cluster: RealCluster;
    let producer: Producer;
    let zookeeper: ZookeeperAdmin;

    beforeAll(async () => {
      cluster = await startCluster({ on: 'real', kafka, brokers });
      producer = new Producer({ brokers: cluster.brokers });
      zookeeper = await cluster.zookeeper();
    });

    afterAll(async () => {
      producer.close();
      await zookeeper.close();
      await cluster.stop();
    });

    /** Options for a member of either kind with one stream; the topic is named after the group. */
    const options = (group: string): JvmMemberOptions & NodeMemberOptions => ({
      zookeeperConnect: cluster.zookeeperConnect,
      group,
      topics: { [group]: 1 },
    });

    async function stateOf(path: string): Promise<ZookeeperNodeState> {
      const state = await zookeeper.get(path);
      if (state === null) throw new Error(`${path} does not exist`);
      return state;
    }

    it('share the partitions and lose nothing while each of them joins, leaves and crashes', async () => {
      await using group = await TestGroup.on(cluster, { partitions: PARTITIONS, load: true });
      const jvm = await joinScala(group);
      await group.settle();
      const node = await group.joinProcess({ properties: NO_AUTO_COMMIT });
      await group.settle();
      await group.leave(node);
      await group.settle();
      await group.joinProcess({ properties: NO_AUTO_COMMIT });
      await group.settle();
      await group.leave(jvm);
      await group.settle();
      const killed = await joinScala(group);
      await group.settle();
      await group.kill(killed);
      await group.settle();

      expect(await group.end()).toEqual(FLAWLESS);
      await group.untilStored();
    });

    it('assign partitions to several streams each, sorted by thread id as text', async () => {
      const group = 'threads';
      await cluster.createTopic(group, { partitions: PARTITIONS });
      const twelve = { ...options(group), topics: { [group]: 4 } };
      await using jvm = await JvmMember.start({ ...twelve, properties: { 'consumer.id': 'm-10' } });
      await using node = await NodeMember.start({ ...twelve, properties: { 'consumer.id': 'm-2' } });
      const threads = [jvm, node].flatMap(({ consumerId }) => [0, 1, 2, 3].map((n) => `${consumerId}-${n}`));
      const wanted = rangeOf(group, PARTITIONS, threads);
      await waitFor(async () => asText(await ownersOf(zookeeper, group, [group])) === asText(wanted), {
        timeoutMs: LIMIT_MS,
        description: 'the owners',
        details: () => `${jvm.log}\n${node.log}`,
      });
      await waitFor(() => jvm.owned.size === 4, {
        timeoutMs: LIMIT_MS,
        description: 'the four partitions of the JVM member',
      });
      expect(node.owned.size).toBe(3);
      for (let partition = 0; partition < PARTITIONS; partition += 1) {
        await producer.send(group, partition, [{ key: 'k', value: String(partition) }]);
      }
      await waitFor(() => jvm.messages.length + node.messages.length >= PARTITIONS, {
        timeoutMs: LIMIT_MS,
        description: 'one message from each partition',
      });
      const byThread = [...jvm.messages, ...node.messages].map(
        ({ partition, threadId }) => [`${group}/${partition}`, threadId] as const,
      );
      expect(new Map(byThread)).toEqual(wanted);
      expect(byThread).toHaveLength(PARTITIONS);
      await node.stop();
      await jvm.stop();
    });

    it('write identical registrations, owner nodes, offsets and parent nodes, with the same types and ACLs', async () => {
      const group = 'bytes';
      // Each member creates all nodes of a separate group.
      const nodes = new Map<string, Map<string, object>>();
      for (const kind of ['jvm', 'node'] as const) {
        const own = `${group}-${kind}`;
        await cluster.createTopic(own, { partitions: 13 }); // the last one stays empty
        const settings = { ...options(own), topics: { [own]: 2 }, properties: { 'consumer.id': 'me' } };
        await using member = await start(kind, settings);
        for (let partition = 0; partition < 12; partition += 1) {
          await producer.send(own, partition, [{ value: 'a' }, { value: 'b' }]);
        }
        await waitFor(() => member.messages.length === 24, {
          timeoutMs: LIMIT_MS,
          description: '24 messages',
          details: () => member.log,
        });
        const described = new Map<string, object>();
        const sessions = new Set<string>();
        const collect = async (): Promise<void> => {
          const all = [...(await zookeeper.tree(`/consumers/${own}`)).keys()];
          // Only our members announce themselves.
          const paths = all.filter((path) => !path.startsWith(`/consumers/${own}/patient`));
          const acls = await aclsOf(cluster.zookeeperConnect, paths);
          for (const [index, path] of paths.entries()) {
            const { data, ephemeralOwner } = await stateOf(path);
            if (ephemeralOwner !== '0x0') sessions.add(ephemeralOwner);
            const text = (data?.toString('latin1') ?? '').replaceAll(own, 'GROUP');
            described.set(path.replaceAll(own, 'GROUP'), {
              data: text.replace(/"timestamp":"\d{13}"/, '"timestamp":"MASKED"'),
              kind: ephemeralOwner === '0x0' ? 'persistent' : 'ephemeral',
              acl: acls[index],
            });
          }
        };
        await collect();
        expect(sessions.size).toBe(1); // one session owns all ephemeral nodes
        await member.stop();
        await collect(); // now with all offsets; the earlier descriptions of the ephemeral nodes remain
        nodes.set(kind, described);
      }

      const ofJvm = nodes.get('jvm') ?? new Map<string, object>();
      const ofNode = nodes.get('node') ?? new Map<string, object>();
      const lines = (map: Map<string, object>): string[] =>
        Array.from(map, ([path, node]) => `${path} ${JSON.stringify(node)}`).sort();
      expect(lines(ofNode)).toEqual(lines(ofJvm));
      // The group node, its three children, one member, the topic's two parent nodes, and 13 owners and 13 offsets.
      expect(ofNode.size).toBe(1 + 3 + 1 + 2 + 2 * 13);

      // The nodes to compare did exist.
      expect(ofJvm.get('/consumers/GROUP/ids/GROUP_me')).toEqual({
        data: '{"version":1,"subscription":{"GROUP":2},"pattern":"static","timestamp":"MASKED"}',
        kind: 'ephemeral',
        acl: ['world:anyone:31', 'version 0'],
      });
      expect(ofJvm.get('/consumers/GROUP/owners/GROUP/11')).toMatchObject({
        data: 'GROUP_me-1',
        kind: 'ephemeral',
      });
      expect(ofJvm.get('/consumers/GROUP/offsets/GROUP/11')).toMatchObject({ data: '2', kind: 'persistent' });
      expect(ofJvm.get('/consumers/GROUP/offsets/GROUP/12')).toMatchObject({ data: '0' });
      expect(ofJvm.get('/consumers/GROUP/owners')).toMatchObject({ data: '', kind: 'persistent' });
    });

    it('continue from the offsets that the other committed', async () => {
      const group = 'handover';
      await cluster.createTopic(group, { partitions: PARTITIONS });
      const members: Receiver[] = [];
      let count = 0;
      for (const kind of ['node', 'jvm', 'node', 'jvm'] as const) {
        for (let partition = 0; partition < PARTITIONS; partition += 1) {
          const value = `${kind} ${count}`;
          await producer.send(group, partition, [{ value }, { value: null }]);
        }
        count += 1;
        await using member = await start(kind, options(group));
        members.push(member);
        await waitFor(() => member.messages.length === 2 * PARTITIONS, {
          timeoutMs: LIMIT_MS,
          description: `messages of the ${kind} member`,
          details: () => `${member.messages.length} messages\n${member.log}`,
        });
        await member.stop();
        expect(member.messages).toHaveLength(2 * PARTITIONS);
        expect(new Set(member.messages.map(({ offset }) => offset))).toEqual(
          new Set([2 * count - 2, 2 * count - 1]),
        );
      }
      expect(members).toHaveLength(4);
    });
  },
);
