/** The steps of a history in which members read, and a user runs single commands or the manual's recipes. */
import { targetsOf, type Change, type OffsetsFile } from './Change';
import { exportFile } from './exportFile';
import { firstUnread, type Group, type Store } from './Group';
import type { Log } from './Log';
import { readAsMember } from './readAsMember';
import { planWhileRunning, runChange } from './runChange';
import { endWithMessages, recreate } from './topicSteps';
import type { World } from './World';

/** A member reads all topics or one. Sometimes the user plans a reset while it runs. */
export async function read(world: World, group: Group): Promise<void> {
  const { draw, topics } = world;
  const names = draw.chance(0.75) ? topics.names : [draw.one(topics.names)];
  endWithMessages(
    world,
    names.flatMap((topic) => topics.logsOf(topic)),
  );
  await readAsMember(world, group, {
    topics: names,
    share: draw.one([1, 1, 0.5]),
    ...(draw.chance(0.25) && { meanwhile: () => planWhileRunning(world, resetByTime(world, group)) }),
  });
}

export async function resetToPosition(world: World, group: Group): Promise<void> {
  const { draw } = world;
  const { logs, selection } = drawSelection(world);
  const offset = draw.number(Math.min(...logs.map(({ end }) => end)) + 1);
  const choices: [string, (log: Log) => number][] = [
    ['--to-earliest', ({ start }) => start],
    ['--to-latest', ({ end }) => end],
    [`--to-offset ${offset}`, () => offset],
  ];
  const shift = draw.between(-3, 3);
  if (logs.every((log) => group.offsetIn(group.store, log)?.log === log))
    choices.push([`--shift-by ${shift}`, (log) => (group.offsetIn(group.store, log)?.offset ?? 0) + shift]);
  const [option, offsetOf] = draw.one(choices);
  const [command, targets] = [`reset-offsets ${option}`, targetsOf(logs, offsetOf)];
  await runChange(world, { group, store: group.store, command, selection, source: 'position', targets });
}

export async function resetToTime(world: World, group: Group): Promise<void> {
  const change = resetByTime(world, world.draw.chance(0.15) ? newGroupLike(world, group) : group);
  await runChange(world, { ...change, skipUnread: world.draw.chance(0.1) });
}

export async function backUp(world: World, group: Group): Promise<void> {
  if (hasOffsets(group)) await exportFile(world, group, world.draw.one(['csv', 'json', 'bare']));
}

/** Imports any earlier file, which may be of another group. */
export async function restore(world: World, group: Group): Promise<void> {
  const { draw, files } = world;
  const change = importOf(world, draw.chance(0.2) ? newGroupLike(world, group) : group, draw.one(files));
  await runChange(world, { ...change, skipUnread: draw.chance(0.1) });
}

/** Restores a backup from before a topic was recreated. Members may have read the new topic in between. */
export async function restoreAfterRecreation(world: World, group: Group): Promise<void> {
  if (!hasOffsets(group)) return;
  const file = await exportFile(world, group, world.draw.one(['csv', 'json', 'bare', 'bare']));
  recreate(world);
  if (world.draw.chance(0.3)) await read(world, group);
  await runChange(world, importOf(world, group, file));
}

export async function deleteGroup(world: World, group: Group): Promise<void> {
  if (hasOffsets(group)) await deleteFrom(world, group, group.visibleStores);
}

export async function deleteOffsets(world: World, group: Group): Promise<void> {
  // Deleting offsets from Kafka needs Kafka 2.4.
  if (!hasOffsets(group) || world.cluster.kafka === '1.1') return;
  const { topic } = world.draw.one(group.offsetsIn(group.store)).log;
  await world.succeed(group, `delete-offsets --topic ${topic} ${optionsFor(group.visibleStores)}`);
  for (const store of group.visibleStores) group.delete(store, topic);
}

export async function rename(world: World, group: Group): Promise<void> {
  if (!hasOffsets(group)) return;
  const file = await exportFile(world, group, world.draw.one(['csv', 'json']));
  await runChange(world, importOf(world, newGroupLike(world, group), file));
}

/** "Recreate a group". Old offsets may remain in the other store. */
export async function recreateGroup(world: World, group: Group): Promise<void> {
  if (!hasOffsets(group)) return;
  const file = await exportFile(world, group, world.draw.one(['csv', 'json', 'bare']));
  await deleteFrom(world, group, [group.store]);
  await runChange(world, importOf(world, group, file));
}

/** Migrates "A stopped group". Some users leave the old offsets in ZooKeeper. */
export async function migrateStopped(world: World, group: Group): Promise<void> {
  if (group.kind !== 'zookeeper' || !hasOffsets(group)) return;
  const { draw } = world;
  const file = await exportFile(world, group, draw.one(['csv', 'bare']));
  await runChange(world, { ...importOf(world, group, file), store: 'kafka' });
  if (draw.chance(0.5)) await deleteFrom(world, group, ['zookeeper']);
  group.kind = draw.one(['coordinator', 'zookeeper with offsets in Kafka']);
  world.history.push(`${group.name} is now: ${group.kind}`);
}

/** Migrates "A running group", and sometimes follows "Going back after finish". */
export async function migrateRunning(world: World, group: Group): Promise<void> {
  if (group.kind !== 'zookeeper') return;
  const { draw, topics } = world;
  endWithMessages(world, topics.logs);
  const meanwhile = async (): Promise<void> => {
    await world.succeed(group, 'migrate switch --wait --max-wait 60s');
    await world.succeed(group, 'migrate finish');
  };
  await readAsMember(world, group, { topics: topics.names, share: 1, membership: 'migrating', meanwhile });
  for (const at of group.offsetsIn('zookeeper')) group.commit('kafka', at);
  group.delete('zookeeper');
  group.kind = 'migrated';
  if (draw.chance(0.5)) return;
  const file = await exportFile(world, group, 'csv');
  await runChange(world, { ...importOf(world, group, file), store: 'zookeeper' });
  group.kind = 'zookeeper';
}

function resetByTime(world: World, group: Group): Change {
  const { draw, topics } = world;
  const { logs, selection } = drawSelection(world);
  // The rule has most to decide for a time just after the group's offset.
  const one = draw.one(logs);
  const near = one.entries[firstUnread(group.offsetIn(group.store, one), one) + draw.between(1, 3)];
  const timeMs = draw.chance(0.6) ? (near?.timeMs ?? Math.max(...topics.times)) : draw.one(topics.times);
  const command = `reset-offsets --to-datetime ${new Date(timeMs).toISOString()}`;
  const targets = targetsOf(logs, (log) => log.offsetAt(timeMs));
  return { group, store: group.store, command, selection, source: 'time', targets };
}

function importOf({ topics }: World, group: Group, file: OffsetsFile): Change {
  const targets = new Map(file.offsets.map((at) => [topics.log(at.log.topic, at.log.partition), at]));
  return {
    group,
    store: group.store,
    command: 'import-offsets --from-file -',
    selection: '',
    source: file,
    targets,
  };
}

/** Selects all topics, one topic or one partition. */
function drawSelection({ draw, topics }: World): { logs: Log[]; selection: string } {
  const log = draw.one(topics.logs);
  return draw.one([
    { logs: topics.logs, selection: `--topic ${topics.names.join()}` },
    { logs: topics.logsOf(log.topic), selection: `--topic ${log.topic}` },
    { logs: [log], selection: `--topic ${log.topic}:${log.partition}` },
  ]);
}

async function deleteFrom(world: World, group: Group, stores: readonly Store[]): Promise<void> {
  await world.succeed(group, `delete-group ${optionsFor(stores)}`);
  for (const store of stores) group.delete(store);
}

/** Without `--offsets-storage`, a command deletes from both stores. */
function optionsFor(stores: readonly Store[]): string {
  return stores.length === 1 ? `--offsets-storage ${stores.join()} --execute` : '--execute';
}

function newGroupLike(world: World, { kind }: Group): Group {
  return world.newGroup(kind === 'migrated' ? 'coordinator' : kind);
}

function hasOffsets(group: Group): boolean {
  return group.offsetsIn(group.store).length > 0;
}
