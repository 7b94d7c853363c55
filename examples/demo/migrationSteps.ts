import { ConnectorError } from '../../lib';
import { GroupAdmin, type MigrationStatus } from '../../lib/admin';
import { WAIT_LIMIT_MS } from '../../spec/support/waitFor';
import { GROUP, PARTITIONS, threadsOf, TOPIC, type DemoGroup } from './DemoGroup';
import type { Member } from './Member';
import { locksOf, migrationPictureOf, namesAtCoordinator, namesInZookeeper } from './migrationPicture';
import { missingIn, outOfOrderIn, repeatsIn } from './received';
import { seconds, type Screen } from './Screen';
import { startCluster } from './startCluster';

const NAMES = ['member-a', 'member-b'];
const OLD_NAME = 'member-old';
const WAIT = { waitMs: WAIT_LIMIT_MS };
/** Nobody crashes here, and on a busy machine, a short session could expire and repeat messages. */
const LONG_SESSION = { 'zookeeper.session.timeout.ms': '20000' };
/** Shorter than by default, to keep the demo short. */
const HEARTBEAT_MS = 200;
const BACKOFF_MS = 200;
/** How often the old member tries to get partitions before the demo goes on. */
const ATTEMPTS = 3;

interface Stage {
  readonly group: DemoGroup;
  readonly screen: Screen;
  readonly admin: GroupAdmin;
}

/** Runs the steps of `--migrate`. Each step checks what it claims. */
export async function tellMigration(group: DemoGroup, screen: Screen): Promise<void> {
  await startCluster(group, screen, '3.9');
  const { zookeeperConnect, bootstrapServers } = group.cluster;
  const admin = new GroupAdmin({
    'zookeeper.connect': zookeeperConnect,
    'bootstrap.servers': bootstrapServers,
  });
  const stage = { group, screen, admin };
  const old = await join(stage);
  await getReady(stage, old);
  await switchOver(stage);
  await bringBackOldMember(stage);
  await goBack(stage);
  await finish(stage);
  await restartWithoutZookeeper(stage);
  await count(stage);
  screen.heading('Summary');
  screen.detail('Members with group.membership=migrating work in ZooKeeper beside older');
  screen.detail('ones. When all are ready, one command moves the running group and its');
  screen.detail("offsets to the brokers' coordinator, and another one moves it back. An old");
  screen.detail('member that returns gets no partitions. After "finish", the group no longer');
  screen.detail('needs ZooKeeper. In a shell: zkconsumer migrate status|switch|back|finish.');
}

/** Returns the member that cannot migrate. */
async function join({ group, screen }: Stage): Promise<Member> {
  screen.heading(`1. Three members share the group "${GROUP}" in ZooKeeper`);
  screen.detail(`${NAMES.join(' and ')} have group.membership=migrating, ${OLD_NAME} does not`);
  startMigratingMembers(group);
  const old = startOldMember(group);
  screen.live(() => migrationPictureOf(group));
  await group.shared(group.members.flatMap(threadsOf));
  await untilAllRead(group);
  screen.snapshot();
  return old;
}

async function getReady({ group, screen, admin }: Stage, old: Member): Promise<void> {
  screen.heading('2. status: is the group ready?');
  const { obstacles } = await admin.migrationStatus(GROUP);
  for (const obstacle of obstacles) screen.detail(obstacle);
  const refusal = await admin.switchToCoordinator(GROUP).catch((error: unknown) => error);
  screen.verify(
    `the switch is refused while ${OLD_NAME} runs`,
    ConnectorError.is(refusal) && refusal.code === 'MIGRATION_BLOCKED' && refusal.message.includes(OLD_NAME),
  );
  await old.stop();
  await group.shared(runningIn(group).flatMap(threadsOf));
  const status = await admin.migrationStatus(GROUP, WAIT);
  screen.verify(`after ${OLD_NAME} has stopped, all members are ready`, status.ok);
}

async function switchOver(stage: Stage): Promise<void> {
  const { group, screen, admin } = stage;
  screen.heading('3. switch: the running group moves to the coordinator');
  const { validStore } = await move(stage, () => admin.switchToCoordinator(GROUP, WAIT));
  await group.until('the members to leave ZooKeeper', () => namesInZookeeper(group).length === 0);
  screen.snapshot();
  screen.verify('the same two processes read on, at the coordinator', areBoth(namesAtCoordinator(group)));
  screen.verify(
    `Kafka holds the valid offsets of all ${PARTITIONS} partitions`,
    validStore === 'kafka' && group.cluster.committedOffsets(GROUP).get(TOPIC)?.size === PARTITIONS,
  );
}

async function bringBackOldMember({ group, screen }: Stage): Promise<void> {
  screen.heading(`4. ${OLD_NAME} comes back by mistake`);
  const old = startOldMember(group);
  await group.until(`${OLD_NAME} to try ${ATTEMPTS} times`, () =>
    old.stderr.some((line) => line.endsWith(`attempt ${ATTEMPTS + 1}`)),
  );
  await untilAllRead(group);
  screen.snapshot();
  screen.verify(`all ${PARTITIONS} partitions are locked in ZooKeeper`, locksOf(group) === PARTITIONS);
  await old.stop();
  screen.verify(
    `it tried at least ${ATTEMPTS} times, got no message, and was stopped`,
    old.received.length === 0,
  );
}

async function goBack(stage: Stage): Promise<void> {
  const { group, screen, admin } = stage;
  screen.heading('5. back: the group returns to ZooKeeper');
  const { validStore } = await move(stage, () => admin.switchToZookeeper(GROUP, WAIT));
  await group.shared(runningIn(group).flatMap(threadsOf));
  screen.snapshot();
  screen.verify(
    'both members have left the coordinator, and own the partitions again',
    namesAtCoordinator(group).length === 0 && areBoth(namesInZookeeper(group)),
  );
  screen.verify('ZooKeeper holds the valid offsets', validStore === 'zookeeper');
}

async function finish(stage: Stage): Promise<void> {
  const { group, screen, admin } = stage;
  screen.heading('6. switch again, and finish');
  await move(stage, () => admin.switchToCoordinator(GROUP, WAIT));
  await admin.finishMigration(GROUP);
  await untilAllRead(group);
  screen.verify(
    'nothing of the group is left in ZooKeeper',
    ![...group.cluster.znodes().keys()].some((path) => path.startsWith(`/consumers/${GROUP}`)),
  );
}

async function restartWithoutZookeeper({ group, screen }: Stage): Promise<void> {
  screen.heading('7. ZooKeeper is turned off, and both members restart');
  await group.cluster.stopZookeeper();
  const codes = await Promise.all(runningIn(group).map((member) => member.stop()));
  screen.verify('both have stopped with exit code 0', codes.join() === '0,0');
  const members = startMigratingMembers(group);
  await group.until('messages for both members', () => members.every(({ received }) => received.length > 0));
  await untilAllRead(group);
  screen.snapshot();
  screen.verify(
    'with the same settings, they find their group at the coordinator',
    areBoth(namesAtCoordinator(group)),
  );
}

async function count({ group, screen }: Stage): Promise<void> {
  screen.heading('8. The producer stops: has every message arrived once?');
  const { producer, members } = group;
  await producer.stop();
  await group.until('the end of each partition to be committed', () => {
    const committed = group.cluster.committedOffsets(GROUP).get(TOPIC);
    const partitions = group.cluster.describeTopic(TOPIC);
    return partitions.every(({ partition, endOffset }) => committed?.get(partition)?.offset === endOffset);
  });
  // Only then is their output complete.
  await Promise.all(runningIn(group).map((member) => member.stop()));
  screen.still();
  const all = members.flatMap(({ received }) => received);
  const [lost, repeated] = [missingIn(all, producer.produced).length, repeatsIn(all).length];
  screen.detail(`produced ${producer.produced}, received ${all.length}: ${lost} lost, ${repeated} repeated`);
  screen.verify('no message was lost or repeated', lost + repeated === 0);
  const isOrdered = members.every(({ received }) => outOfOrderIn(received).length === 0);
  screen.verify('each member received each partition in order', isOrdered);
}

/** Runs a command that waits for its goal, and then waits until the group reads there. */
async function move(
  { group, screen }: Stage,
  command: () => Promise<MigrationStatus>,
): Promise<MigrationStatus> {
  const startMs = performance.now();
  const status = await command();
  screen.detail(`the group is in the phase "${status.phase}" after ${seconds(startMs)}`);
  await untilAllRead(group);
  return status;
}

/** Waits until each partition has delivered a message that is produced from now on. */
async function untilAllRead(group: DemoGroup): Promise<void> {
  const { produced } = group.producer;
  await group.until('new messages from all partitions', () => {
    const news = group.members.flatMap(({ received }) => received.filter(({ number }) => number >= produced));
    return new Set(news.map(({ partition }) => partition)).size === PARTITIONS;
  });
}

function startMigratingMembers(group: DemoGroup): Member[] {
  return NAMES.map((name) =>
    group.startMember(name, {
      ...LONG_SESSION,
      'group.membership': 'migrating',
      'bootstrap.servers': group.cluster.bootstrapServers,
      'client.id': name,
      'session.timeout.ms': LONG_SESSION['zookeeper.session.timeout.ms'],
      'heartbeat.interval.ms': String(HEARTBEAT_MS),
    }),
  );
}

function startOldMember(group: DemoGroup): Member {
  return group.startMember(OLD_NAME, { ...LONG_SESSION, 'rebalance.backoff.ms': String(BACKOFF_MS) });
}

function runningIn({ members }: DemoGroup): Member[] {
  return members.filter(({ hasExited }) => !hasExited);
}

function areBoth(names: readonly string[]): boolean {
  return names.toSorted().join() === NAMES.join();
}
