/**
 * Plays scenes: short scripted scenarios around one rare event, such as an offset reset by an operator. For each such
 * event, the docs promise the exact offset at which each partition continues. Scenes have no random faults, because
 * faults would make several outcomes valid, and would hardly ever create the conditions in which the event matters.
 */
import { setTimeout as sleep } from 'node:timers/promises';

import type { ResetTarget } from '../../../../lib/admin';
import { keyOf } from '../../../../lib/common/partitionNames';
import { GroupOffsets } from '../../../support/GroupOffsets';
import { nowMs } from '../check/History';
import {
  BROKERS,
  GROUP,
  HOUR_MS,
  LATE_KEY,
  LONG_DELAY_MS,
  POISON_KEY,
  REFRESH_MS,
  SCENE_TOPICS,
  type Scene,
} from '../plan/Schedule';
import type { Journal } from './Journal';
import { Stage, Stuck } from './Stage';
import type { World } from './World';

/** The two topics of a scene. An event that affects only one topic always affects `TOPIC`. */
const [TOPIC = '', OTHER = ''] = SCENE_TOPICS;
const OLD_MESSAGES = 5;
/** How long a fetch can be in flight: the larger default of `fetch.wait.max.ms`, plus network latency. */
const LONGEST_FETCH_MS = 600;
/**
 * How long a member waits before it refreshes the offset of a partition that is still delivering messages. To refresh
 * an offset is to commit it again unchanged, so that it does not expire. The scene "other client" waits longer than
 * this, to trigger such a refresh.
 */
const PATIENCE_MS = 15 * 60_000;

const SCRIPTS: Readonly<Record<Scene['kind'], (stage: Stage) => Promise<void>>> = {
  replay,
  'topic returns': topicReturns,
  'offsets deleted in a stop': offsetsDeletedInAStop,
  'offsets deleted in a run': offsetsDeletedInARun,
  'offsets reset': offsetsReset,
  retention,
  'other client': otherClient,
  'empty ZooKeeper': emptyZookeeper,
  'cluster replaced': clusterReplaced,
  'job after a crash': jobAfterACrash,
  'long delay': longDelay,
  'loop rejects': loopRejects,
};

/** Plays a scene, and then restarts the group to check that the right offsets were stored. */
export async function playScene(scene: Scene, world: World, journal: Journal): Promise<void> {
  const { startAnother } = world.servers;
  if (startAnother === undefined) throw new Error('Real servers cannot play scenes');
  const stage = new Stage(scene, await startAnother(scene), world, journal);
  try {
    await SCRIPTS[scene.kind](stage);
    await restart(stage);
    if (scene.swapsAddresses) {
      await addressesSwapped(stage);
      await restart(stage);
    }
    if (scene.deposesCoordinator) {
      await coordinatorDeposed(stage);
      await restart(stage);
    }
    if (scene.opensTransaction) {
      await transactionStaysOpen(stage);
      await restart(stage);
    }
  } catch (error) {
    if (!(error instanceof Stuck)) throw error;
  } finally {
    await stage.close();
  }
}

async function restart(stage: Stage): Promise<void> {
  await stage.stop();
  await stage.write(SCENE_TOPICS);
  await stage.start();
  await stage.stop();
}

/** Creates the topics, with or without old messages, starts the group, and lets it read some new messages. */
async function begin(stage: Stage, oldMessages = stage.draw.one([0, OLD_MESSAGES])): Promise<void> {
  await stage.create(SCENE_TOPICS, oldMessages);
  await stage.start();
  await stage.pass();
}

/**
 * A member rewinds and rereads a log that ends with a transaction marker. A second member joins while the first member
 * is processing the last message.
 */
async function replay(stage: Stage): Promise<void> {
  await begin(stage);
  const offset = await stage.load.write(TOPIC, 0, 1);
  stage.load.leaveGap('marker', TOPIC, 0);
  await stage.catchUp();
  await stage.commit();
  const at = { topic: TOPIC, partition: 0 };
  await stage.tell({ kind: 'hold at', ...at, offset });
  const sinceMs = nowMs();
  await stage.tell({ kind: 'rewind', ...at });
  await stage.until('the replay has reached its end', (history) =>
    history.all('delivered').some((one) => one.atMs > sinceMs && one.offset === offset),
  );
  const [first] = stage.live;
  const joinedMs = nowMs();
  stage.join();
  // With `group.protocol=consumer`, the first member does not rebalance if it keeps its partitions. So also stop
  // waiting when the new member starts to read.
  await stage.until('the rebalance has begun', (history) =>
    history
      .all('attempt', 'reading')
      .some((one) => one.atMs > joinedMs && (one.type === 'reading' || one.member === first?.plan.name)),
  );
  await sleep(stage.draw.number(500));
  await stage.tell('continue');
  await stage.catchUp();
  await sleep(stage.draw.number(2_000));
  await stage.pass();
}

/** A topic is deleted, and created again after a long time in which nothing happens. */
async function topicReturns(stage: Stage): Promise<void> {
  await begin(stage);
  if (stage.draw.chance(0.5)) await stage.commit();
  stage.servers.embedded.deleteTopic(TOPIC);
  stage.record({ type: 'topic deleted' });
  await sleep(stage.draw.one([0.1, 1.1, 1.1, 1.1, 2]) * HOUR_MS);
  await stage.pass([OTHER]);
  // The new topic gets more messages than the old one had, so that the old offsets are in range.
  await stage.create([TOPIC], 20);
  await stage.catchUp();
  await stage.pass();
}

async function offsetsDeletedInAStop(stage: Stage): Promise<void> {
  await begin(stage, stage.draw.one([0, 0, OLD_MESSAGES]));
  await stage.stop();
  await stage.write(SCENE_TOPICS);
  await deleteOffsets(stage);
  await stage.start();
  await stage.pass();
}

/**
 * The members read a topic and then remove their streams for it. An operator deletes the group's offsets for the topic,
 * and the members add the streams again. In about 70% of seeds, the topic is created while the members are already
 * running, so that they read it from the beginning.
 */
async function offsetsDeletedInARun(stage: Stage): Promise<void> {
  if (stage.draw.chance(0.3)) await begin(stage);
  else {
    await stage.create([OTHER], OLD_MESSAGES);
    await stage.start();
    await stage.create([TOPIC], OLD_MESSAGES);
    await stage.catchUp();
  }
  await stage.tell({ kind: 'remove streams', member: '', topic: TOPIC });
  await stage.until(
    'the streams have ended',
    (history) => history.all('removed').length === stage.live.length,
  );
  await stage.write([TOPIC]);
  // Wait for the rebalance to end, because a coordinator refuses to delete offsets during one.
  await sleep(REFRESH_MS);
  await deleteOffsets(stage);
  await stage.tell({ kind: 'add streams', member: '', topic: TOPIC });
  // A lone member has the partitions when its call resolves, so it must read what is written from then on.
  if (stage.live.length === 1) {
    await stage.until('the streams have been added', (history) =>
      history.all('reading').some(({ isAdded }) => isAdded === true),
    );
    await stage.write([TOPIC]);
  }
  await stage.catchUp();
  await stage.pass();
}

async function deleteOffsets(stage: Stage): Promise<void> {
  const { partitions } = await stage.admin().deleteOffsets(GROUP, [TOPIC], { execute: true });
  for (const partition of new Set(partitions.map(keyOf))) stage.record({ type: 'offset deleted', partition });
}

async function offsetsReset(stage: Stage): Promise<void> {
  await begin(stage);
  await stage.stop();
  await stage.write(SCENE_TOPICS);
  await resetOffsets(stage, [TOPIC], stage.draw.one<ResetTarget>(['earliest', 'latest', { offset: 1 }]));
  await stage.start();
  await stage.pass();
}

async function resetOffsets(
  stage: Stage,
  topics: readonly string[],
  to: ResetTarget,
  admin = stage.admin(),
): Promise<void> {
  const { partitions } = await admin.resetOffsets(GROUP, { topics, to, execute: true });
  for (const at of partitions)
    stage.record({ type: 'offset set', partition: keyOf(at), offset: at.newOffset });
}

/**
 * Retention deletes messages while the group is stopped or suspended. Partition 0 loses some messages that the group
 * has not read yet. Partition 1 loses only the messages that the group has already read.
 */
async function retention(stage: Stage): Promise<void> {
  const { embedded } = stage.servers;
  await begin(stage);
  const isStopped = stage.draw.chance(0.5);
  if (isStopped) await stage.stop();
  const suspended = await Promise.all(stage.live.map(({ process }) => process));
  for (const process of suspended) process.stall();
  // Wait until the fetches in flight have ended. Otherwise they would return the new messages.
  await sleep(LONGEST_FETCH_MS);
  const read = embedded.describeTopic(TOPIC);
  await stage.write(SCENE_TOPICS, OLD_MESSAGES);
  for (const { partition, endOffset } of read) {
    const offset = endOffset + (partition === 0 ? stage.draw.between(1, OLD_MESSAGES) : 0);
    embedded.deleteRecords(TOPIC, partition, offset);
    stage.record({ type: 'messages deleted', partition: `${TOPIC}/${partition}`, offset });
  }
  for (const process of suspended) process.resume();
  await (isStopped ? stage.start() : stage.catchUp());
  await stage.pass();
}

/**
 * The application commits through another client, as with a transactional producer. Meanwhile, the member periodically
 * commits the offsets of idle partitions again, to keep them from expiring.
 */
async function otherClient(stage: Stage): Promise<void> {
  const { draw, journal, scene } = stage;
  journal.onFact((fact) => {
    if (fact.type !== 'processed') return;
    const [partition, offset] = [fact.partition, fact.offset + 1];
    stage.servers.commitElsewhere(partition, offset);
    stage.record({ type: 'committed elsewhere', partition, offset });
  });
  await begin(stage);
  if (scene.isQuiet) await sleep(PATIENCE_MS + 3 * REFRESH_MS);
  // Block the handler for longer than `PATIENCE_MS` only in a ZooKeeper group. In a coordinator group, the member would
  // lose the partition after `max.poll.interval.ms`.
  const extraMs = scene.isQuiet && scene.group.membership === 'zookeeper' ? PATIENCE_MS : 0;
  for (const isLong of [true, false]) {
    const sinceMs = nowMs();
    // Wait until the member refreshes an offset (commits it again so that it does not expire). The next refresh begins
    // `REFRESH_MS` later. Write a message at about that time, so that it races with the refresh.
    await stage.until('an offset has been refreshed', (history) =>
      history.all('commit').some(({ atMs }) => atMs > sinceMs),
    );
    const lastMs = journal.history.all('commit').at(-1)?.sentMs ?? 0;
    await sleep(lastMs + REFRESH_MS + draw.between(-20, 2 * scene.member.latency.writeMs + 20) - nowMs());
    await stage.tell('hold');
    await stage.write([TOPIC], 1);
    await sleep(isLong ? extraMs + draw.between(2 * REFRESH_MS, 3 * REFRESH_MS) : draw.number(50));
    await stage.tell('continue');
    await stage.catchUp();
  }
}

/**
 * ZooKeeper restarts without its data. At least one partition then gets no new message until the group is restarted.
 */
async function emptyZookeeper(stage: Stage): Promise<void> {
  await begin(stage);
  if (stage.draw.chance(0.8)) await stage.commit();
  await stage.abandon('ZooKeeper');
  stage.record({ type: 'ZooKeeper emptied' });
  const sinceMs = nowMs();
  await sleep(stage.draw.number(2 * stage.scene.group.sessionMs));
  stage.reroute();
  await stage.until('the member has joined again', (history) =>
    history.all('assigned').some(({ atMs }) => atMs > sinceMs),
  );
  await stage.pass([OTHER]);
}

/**
 * The cluster is replaced by a new cluster at the same addresses. The new cluster has longer logs, and may already have
 * offsets for the group.
 */
async function clusterReplaced(stage: Stage): Promise<void> {
  await begin(stage);
  await stage.abandon('cluster');
  stage.record({ type: 'cluster replaced' });
  await stage.create(SCENE_TOPICS, 20);
  if (stage.draw.chance(0.6))
    await resetOffsets(
      stage,
      SCENE_TOPICS,
      { offset: stage.draw.one([1, 17]) },
      stage.admin({ isNewGroup: true }),
    );
  await sleep(1_000 + stage.draw.number(stage.scene.group.sessionMs));
  stage.reroute();
  await stage.catchUp();
  await stage.pass();
}

/**
 * Breaks all connections to the brokers. For a few seconds, each broker's address then leads to a different broker.
 * Connections that are opened in that time stay open afterwards.
 */
async function addressesSwapped(stage: Stage): Promise<void> {
  await stage.start();
  stage.record({ type: 'addresses swapped' });
  stage.reroute(stage.draw.between(1, BROKERS.length - 1));
  for (const { gateway } of stage.live) gateway.cutBrokers();
  await stage.write(SCENE_TOPICS);
  // The swap must be short. Otherwise a session could expire, after which messages may be repeated.
  await sleep(stage.draw.between(1_000, 3_500));
  stage.reroute();
  await stage.pass();
  await sleep(stage.scene.group.sessionMs);
  await stage.pass();
}

/**
 * The coordinator is cut off from the other brokers, but still acts as the group's coordinator. In about half of the
 * seeds, messages are written meanwhile. Then a new member joins, unless the scene uses `membership: 'none'`.
 */
async function coordinatorDeposed(stage: Stage): Promise<void> {
  const { draw, scene, servers } = stage;
  await stage.start();
  await stage.pass();
  await sleep(draw.number(scene.group.sessionMs));
  const { id } = await new GroupOffsets(servers.cluster.brokers, GROUP).coordinator();
  const deposed = { broker: id, kafka: scene.kafka };
  stage.record({ type: 'coordinator deposed' });
  servers.embedded.isolateBroker(id);
  for (const { gateway } of stage.live) gateway.deposed = deposed;
  if (draw.chance(0.5)) await stage.write(SCENE_TOPICS);
  await sleep(draw.number(2 * scene.group.sessionMs));
  if (scene.group.membership !== 'none') stage.join();
  for (const { gateway } of stage.live) gateway.deposed = deposed;
  await sleep(2 * scene.group.sessionMs);
  await stage.pass();
  await stage.commit();
  servers.embedded.restoreBroker(id);
  for (const { gateway } of stage.live) gateway.deposed = null;
}

/** The member is killed. Its successor starts at once, and its loops with `until` must wait for the partitions. */
async function jobAfterACrash(stage: Stage): Promise<void> {
  await begin(stage);
  await stage.commit();
  for (const member of stage.live) await member.kill();
  await stage.write(SCENE_TOPICS);
  await stage.start();
  await stage.pass();
}

/**
 * An open transaction hides later messages from two jobs. The first is shut down while it waits. The second must read
 * these messages once the transaction is aborted.
 */
async function transactionStaysOpen(stage: Stage): Promise<void> {
  const startJob = async (): Promise<string> => {
    const job = stage.join();
    await stage.until('the job has begun', (history) => history.of(job, 'reading').length > 0);
    await sleep(stage.draw.between(1_000, 7_000));
    return job;
  };
  await stage.write(SCENE_TOPICS);
  stage.load.leaveGap('opened', TOPIC, 0);
  await stage.write(SCENE_TOPICS);
  await startJob();
  await stage.stop();
  const job = await startJob();
  stage.load.leaveGap('abort marker', TOPIC, 0);
  await stage.catchUp();
  const loops = stage.scene.member.threads * SCENE_TOPICS.length;
  await stage.until('the job has ended', (history) => history.of(job, 'end reached').length === loops);
}

/**
 * `notBefore` delays one message for a long time. Meanwhile, messages arrive in another partition that shares the
 * delayed partition's stream and broker.
 */
async function longDelay(stage: Stage): Promise<void> {
  const { draw, load } = stage;
  const { embedded } = stage.servers;
  await stage.create(SCENE_TOPICS, 0);
  for (const partition of [0, 1]) embedded.moveLeader(TOPIC, partition, 1);
  // Usually put the other topic on a different broker. If both topics share a broker, the other topic's stream keeps
  // the fetcher going, which can hide a bug.
  embedded.moveLeader(OTHER, 0, draw.chance(0.2) ? 1 : 2);
  await stage.start();
  await stage.pass();
  // Write an ordinary message first, so that a batch is still filling up when the message with `LATE_KEY` arrives.
  await load.write(TOPIC, 0, 1);
  await sleep(draw.number(80));
  await load.write(TOPIC, 0, 1, () => LATE_KEY);
  await stage.until('the message has been delayed', (history) => history.all('delayed').length > 0);
  const rounds = 12;
  for (let round = 0; round < rounds; round += 1) {
    await sleep(draw.number(LONG_DELAY_MS / rounds));
    // In the second half of the rounds, messages also pile up behind the delayed message.
    if (round < rounds / 2) await load.write(TOPIC, 1, draw.between(1, 5));
    else await stage.write(SCENE_TOPICS);
  }
  await stage.catchUp();
}

/**
 * A message fails on every retry, and `onFailure` is either not set or throws, so the loop rejects. The next loop or
 * the next member must get the message again.
 */
async function loopRejects(stage: Stage): Promise<void> {
  await begin(stage);
  await stage.write(SCENE_TOPICS);
  await stage.load.write(TOPIC, 0, 1, () => POISON_KEY);
  await stage.write(SCENE_TOPICS);
  await stage.until('the loop has rejected', (history) => history.all('loop rejected').length > 0);
  if (stage.draw.chance(0.5)) {
    await stage.commit();
    await stage.stop();
    await stage.start();
  }
  await stage.pass();
}
