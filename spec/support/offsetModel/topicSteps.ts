/** The steps of a history that change the topics. */
import type { Log } from './Log';
import type { World } from './World';

/** Writes a few messages to each partition of a topic. */
export function produce(world: World, topic = world.draw.one(world.topics.names)): void {
  for (const log of world.topics.logsOf(topic)) world.topics.produce(log, world.draw.between(1, 4));
  noteLogs(world, 'produce', world.topics.logsOf(topic));
}

/** Writes a transaction to each partition of a topic, or continues the open one. It commits, aborts or stays open. */
export function transact(world: World): void {
  const { draw, topics } = world;
  const logs = topics.logsOf(draw.one(topics.names));
  const outcome = draw.one(['commit', 'abort', 'open']);
  for (const log of logs) {
    topics.produceInTransaction(log, draw.between(1, 2));
    if (outcome !== 'open') topics.endTransaction(log, outcome);
  }
  noteLogs(world, `transaction (${outcome})`, logs);
}

/** Lets retention delete the oldest entries of a topic, or all of them. */
export function expire(world: World): void {
  const { draw, topics } = world;
  const logs = topics.logsOf(draw.one(topics.names));
  for (const log of logs) topics.expire(log, draw.between(log.start, log.stableEnd));
  noteLogs(world, 'retention', logs);
}

/** Adds a partition, or the second topic. */
export function grow(world: World): void {
  const log = world.topics.addPartition(world.draw.one(['orders', 'payments', 'payments']));
  world.topics.produce(log, world.draw.number(4));
  noteLogs(world, 'new partition', [log]);
}

export function recreate(world: World): void {
  const { draw, topics, groups } = world;
  const topic = draw.one(topics.names);
  topics.recreate(topic);
  // Offsets in ZooKeeper outlive their topic.
  for (const group of groups) group.delete('kafka', topic);
  const count = draw.number(10);
  for (const log of topics.logsOf(topic)) topics.produce(log, count);
  noteLogs(world, 'recreate', topics.logsOf(topic));
}

/**
 * Ends each partition with a message that a member can read, unless a transaction is open there. A member that starts too
 * early or too late then shows that at once, by what it receives before that message.
 */
export function endWithMessages(world: World, logs: readonly Log[]): void {
  const { draw, topics } = world;
  const isTransactional = draw.chance(0.4);
  for (const log of logs.filter(({ openTransaction }) => openTransaction === null)) {
    if (isTransactional) topics.produceInTransaction(log, 1);
    else topics.produce(log, 1);
    topics.endTransaction(log, 'commit');
  }
  noteLogs(world, 'produce', logs);
}

/** Shows each log with one character per offset: deleted (_), message (m), aborted (a), open (o) or marker (|). */
function noteLogs({ history }: World, what: string, logs: readonly Log[]): void {
  const pictures = logs.map(({ name, entries, start }) => {
    const letters = entries.map(({ offset, isMarker, transaction }) => {
      if (offset < start) return '_';
      return isMarker ? '|' : { commit: 'm', abort: 'a', open: 'o' }[transaction?.state ?? 'commit'];
    });
    return `${name} [${letters.join('')}]`;
  });
  history.push(`${what}: ${pictures.join(' ')}`);
}
