import type { MigrationPhase } from '../../../../lib';
import type { Draw } from '../../../support/Draw';
import {
  BROKERS,
  type Action,
  type CommandPlan,
  type Fault,
  type Schedule,
  type Target,
  type Trigger,
} from './Schedule';

/**
 * The faults that this file generates kill at most this many members. A schedule's other faults leave three members
 * alive, so at least one member survives.
 */
const MAX_KILLS = 2;
/**
 * The migration phases that can trigger a fault. `switching` and `returning`, which pause the group, are the riskiest
 * phases, so they are listed twice to be picked more often.
 */
const PHASES: readonly MigrationPhase[] = [
  'joining',
  'switching',
  'switching',
  'coordinator',
  'returning',
  'returning',
  'unlocking',
];
const WITH_KAFKA_OFFSETS: readonly MigrationPhase[] = ['preparing', 'preparing', 'leaving', 'restoring'];

type Start = Pick<Schedule, 'group' | 'zookeepers' | 'members' | 'faults' | 'healMs'>;

/**
 * Generates the extra random events for a group that migrates between ZooKeeper and the coordinator: migration
 * commands, and faults that hit between two steps of the migration.
 */
export function drawMigration(draw: Draw, start: Start): Fault[] {
  return [...drawCommands(draw, start), ...drawAmbushes(draw, start)];
}

function drawCommands(draw: Draw, start: Start): Fault[] {
  const { group, healMs } = start;
  const commands: Fault[] = [];
  const absences: Fault[] = [];
  const add = (kind: CommandPlan['kind'], startMs: number, trigger?: Trigger): void => {
    const frameMs = draw.one([0, 5, 50]);
    commands.push({
      kind,
      member: `c${commands.length + 1}`,
      seed: draw.number(2 ** 31),
      latency: { frameMs, writeMs: draw.one([0, 0, 400]) },
      waitMs: kind !== 'finish' && draw.chance(0.3) ? group.sessionMs : null,
      isKilled: draw.chance(kind === 'finish' ? 0.5 : 0.15),
      startMs,
      // If `isKilled` is set, the command is killed after `forMs`. Draw a time of up to about one command's duration,
      // so that the kill usually interrupts the command.
      forMs: draw.number(10 + 40 * frameMs),
      ...(trigger && { trigger }),
    });
  };

  const addWithRival = (kind: 'switch' | 'back', startMs: number, trigger?: Trigger): void => {
    const opposite = kind === 'switch' ? 'back' : 'switch';
    add(kind, startMs, trigger);
    const isAtOnce = draw.chance(0.15);
    if (isAtOnce) add(opposite, startMs, trigger);
    else if (draw.chance(0.15)) add(opposite, startMs, drawTrigger(draw, start));
  };

  for (let startMs = draw.between(1000, 3000); startMs < healMs;) {
    addWithRival('switch', startMs);
    // A switch takes at least three seconds, and much longer during faults. The gap lets most switches finish.
    let gapMs = draw.between(5000, 2 * group.sessionMs);
    if (draw.chance(0.25)) addWithRival('back', startMs + draw.number(gapMs));
    else if (draw.chance(0.85)) {
      const trigger = { phase: 'coordinator', afterWrites: draw.between(10, 120) } as const;
      addWithRival('back', startMs, trigger);
      if (draw.chance(0.4)) {
        absences.push(...drawAbsence(draw, start, startMs, trigger));
        gapMs += 1.5 * group.sessionMs;
      }
    }
    startMs += gapMs;
  }
  if (draw.chance(0.3))
    add('finish', draw.number(healMs), { phase: 'coordinator', afterWrites: draw.number(60) });
  return [...commands, ...absences];
}

/**
 * Generates faults that make a member miss the group's switch back to ZooKeeper. Afterwards, the member can reach the
 * brokers but stays cut off from ZooKeeper for a while.
 */
function drawAbsence(draw: Draw, start: Start, startMs: number, trigger: Trigger): Fault[] {
  const { sessionMs } = start.group;
  const member = draw.one(liveAt(start, startMs));
  const forMs = draw.between(sessionMs, 1.5 * sessionMs);
  const returning = { phase: 'returning', afterWrites: 0 } as const;
  return [
    { ...silenceOf(member, 'zookeeper'), startMs, forMs: forMs + sessionMs, trigger },
    draw.chance(0.3)
      ? { kind: 'stall', member, startMs, forMs, trigger }
      : { kind: 'expire', member, side: 'coordinator', startMs, forMs, trigger: returning },
  ];
}

/**
 * Draws faults that are triggered by a phase of the migration. Most phases are over within milliseconds, so faults at
 * random times would miss them.
 */
function drawAmbushes(draw: Draw, start: Start): Fault[] {
  const { group, zookeepers, healMs } = start;
  let kills = 0;
  return Array.from({ length: draw.between(3, 7) }, () => {
    const startMs = draw.number(healMs * 0.7);
    const member = draw.one(liveAt(start, startMs));
    const target = draw.one(['all', 'zookeeper', 'brokers', 'phase watch']);
    const actions: Action[] = [
      { kind: kills < MAX_KILLS ? 'kill' : 'stall', member },
      { kind: 'stall', member },
      { kind: 'slow work', member },
      { kind: 'expire', member, pick: draw.number(100) },
      silenceOf(member, target),
      { kind: 'slow', member, target, delayMs: draw.one([500, 2000]) },
      { kind: draw.one(['break', 'fail requests']), member, target, share: draw.one([0.2, 1]) },
      draw.one<Action>([
        { kind: 'move coordinator' },
        { kind: 'restart broker', broker: draw.one(BROKERS) },
        { kind: 'restart zookeeper', servers: zookeepers === 1 ? [1] : [2, 3] },
      ]),
    ];
    const action = draw.one(actions);
    if (action.kind === 'kill') kills += 1;
    const trigger = { ...drawTrigger(draw, start), hitsController: draw.chance(0.6) };
    return { ...action, startMs, forMs: draw.number(draw.one([0.3, 1.5, 2]) * group.sessionMs), trigger };
  });
}

export function drawTrigger(draw: Draw, { group }: Start): Trigger {
  return {
    phase: draw.one(group.store === 'zookeeper' ? PHASES : [...PHASES, ...WITH_KAFKA_OFFSETS]),
    afterWrites: draw.number(draw.one([1, 8, 40])),
  };
}

function silenceOf(member: string, target: Target): Action {
  return { kind: 'silence', member, target, directions: ['requests', 'responses'], sparesNew: false };
}

/**
 * Returns the members that are running at `atMs`. If the whole group is stopped then, returns the member that ended
 * last.
 */
function liveAt({ members, faults }: Start, atMs: number): string[] {
  const live = new Set(members.map(({ name }) => name));
  let last = '';
  for (const fault of faults.filter(({ startMs }) => startMs < atMs)) {
    if (fault.kind === 'join') live.add(fault.member);
    if (fault.kind !== 'leave' && fault.kind !== 'kill') continue;
    live.delete(fault.member);
    last = fault.member;
  }
  return live.size > 0 ? [...live] : [last];
}
