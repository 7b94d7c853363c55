/** Runs resets and imports, checks them against the rule and the model, and follows the advice of their errors. */
import type { OffsetReset } from '../../../lib/admin';
import { targetsOf, type Change } from './Change';
import { isValid } from './Group';
import type { Log } from './Log';
import { movesOf, verdictOn } from './rule';
import type { World } from './World';

/** Runs a change with `--execute`. If it is refused, follows the error's advice. */
export async function runChange(world: World, change: Change): Promise<void> {
  const error = await attempt(world, change);
  // With --skip-unread, the user has already decided to drop messages.
  if (error !== null && change.skipUnread !== true) await followAdvice(world, change, error);
}

/** Plans a change for a group with a member. Its commits lag behind its work, so a skip only causes a warning. */
export async function planWhileRunning(world: World, change: Change): Promise<void> {
  const { code, stdout, stderr } = await world.run(change.group, lineOf(change, '--dry-run'));
  if (code !== 0) throw new Error('The dry run for a running group must succeed');
  checkPlan(change, JSON.parse(stdout) as OffsetReset);
  if (stderr.includes('would skip') !== (verdictOn(change).must === 'refuse'))
    throw new Error(`The dry run must warn exactly if it skips unread messages:\n${stderr}`);
}

/** Returns the error if the change was refused, and null if it was made. */
async function attempt(world: World, change: Change): Promise<string | null> {
  const { group, source } = change;
  const { must, cases } = verdictOn(change);
  const file = typeof source === 'string' ? undefined : source;
  const { code, stdout, stderr } = await world.run(group, lineOf(change, '--execute'), file);
  const outcome = { 0: 'accept', 2: 'refuse' }[code];
  if (outcome === undefined) throw new Error('The command has failed');
  if (must !== 'either' && must !== outcome)
    throw new Error(`The command must ${must} ${cases.join(', and ')}`);
  // If there are several reasons to refuse, the refusal proves none of them.
  if (must === 'accept' || cases.length === 1) for (const one of cases) world.reached.add(one);
  if (outcome === 'refuse') return stderr;

  const plan = JSON.parse(stdout) as OffsetReset;
  checkPlan(change, plan);
  if (file !== undefined) checkNamesOtherTopics(change, stderr);
  for (const store of plan.stores)
    for (const { log, to } of movesOf(change)) group.commit(store, { log, offset: to });
  world.history.push(
    `  now at ${movesOf(change)
      .map(({ log, to }) => `${log.name}=${to}`)
      .join(' ')}`,
  );
  return null;
}

function lineOf({ command, selection, store, skipUnread }: Change, mode: string): string {
  const words = [command, selection, skipUnread === true && '--skip-unread', `--offsets-storage ${store}`];
  return [...words, mode, '--json'].filter(Boolean).join(' ');
}

function checkPlan(change: Change, { partitions }: OffsetReset): void {
  if (partitions.length !== change.targets.size)
    throw new Error(`The plan has ${partitions.length} partitions`);
  for (const { log, from, to, skipped } of movesOf(change)) {
    const planned = partitions.find((at) => at.topic === log.topic && at.partition === log.partition);
    if (planned?.newOffset !== to)
      throw new Error(`The plan moves ${log.name} to ${planned?.newOffset}, not ${to}`);
    // A plan counts offsets, like the lag. It may say 0 instead if it has found no message among them.
    const counts = [Math.max(0, to - from), ...(skipped.length === 0 ? [0] : [])];
    if (!counts.includes(planned.skipped))
      throw new Error(
        `The plan says that it skips ${planned.skipped} in ${log.name}, but goes from ${from} to ${to}`,
      );
  }
}

function checkNamesOtherTopics({ group, store, targets }: Change, stderr: string): void {
  const imported = new Set(Array.from(targets.keys(), ({ topic }) => topic));
  for (const { log } of group.offsetsIn(store))
    if (!imported.has(log.topic) && !stderr.includes(log.topic))
      throw new Error(`The import does not say that it leaves out ${log.topic}`);
}

/**
 * Runs each command that the error suggests, in its order. None may be refused or skip against the rule. Afterwards, no
 * partition may lack a valid offset, because a member with `auto.offset.reset=latest` would skip its messages.
 */
async function followAdvice(world: World, refused: Change, error: string): Promise<void> {
  for (const line of error.split('\n')) {
    // What follows "Only" is for a user who means to skip.
    const advised = adviceIn(world, refused, line.replace(/Only .*/, ''));
    if (advised !== null && (await attempt(world, advised)) !== null)
      throw new Error('The advice is refused');
  }
  const { group, store, source, targets } = refused;
  // A recreated topic may have more partitions than the file.
  const showsRecreation = typeof source !== 'string' && source.hasLogIds;
  const concerned = [...targets].flatMap(([log, target]) =>
    showsRecreation && target.log !== log && log.clamp(target.offset) > log.start
      ? world.topics.logsOf(log.topic)
      : [log],
  );
  const exposed = concerned.find((log) => !isValid(group.offsetIn(store, log), log));
  if (exposed !== undefined) throw new Error(`The advice leaves ${exposed.name} without a valid offset`);
}

function adviceIn(world: World, refused: Change, line: string): Change | null {
  const [, others] = /select instead (.*)$/.exec(line) ?? [];
  if (others !== undefined) {
    const selected = logsIn(world, others);
    const targets = new Map([...refused.targets].filter(([log]) => selected.includes(log)));
    return { ...refused, selection: others, targets };
  }
  const [, restarted] = /reset-offsets (.*) --to-earliest --execute$/.exec(line) ?? [];
  if (restarted !== undefined) {
    const targets = targetsOf(logsIn(world, restarted), ({ start }) => start);
    return {
      ...refused,
      command: 'reset-offsets --to-earliest',
      selection: restarted,
      source: 'position',
      targets,
    };
  }
  if (/reset-offsets --|export/.test(line)) throw new Error(`This advice is not known to be safe: ${line}`);
  return null;
}

/** Returns the partitions that options such as `--topic orders:0,1` select. */
function logsIn({ topics }: World, selection: string): Log[] {
  return [...selection.matchAll(/--topic (\w+)(?::([\d,]+))?/g)].flatMap(
    ([, topic = '', partitions]) =>
      partitions?.split(',').map((partition) => topics.log(topic, Number(partition))) ?? topics.logsOf(topic),
  );
}
