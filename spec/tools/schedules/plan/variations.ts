/**
 * Variations that are applied to the schedules of some seeds: adding partitions at critical moments, and letting
 * committed offsets expire.
 */
import type { Draw } from '../../../support/Draw';
import { drawTrigger } from './drawMigration';
import { REFRESH_MS, type Fault, type MemberPlan, type Schedule } from './Schedule';

/** Adds partitions at moments that random times would miss: around a rebalance, and between the steps of a migration. */
export function withTimedGrowth(draw: Draw, schedule: Schedule): Schedule {
  const { group, topics, faults } = schedule;
  const growth = (startMs: number): Fault => {
    const topic = draw.one(Object.keys(topics));
    return { kind: 'add partitions', topic, partitions: 1, startMs: Math.max(0, startMs), forMs: 0 };
  };
  const changes = faults.filter(({ kind }) => ['join', 'leave', 'expire', 'add streams'].includes(kind));
  const times = [0, ...changes.map(({ startMs }) => startMs)];
  const added = [-1, -1, 1].map((sign) => growth(draw.one(times) + sign * draw.number(draw.one([10, 300]))));
  if (group.membership === 'migrating') {
    for (const startMs of [0, 0, draw.number(schedule.healMs)])
      added.push({ ...growth(startMs), trigger: drawTrigger(draw, schedule) });
  }
  return { ...schedule, faults: [...faults, ...added] };
}

/**
 * Shortens the retention of offsets that are stored in Kafka, and makes the members commit often enough to keep their
 * offsets from expiring. Most migrating groups also get a final `back` command, which returns them to ZooKeeper.
 */
export function withExpiry(draw: Draw, schedule: Schedule): Schedule {
  const { group, members, healMs } = schedule;
  if (group.commits === 'never' || (group.store === 'zookeeper' && group.membership !== 'migrating'))
    return schedule;
  const commits = draw.chance(0.4) ? 'manual' : group.commits;
  const adapt = (plan: MemberPlan): MemberPlan => ({
    ...plan,
    commits: plan.commits || commits === 'manual',
    settings: {
      ...plan.settings,
      'auto.commit.enable': commits === 'automatic',
      'auto.commit.interval.ms': REFRESH_MS,
    },
  });
  const goesBack = group.membership === 'migrating' && draw.chance(0.75);
  const faults = schedule.faults
    .filter(({ kind }) => !goesBack || kind !== 'finish')
    .map((fault) => (fault.kind === 'join' ? { ...fault, plan: adapt(fault.plan) } : fault));
  if (goesBack) faults.push({ ...LAST_BACK, startMs: healMs });
  return { ...schedule, hasExpiry: true, group: { ...group, commits }, members: members.map(adapt), faults };
}

const LAST_BACK = {
  kind: 'back',
  member: 'c0',
  seed: 0,
  latency: { frameMs: 0, writeMs: 0 },
  waitMs: null,
  isKilled: false,
  forMs: 0,
} as const;
