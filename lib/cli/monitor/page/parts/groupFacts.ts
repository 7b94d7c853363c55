import type { GroupRow } from '../../views';
import { h, type Child, type Markup } from '../dom/markup';
import { count, counted, duration, lagCount, rate, UNKNOWN } from '../format';
import { badge, type Tone } from './text';

/* What both views say about a group. */

export const KINDS: Readonly<Record<GroupRow['kind'], string>> = {
  zookeeper: 'ZooKeeper',
  coordinator: 'Coordinator',
  both: 'ZooKeeper and coordinator',
};

/** Without a color, which would stand for health: a stable group can be stuck. */
export function state(group: GroupRow): Markup {
  return h('span.state', {}, group.state);
}

export function lagText({ lag, isLagComplete }: GroupRow): string {
  return lag === null || isLagComplete ? lagCount(lag) : `≥ ${lagCount(lag)}`;
}

export function isFallingBehind(group: GroupRow): boolean {
  return group.lag !== 0 && (group.trend ?? 0) > 0 && !group.isKeepingUp;
}

/** When the group will have caught up. */
export function outlook(group: GroupRow): Markup {
  const { catchUpSeconds, trend } = group;
  const say = (text: string, tone: Tone): Markup => h('span.outlook', { 'data-tone': tone }, text);
  if (group.lag === 0) return say(group.isLagComplete ? 'Caught up' : 'No known lag', 'plain');
  if (group.isKeepingUp) return say('Keeping up', 'plain');
  if (catchUpSeconds !== null) return say(`Catches up in ${duration(Math.max(1, catchUpSeconds))}`, 'good');
  if (trend === null) return say(UNKNOWN, 'plain');
  if (isFallingBehind(group)) return say('Falling behind', 'bad');
  return group.stalled > 0 && group.members > 0 ? say('Stalled', 'bad') : say('Not shrinking', 'plain');
}

export function trendText(group: GroupRow): string {
  const { lag, trend } = group;
  return lag === 0 || trend === null || trend === 0 || group.isKeepingUp ? '' : rate(trend);
}

/** What is unusual about a group. */
export function badges(group: GroupRow, nowMs: number): Child[] {
  const { staleSinceMs, unowned, stalled, findings, migrationPhase, unsubscribed } = group;
  // It is no news that a stopped group reads nothing.
  const isRunning = group.state !== 'Empty';
  return [
    staleSinceMs === null
      ? null
      : badge(`${duration((nowMs - staleSinceMs) / 1000)} old`, 'warning', 'The group cannot be read now.'),
    isRunning && unowned > 0 ? badge(`${count(unowned)} unowned`, 'bad') : null,
    isRunning && stalled > 0 ? badge(`${count(stalled)} stalled`, 'warning') : null,
    unsubscribed.length === 0
      ? null
      : badge(
          `${counted(unsubscribed.length, 'topic')} not subscribed`,
          'warning',
          `The lag includes ${unsubscribed.join(', ')}, which no member subscribes to.`,
        ),
    isRunning && findings > 0 ? badge(counted(findings, 'finding'), 'warning') : null,
    group.storesDiffer
      ? badge('stores differ', 'warning', 'ZooKeeper and Kafka hold different offsets.')
      : null,
    migrationPhase === null ? null : badge(`migration: ${migrationPhase}`, 'info'),
  ];
}
