import { startCluster } from '../cluster/startCluster';
import { Draw } from '../Draw';
import type { Group } from './Group';
import * as groupSteps from './groupSteps';
import { readAsMember } from './readAsMember';
import type { Case } from './rule';
import * as topicSteps from './topicSteps';
import { World } from './World';

type Step = (world: World, group: Group) => void | Promise<void>;

const STEPS_PER_SEED = 30;

/** Each step, and how often it is drawn compared with the others. */
const WEIGHTS: readonly (readonly [Step, number])[] = [
  [(world) => topicSteps.produce(world), 6],
  [topicSteps.transact, 12],
  [topicSteps.expire, 9],
  [topicSteps.grow, 4],
  [topicSteps.recreate, 3],
  [groupSteps.read, 6],
  [groupSteps.resetToPosition, 5],
  [groupSteps.resetToTime, 14],
  [groupSteps.backUp, 4],
  [groupSteps.restore, 12],
  [groupSteps.restoreAfterRecreation, 4],
  [groupSteps.deleteGroup, 1],
  [groupSteps.deleteOffsets, 1],
  [groupSteps.rename, 1],
  [groupSteps.recreateGroup, 2],
  [groupSteps.migrateStopped, 3],
  [groupSteps.migrateRunning, 1],
];
const STEPS = WEIGHTS.flatMap(([step, weight]) => Array.from({ length: weight }, () => step));

/** Plays the history of a seed, and returns the cases of the rule that it has reached. A failure includes the history. */
export async function playSeed(seed: number): Promise<ReadonlySet<Case>> {
  const draw = new Draw(seed);
  await using cluster = await startCluster({
    kafka: draw.one(['1.1', '3.9', '4']),
    brokerProperties: { 'group.initial.rebalance.delay.ms': '0' },
    taps: true,
  });
  const world = new World(cluster, draw);
  try {
    await play(world);
    return world.reached;
  } catch (cause) {
    const lines = [
      cause instanceof Error ? cause.message : String(cause),
      `\nThe history of seed ${seed}, on Kafka ${cluster.kafka}:`,
      ...world.history,
      `\nTo replay it: npm test -- offsetModel --full -t 'seed ${seed}$'`,
    ];
    throw new Error(lines.join('\n'), { cause });
  }
}

async function play(world: World): Promise<void> {
  const { draw, topics, groups } = world;
  const first = world.newGroup(
    draw.one(['zookeeper', 'zookeeper', 'zookeeper with offsets in Kafka', 'coordinator']),
  );
  topics.addPartition('orders');
  topics.addPartition('orders');
  topicSteps.produce(world);
  await groupSteps.read(world, first);
  await groupSteps.backUp(world, first);

  for (let n = 0; n < STEPS_PER_SEED; n++)
    await draw.one(STEPS)(world, draw.chance(0.7) ? first : draw.one(groups));

  // Whatever the commands have left unread must now arrive, including the messages of open transactions.
  for (const log of topics.logs) topics.endTransaction(log, 'commit');
  topicSteps.endWithMessages(world, topics.logs);
  for (const group of new Set([first, draw.one(groups)]))
    await readAsMember(world, group, { topics: topics.names, share: 1 });
}
