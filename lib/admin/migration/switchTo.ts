import { Deadline } from '../../common/Deadline';
import { delay } from '../../common/delay';
import { excerpt } from '../../common/excerpt';
import type { MigrationNodes, RecordedState } from '../../group/migration/MigrationNodes';
import { blocked, type GroupSide } from '../../group/migration/phases';
import { MigrationController } from '../../group/migration/MigrationController';
import type { AdminSetup, ClusterAccess } from '../cluster/ClusterAccess';
import { coordinatedGroupOf, hasMoved } from '../groups/migrationState';
import type { MigrationStatus } from '../types';
import { nodesOf, withKafkaGroup } from './groupSides';
import { inRounds, isTransient, showWaiting } from './inRounds';
import { awaitedBy, homeOf, readSnapshot, reported, type StatusSnapshot } from './status';

const POLL_MS = 200;
const SIDE_NAMES: Readonly<Record<GroupSide, string>> = {
  zookeeper: 'back to ZooKeeper',
  coordinator: 'to the coordinator',
};

/**
 * Starts moving a group between ZooKeeper and the coordinator, by writing the destination (`goal`) to the migration
 * znode. The members carry out the move, so it continues even if this process exits.
 */
export async function switchTo(
  setup: AdminSetup,
  group: string,
  goal: GroupSide,
  waitMs: number | undefined,
): Promise<MigrationStatus> {
  const waiting = new Deadline(waitMs ?? 0);
  // Stop retrying before the call's timeout expires, to leave time for a final attempt.
  const retryLimitMs = setup.timeoutMs - setup.serverTimeoutMs;
  const what = `the switch of group ${excerpt(group)} ${SIDE_NAMES[goal]}`;
  let obstructed: Deadline | undefined;
  let isRecorded = false;

  return inRounds(setup, new Deadline(Math.max(retryLimitMs, waitMs ?? 0)), async (access, isOver) => {
    const nodes = nodesOf(access, group);
    while (!isRecorded) {
      const snapshot = await readSnapshot(access, group);
      const state = snapshot.record.zookeeper?.migration?.state;
      if (snapshot.status.phase === 'finished' && goal === 'zookeeper')
        throw blocked(
          `${what} is refused: its migration is finished. See "Going back after finish" in docs/reference/migrating.md`,
        );
      if (needsChecks(snapshot.status, goal)) {
        const { obstacles, record } = snapshot;
        const [error] = record.errors;
        const reasons = [...obstacles.map(({ text }) => text), ...snapshot.status.errors].join('; ');
        const refusal = blocked(`${what} is refused: ${reasons}`);
        if (obstacles.some((one) => !one.isTransient)) throw refusal;
        if (error !== undefined) throw isTransient(error) || obstacles.length === 0 ? error : refusal;
        if (obstacles.length > 0) {
          obstructed ??= new Deadline(retryLimitMs);
          if (isOver() || obstructed.isOver) throw refusal;
          return `this to pass: ${reasons}`;
        }
      }
      const isSet = state === undefined || (state.goal === goal && state.calledOff === null);
      isRecorded = isSet || (await nodes.update(state, changeFor(snapshot, goal)));
    }

    if (waitMs !== undefined)
      await whileUnderWay(
        { ...setup, signal: access.signal },
        nodes,
        goal,
        waiting.atMost(access.serverTimeoutMs),
      );
    const before = await readSnapshot(access, group);
    const hasStoodIn = goal === 'zookeeper' && isAbandoned(before) && (await standIn(access, group));
    if (!hasStoodIn && waitMs === undefined) return reported(access, before);

    const after = hasStoodIn ? await readSnapshot(access, group) : before;
    const { status } = after;
    if (status.goal !== goal)
      throw blocked(`${what} was called off: ${status.calledOff ?? 'another command has changed the goal'}`);
    if (status.phase === goal || status.phase === 'finished' || waitMs === undefined)
      return reported(access, after);
    if (!waiting.isOver) return awaitedBy(status);
    throw blocked(
      `${what} is not complete after ${waitMs} ms, and continues in the background: the group is in the phase "${status.phase}"` +
        (status.waitingFor === null ? '' : `, and waits for ${status.waitingFor}`),
    );
  });
}

/**
 * Waits while the members switch between ZooKeeper and the coordinator. It rereads only the migration znodes. Reading
 * the whole group would slow the switch down, and consumption is paused in some phases of a switch.
 */
async function whileUnderWay(
  setup: AdminSetup,
  nodes: MigrationNodes,
  goal: GroupSide,
  deadline: Deadline,
): Promise<void> {
  while (!deadline.isOver) {
    const [state, controller] = await Promise.all([nodes.read(), nodes.controller()]);
    if (state?.goal !== goal || state.phase === goal || state.phase === 'finished' || controller === null)
      return;
    showWaiting(setup, awaitedBy({ ...state, ...controller }));
    await delay(POLL_MS, setup.signal);
  }
}

/**
 * True if the command starts a new switch, which must be checked for obstacles. Repeating a command or cancelling a
 * switch in progress needs no checks.
 */
function needsChecks({ phase, goal: current }: MigrationStatus, goal: GroupSide): boolean {
  return current !== goal && hasMoved(phase) === (goal === 'zookeeper');
}

function changeFor({ record, status }: StatusSnapshot, goal: GroupSide): Partial<RecordedState> {
  const home = homeOf(record);
  const isStart = status.phase === 'zookeeper' && needsChecks(status, goal);
  return { goal, calledOff: null, ...(isStart && { store: home, home }) };
}

/** True if the group is switching back to ZooKeeper, but has no migrating member that could carry out the switch. */
function isAbandoned({ record, status: { phase, goal, members } }: StatusSnapshot): boolean {
  if (goal !== 'zookeeper' || phase === goal || coordinatedGroupOf(record).members === null) return false;
  return !members.some(({ isMigrating }) => isMigrating);
}

/**
 * Moves the group from the coordinator back to ZooKeeper when no member is running to do it. This needs the role of
 * migration controller, which alone may advance the migration. Returns false if another process has that role. The role
 * ends with the ZooKeeper session, so it is released even if this process is killed.
 */
async function standIn(access: ClusterAccess, group: string): Promise<boolean> {
  const { config, logger, signal, cluster, serverTimeoutMs } = access;
  const nodes = nodesOf(access, group);
  if (!(await nodes.claimController())) return false;
  await withKafkaGroup(access, group, async (kafka) => {
    const controller = new MigrationController({
      config,
      logger,
      signal,
      nodes,
      kafka,
      cluster,
      generation: () => null,
    });
    // Stop before the call times out, so that the caller can still report what the switch is waiting for.
    for (let waitedMs = 0; waitedMs < serverTimeoutMs;) {
      const state = await nodes.read();
      if (state?.goal !== 'zookeeper' || state.phase === 'zookeeper') return;
      const pauseMs = await controller.step(state);
      await delay(pauseMs, signal);
      signal.throwIfAborted();
      waitedMs += pauseMs;
    }
  });
  return true;
}
