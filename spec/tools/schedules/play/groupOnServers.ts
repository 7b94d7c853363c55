/**
 * Reads and changes the group's state directly on the servers, without a connector. The library under test is used here
 * only to decode ConsumerGroupDescribe responses.
 */
import { CONSUMER_GROUP_DESCRIBE } from '../../../../lib/kafka/protocol/consumerGroupDescribe';
import { ByteReader as FlexibleReader } from '../../../../lib/kafka/protocol/encoding/ByteReader';
import { ZookeeperAdmin } from '../../../support/cluster/ZookeeperAdmin';
import { GroupOffsets } from '../../../support/GroupOffsets';
import { BrokerConnection } from '../../../support/produce/BrokerConnection';
import { ByteWriter, type ByteReader } from '../../../support/produce/bytes';
import type { Request } from '../../../support/produce/requests';
import { WAIT_LIMIT_MS, waitFor } from '../../../support/waitFor';
import { nowMs, type MigrationState, type Survey } from '../check/History';
import { assignedIn } from '../network/groupBytes';
import { GROUP, type Action, type GroupPlan, type Schedule } from '../plan/Schedule';
import type { Journal } from './Journal';
import type { Servers } from './World';

const [OFFSET_COMMIT, LEAVE_GROUP, DESCRIBE_GROUPS] = [8, 13, 15];
const OWNERS = `/consumers/${GROUP}/owners`;

/** An offset beyond the end of every log. */
const STALE_OFFSET = 1_000_000;

interface GroupState {
  readonly registered: readonly string[];
  readonly owned: readonly { readonly partition: string; readonly member: string }[];
}

export async function groupOnServers(
  servers: Servers,
  { membership, hasConsumerProtocol }: GroupPlan,
): Promise<GroupState & Pick<Survey, 'migration'>> {
  if (membership === 'zookeeper') return groupInZookeeper(servers);
  if (hasConsumerProtocol === true) return (await convertedGroup(servers)) ?? groupAtCoordinator(servers);
  if (membership === 'coordinator') return groupAtCoordinator(servers);
  const { phase, goal } = await migrationOf(servers);
  const sides = [await groupInZookeeper(servers), await groupAtCoordinator(servers)] as const;
  const [own, other] = goal === 'zookeeper' ? sides : [sides[1], sides[0]];
  return { ...own, migration: { phase, goal, onOtherSide: other.registered } };
}

async function migrationOf({ cluster }: Servers): Promise<Record<'phase' | 'goal', MigrationState['phase']>> {
  await using zookeeper = await ZookeeperAdmin.connect(cluster.zookeeperConnect);
  const node = await zookeeper.get(`/consumers/${GROUP}/migration`);
  const state = node && (JSON.parse(String(node.data)) as MigrationState);
  return state === null || state.phase === 'finished' ? { phase: 'finished', goal: 'finished' } : state;
}

/** Writes `STALE_OFFSET` for each topic into the offset store (ZooKeeper or Kafka) that the group does not use. */
export async function storeStaleOffsets(servers: Servers, { group, topics }: Schedule): Promise<void> {
  await using zookeeper = await ZookeeperAdmin.connect(servers.cluster.zookeeperConnect);
  for (const topic of Object.keys(topics)) {
    if (group.store === 'kafka') {
      const folder = `/consumers/${GROUP}/offsets/${topic}`;
      await zookeeper.mkdirp(folder);
      await zookeeper.create(`${folder}/0`, String(STALE_OFFSET));
    } else
      await waitFor(() => commitStaleOffset(servers, topic), { description: 'a stale offset to be stored' });
  }
}

/**
 * Commits `STALE_OFFSET` for partition 0, and resolves with whether it was stored. Uses OffsetCommit version 2, which
 * all releases that support a migration accept.
 */
function commitStaleOffset(servers: Servers, topic: string): Promise<boolean> {
  const nobody = new ByteWriter().string(GROUP).int32(-1).string('').int64(-1);
  const body = nobody.int32(1).string(topic).int32(1).int32(0).int64(STALE_OFFSET).string('').toBuffer();
  const read = (response: ByteReader): boolean => {
    response.int32(); // one topic
    response.string();
    response.int32(); // one partition
    response.int32();
    return response.int16() === 0;
  };
  return askCoordinator(servers, { apiKey: OFFSET_COMMIT, apiVersion: 2, body, read });
}

async function groupInZookeeper({ cluster }: Servers): Promise<GroupState> {
  await using zookeeper = await ZookeeperAdmin.connect(cluster.zookeeperConnect);
  const registered = (await zookeeper.children(`/consumers/${GROUP}/ids`)).map(nameIn);
  return { registered, owned: await ownerNodes(zookeeper) };
}

/** Deletes one of the member's owner nodes. Does nothing if the member has none. */
export async function deleteOwnerNode(
  { cluster }: Servers,
  { member, pick }: Extract<Action, { kind: 'delete owner node' }>,
  record: Journal['record'],
): Promise<void> {
  await using zookeeper = await ZookeeperAdmin.connect(cluster.zookeeperConnect);
  const own = (await ownerNodes(zookeeper)).filter((node) => node.member === member);
  const node = own.at(pick % own.length);
  if (node === undefined) return;
  const atMs = nowMs();
  await zookeeper.removeRecursive(`${OWNERS}/${node.partition}`);
  record({ type: 'owner node disappeared', ...node }, atMs);
}

async function ownerNodes(zookeeper: ZookeeperAdmin): Promise<GroupState['owned']> {
  return [...(await zookeeper.tree(OWNERS))].flatMap(([path, thread]) => {
    const partition = /\w+\/\d+$/.exec(path)?.[0];
    return partition === undefined ? [] : [{ partition, member: nameIn(thread) }];
  });
}

function nameIn(id: string): string {
  return /_(m\d+)/.exec(id)?.[1] ?? id;
}

async function groupAtCoordinator(servers: Servers): Promise<GroupState> {
  const body = new ByteWriter().int32(1).string(GROUP).toBuffer();
  const members = await askCoordinator(servers, {
    apiKey: DESCRIBE_GROUPS,
    apiVersion: 0,
    body,
    read: readMembers,
  });
  return {
    registered: members.map(({ member }) => member),
    owned: members.flatMap(({ member, partitions }) =>
      partitions.map((partition) => ({ partition, member })),
    ),
  };
}

/** Describes a group that uses `group.protocol=consumer`. Resolves with null if it is a classic group at the moment. */
async function convertedGroup(servers: Servers): Promise<GroupState | null> {
  const body = new ByteWriter().noTags().compactLength(1).compactString(GROUP).int8(0).noTags().toBuffer();
  const read = (response: ByteReader) => {
    const reader = new FlexibleReader(response.rest(), 0, true);
    reader.tags();
    return CONSUMER_GROUP_DESCRIBE.response.read(reader).groups[0];
  };
  const group = await askCoordinator(servers, {
    apiKey: CONSUMER_GROUP_DESCRIBE.key,
    apiVersion: 0,
    body,
    read,
  });
  if (group?.errorCode !== 0) return null;
  return {
    registered: group.members.map(({ clientId }) => clientId),
    owned: group.members.flatMap(({ clientId: member, assignment }) =>
      assignment.topicPartitions.flatMap(({ topicName, partitions }) =>
        partitions.map((n) => ({ partition: `${topicName}/${n}`, member })),
      ),
    ),
  };
}

/** Ends a member's session early, as an operator's tool can. */
export async function removeMember(servers: Servers, memberId: string): Promise<void> {
  const body = new ByteWriter().string(GROUP).string(memberId).toBuffer();
  await askCoordinator(servers, { apiKey: LEAVE_GROUP, apiVersion: 0, body, read: () => null });
}

async function askCoordinator<T>({ cluster }: Servers, request: Request<T>): Promise<T> {
  const coordinator = await new GroupOffsets(cluster.brokers, GROUP).coordinator();
  const connection = new BrokerConnection(coordinator, { timeoutMs: WAIT_LIMIT_MS });
  try {
    return await connection.ask(request);
  } finally {
    connection.close();
  }
}

function readMembers(response: ByteReader): { member: string; partitions: string[] }[] {
  response.int32(); // one group
  response.int16(); // after an error, the list is empty
  for (let skipped = 0; skipped < 4; skipped += 1) response.string(); // name, state, protocol type, protocol
  return response.array(() => {
    response.string(); // member id
    const member = response.string();
    response.string(); // host
    response.bytes(); // subscription
    return { member, partitions: assignedIn(response.bytes()) };
  });
}
