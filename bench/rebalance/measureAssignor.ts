import { setImmediate as nextTurn } from 'node:timers/promises';

import type { ClaimingMember } from '../../lib/group/coordinator/classic/sticky/claims';
import { stickyAssignment } from '../../lib/group/coordinator/classic/sticky/stickyAssignment';
import { withhold } from '../../lib/group/coordinator/classic/sticky/withhold';
import { Draw } from '../../spec/support/Draw';
import type { Partitions } from '../../spec/support/stickyRounds';

const PARTITIONS = 10_000;
const MEMBERS = 1000;

export interface AssignorFigures {
  /**
   * The group's topic count, subscription pattern and previous ownership, such as "1,000 topics, chain, half are new".
   */
  readonly shape: string;
  /**
   * The time to compute the assignment (`stickyAssignment`) and to hold back the partitions that their current owners
   * must release first (`withhold`).
   */
  readonly ms: number;
  /** The longest time for which the assignor blocked the event loop. */
  readonly longestBlockMs: number;
}

/** Returns the topics that member number `index` subscribes to. */
type Subscription = (topics: readonly string[], index: number, draw: Draw) => readonly string[];

/**
 * Creates overlapping subscriptions. The topic list is cut into one slice per member. Each member subscribes to up to
 * `members` consecutive slices, starting with its own.
 */
const chain =
  (members: number): Subscription =>
  (topics, index) =>
    topics.slice((index * topics.length) / MEMBERS, ((index + members) * topics.length) / MEMBERS);

const SUBSCRIPTIONS: Readonly<Record<string, Subscription>> = {
  equal: (topics) => topics,
  'a random half each': (topics, _, draw) => topics.filter(() => draw.chance(0.5)),
  'a random 1 % each': (topics, _, draw) => topics.filter(() => draw.chance(0.01)),
  nested: (topics, index) => topics.slice(0, ((index + 1) * topics.length) / MEMBERS),
  chain: chain(2),
  'wide chain': chain(100),
};

/** What the members own before the rebalance. */
const STARTS: Readonly<
  Record<string, (members: ClaimingMember[], partitions: Partitions) => Promise<ClaimingMember[]>>
> = {
  'all are new': (members) => Promise.resolve(members),
  'one is new': (members, partitions) => afterRebalance(members, members.slice(1), partitions),
  'half are new': (members, partitions) => afterRebalance(members, members.slice(MEMBERS / 2), partitions),
  'nine tenths are new': (members, partitions) =>
    afterRebalance(members, members.slice(0, MEMBERS / 10), partitions),
  'one owns all': (members, partitions) => {
    const owner = { memberId: idOf(0), topics: new Set(partitions.keys()), owned: [], generation: -1 };
    return afterRebalance([owner, ...members.slice(1)], [owner], partitions);
  },
};

/**
 * Times the sticky assignor for a group with 10,000 partitions and 1,000 members. It runs once for each combination of
 * topic count, subscription pattern and previous ownership.
 */
export async function measureAssignor(): Promise<AssignorFigures[]> {
  const figures: AssignorFigures[] = [];
  for (const count of [1, 1000, 10_000]) {
    const topics = Array.from({ length: count }, (_, index) => `topic-${String(index).padStart(5, '0')}`);
    const ids = Array.from({ length: PARTITIONS / count }, (_, index) => index);
    const partitions = new Map(topics.map((topic) => [topic, ids]));
    for (const [subscription, topicsOf] of Object.entries(SUBSCRIPTIONS)) {
      if (count === 1 && subscription !== 'equal') continue;
      const draw = new Draw(1);
      const members = Array.from({ length: MEMBERS }, (_, index) => ({
        memberId: idOf(index),
        topics: new Set(topicsOf(topics, index, draw)),
        owned: [],
        generation: -1,
      }));
      for (const [start, prepare] of Object.entries(STARTS)) {
        const shape = `${count.toLocaleString('en')} ${count === 1 ? 'topic' : 'topics'}, ${subscription}, ${start}`;
        figures.push({ shape, ...(await measure(await prepare(members, partitions), partitions)) });
      }
    }
  }
  return figures;
}

function idOf(index: number): string {
  return `member-${String(index).padStart(4, '0')}`;
}

/**
 * Simulates a previous rebalance in which only the members in `earlier` took part. Returns copies of the members in
 * `all`, each with `owned` set to the partitions that it got in that rebalance.
 */
async function afterRebalance(
  all: readonly ClaimingMember[],
  earlier: readonly ClaimingMember[],
  partitions: Partitions,
): Promise<ClaimingMember[]> {
  const plan = await stickyAssignment(earlier, partitions);
  return all.map((member) => ({ ...member, owned: plan.get(member.memberId) ?? [], generation: 1 }));
}

async function measure(
  members: readonly ClaimingMember[],
  partitions: Partitions,
): Promise<Omit<AssignorFigures, 'shape'>> {
  const startMs = performance.now();
  let turnMs = startMs;
  let longestBlockMs = 0;
  let next = setImmediate(function turn() {
    longestBlockMs = Math.max(longestBlockMs, performance.now() - turnMs);
    turnMs = performance.now();
    next = setImmediate(turn);
  });
  withhold(await stickyAssignment(members, partitions), members);
  const ms = performance.now() - startMs;
  await nextTurn();
  clearImmediate(next);
  return { ms, longestBlockMs };
}
