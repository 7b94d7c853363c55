import type { MetadataCache } from '../cluster/MetadataCache';
import { ConnectorError } from '../common/errors';
import { groupBy } from '../common/groupBy';
import { messagesOf, orNull } from '../common/orError';
import { keyOf, shortList } from '../common/partitionNames';
import type { Assignment } from '../group/Assignor';
import { consumerOfThread } from '../group/consumerId';
import { THREAD_RANGE } from '../group/rangeAssignor';
import { THREAD_ROUND_ROBIN } from '../group/zookeeper/assignors';
import type { ClusterAccess } from './cluster/ClusterAccess';
import { unknownTopic } from './cluster/logOffsets';
import { topicsOfMembers } from './groups/coordinatedMembers';
import type { GroupInKafka } from './groups/kafkaGroups';
import { hasMoved, isUnderWay, notMigrating, phaseOf } from './groups/migrationState';
import { byPartition, kindOf } from './groups/committedOffsets';
import {
  assertExists,
  membersOf,
  readGroup,
  subscribedTopics,
  warnOfWaitingMembers,
  type GroupRecord,
} from './groups/readGroups';
import type { OwnerNode, ZookeeperGroup } from './groups/zookeeperGroup';
import type { Finding, Verification } from './types';

type Owners = Pick<Verification, 'assignor' | 'partitions' | 'findings'>;

export const TWO_KINDS =
  'the group has members in ZooKeeper and at the coordinator, which do not see each other, so messages are read twice: stop one kind';

const UNCHECKED: Owners = { assignor: null, partitions: 0, findings: [] };

/**
 * The assignors that a ZooKeeper group may use. All are tried, because ZooKeeper does not record which one the members
 * use.
 */
const ASSIGNORS = [THREAD_RANGE, ...Object.values(THREAD_ROUND_ROBIN)];

export async function verifyGroup(access: ClusterAccess, group: string): Promise<Verification> {
  const record = await readGroup(access, group);
  assertExists(access, record);
  warnOfWaitingMembers(access, record);
  return verificationOf(access, record);
}

/** Verifies a group from a record that was already read. It sends no requests. */
export async function verificationOf(access: ClusterAccess, record: GroupRecord): Promise<Verification> {
  const { group, zookeeper } = record;
  const owners = await checkOwners(record, orNull(access.metadata));
  const findings = [
    ...(zookeeper === null ? [] : staleNodes(zookeeper, access.config['zookeeper.connect'])),
    ...absentTopics(record, orNull(access.metadata)),
    ...gapsAfterSwitch(record, orNull(access.metadata)),
    ...owners.findings,
  ];
  const errors = messagesOf([...record.errors, zookeeper?.subscribed]);
  return {
    group,
    migrationPhase: phaseOf(record),
    ok: findings.length === 0 && errors.length === 0,
    ...owners,
    findings,
    errors,
  };
}

function absentTopics(record: GroupRecord, metadata: MetadataCache | null): Finding[] {
  return subscribedTopics(record)
    .filter((topic) => metadata?.hasTopic(topic) === false)
    .map((topic) => finding('no-topic', unknownTopic(topic).message));
}

/**
 * Checks a group that has switched from ZooKeeper to the coordinator. It reports members that were left behind in
 * ZooKeeper, and partitions that are not locked there. The migration locks a partition by creating its owner znode.
 * Without that lock, a member in ZooKeeper could consume the partition a second time.
 */
function gapsAfterSwitch(record: GroupRecord, metadata: MetadataCache | null): Finding[] {
  const { zookeeper, kafka } = record;
  if (zookeeper === null || phaseOf(record) !== 'coordinator') return [];
  const nodes = new Map(zookeeper.owners.map((node) => [keyOf(node), node]));
  const topics = new Set([...zookeeper.topicsWithNodes, ...(kafka?.offsets.map(({ topic }) => topic) ?? [])]);
  const unlocked = [...topics]
    .sort()
    .flatMap((topic) => metadata?.partitionsOf(topic).map(keyOf) ?? [])
    .flatMap((key) => {
      const node = nodes.get(key);
      if (node?.isLock === true) return [];
      const why =
        node === undefined
          ? 'so a member in ZooKeeper could read it, too; a running migrating member locks it within seconds'
          : `and is owned in ZooKeeper by ${node.threadId}`;
      return finding('unlocked', `${key} has no lock, ${why}`);
    });
  const leftBehind = notMigrating(record).map((consumerId) =>
    finding(
      'left-behind',
      `${consumerId} is still a member in ZooKeeper, although the group has switched: stop it, or run "migrate back"`,
    ),
  );
  return [...leftBehind, ...unlocked];
}

async function checkOwners(record: GroupRecord, metadata: MetadataCache | null): Promise<Owners> {
  const { zookeeper, kafka, errors } = record;
  const kind = kindOf(record);
  const phase = phaseOf(record);
  if (isUnderWay(phase))
    return only(
      'migrating',
      `the group is in the phase "${phase}" of its migration; "migrate status" shows what it waits for`,
    );
  if ((hasMoved(phase) ? (kafka?.members ?? []) : membersOf(record)).length === 0) {
    if (errors.length > 0) return UNCHECKED;
    const hasOnlyOffsets = kind === 'coordinator' && phase === null && kafka?.isManaged === false;
    return only(
      'no-members',
      hasOnlyOffsets
        ? 'the group only stores its offsets in Kafka; its consumers are stopped, commit without joining, or are members in ZooKeeper'
        : 'the group has no members, so nobody reads its partitions',
    );
  }
  if (kind === 'both') return only('two-kinds', TWO_KINDS);
  if (metadata === null) return UNCHECKED;
  if (kind === 'coordinator' && kafka !== null) return checkAssignments(kafka, metadata);
  return zookeeper === null ? UNCHECKED : checkOwnerNodes(zookeeper, metadata);
}

/**
 * Checks that each partition of a coordinator group is assigned to exactly one member. The coordinator does not
 * guarantee that, because it just stores the assignor's result. Partitions may have been added since the last
 * rebalance, or the assignor may be faulty.
 */
function checkAssignments(group: GroupInKafka, metadata: MetadataCache): Owners {
  const { state, assignor, members, isConverted = false } = group;
  const away = members.filter(({ isAway }) => isAway).map(({ instanceId }) => instanceId ?? '');
  if (away.length > 0) {
    const text = `static members have shut down (${shortList(away)}): nobody reads their partitions until they are back, or their sessions end`;
    return only('rebalancing', text);
  }
  if (state !== 'Stable')
    return only('rebalancing', `the group is rebalancing (${state}); try again in a moment`);
  const owners = groupBy(
    members.flatMap(({ memberId, partitions }) => partitions.map((at) => ({ ...at, memberId }))),
    keyOf,
  );
  const partitions = topicsOfMembers(group)
    .sort()
    .flatMap((topic) => metadata.partitionsOf(topic).map(keyOf));
  const remedy = isConverted
    ? "the coordinator assigns it at a member's next heartbeat"
    : "the group's leader finds it within metadata.max.age.ms";
  const findings = partitions.flatMap((key) => {
    const ids = owners.get(key)?.map(({ memberId }) => memberId) ?? [];
    if (ids.length === 1) return [];
    return ids.length === 0
      ? finding('unowned', `${key} has no owner; if it is new, ${remedy}`)
      : finding('several-owners', `${key} is assigned to ${ids.join(' and ')}`);
  });
  return { assignor, partitions: partitions.length, findings };
}

/**
 * Compares the owner znodes with the result of each possible assignor, and returns the findings for the closest match.
 */
async function checkOwnerNodes(
  { subscribed, owners }: ZookeeperGroup,
  metadata: MetadataCache,
): Promise<Owners> {
  if (ConnectorError.is(subscribed)) return UNCHECKED;
  const topics = await subscribed.subscriptions.assignmentInput(
    new Map(
      subscribed.topics.map((topic) => [
        topic,
        metadata.partitionsOf(topic).map(({ partition }) => partition),
      ]),
    ),
  );
  const live = owners.filter(({ staleness, isLock }) => staleness === null && !isLock);
  return ASSIGNORS.map((assignor) => compare(live, assignor.name, assignor.assign(topics))).reduce(
    (best, next) => (next.findings.length < best.findings.length ? next : best),
  );
}

function compare(nodes: readonly OwnerNode[], assignor: string, assignment: Assignment): Owners {
  const expected = [...assignment].flatMap(([topic, threads]) =>
    Array.from(threads, ([partition, threadId]) => ({ topic, partition, threadId })),
  );
  const actual = new Map(nodes.map((node) => [keyOf(node), node.threadId]));
  const findings: Finding[] = [];
  for (const at of expected.sort(byPartition)) {
    const key = keyOf(at);
    const owner = actual.get(key);
    actual.delete(key);
    const choice = `${assignor} assigns it to ${at.threadId}`;
    if (owner === undefined) findings.push(finding('unowned', `${key} has no live owner; ${choice}`));
    else if (owner !== at.threadId && owner !== consumerOfThread(at.threadId)) {
      findings.push(finding('wrong-owner', `${key} is owned by ${owner}, but ${choice}`));
    }
  }
  for (const [key, owner] of actual)
    findings.push(finding('wrong-owner', `${key} is owned by ${owner}, but is assigned to nobody`));
  return { assignor, partitions: expected.length, findings };
}

function staleNodes({ registrations, owners }: ZookeeperGroup, connect: string): Finding[] {
  const stale = (path: string, why: string, verb = 'delete'): Finding => ({
    code: 'stale-node',
    message: `${path} is stale: ${why}`,
    command: `zookeeper-shell.sh ${shellWord(connect)} ${verb} ${shellWord(path)}`,
  });
  return [
    ...registrations
      .filter(({ isLive }) => !isLive)
      .map(({ path }) => stale(path, 'it belongs to no session')),
    ...[...owners]
      .sort(byPartition)
      // A migration lock has a child znode, so removing it needs `deleteall`.
      .flatMap(({ path, staleness, isLock }) =>
        staleness === null ? [] : stale(path, staleness, isLock ? 'deleteall' : 'delete'),
      ),
  ];
}

/**
 * Quotes text for a shell, to prevent command injection. The text ends up in a command that the operator will paste
 * into a shell. It may contain znode names, which anyone with write access to ZooKeeper can choose.
 */
function shellWord(text: string): string {
  return /^[\w.,:/-]+$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`;
}

function finding(code: Finding['code'], message: string): Finding {
  return { code, message, command: null };
}

function only(code: Finding['code'], message: string): Owners {
  return { ...UNCHECKED, findings: [finding(code, message)] };
}
