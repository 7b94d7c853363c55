import { isRed } from '../figures';
import type { Check, Target } from '../limits';
import { CHANGES, REBALANCE_TARGETS, type Change } from './plan';
import type { GroupRun, RebalanceFigures } from './results';
import { summaryOf } from './summary';

export function rebalanceChecksOf({ groups, assignor }: RebalanceFigures): Check[] {
  const {
    coordinator,
    java,
    consumer,
    'java-consumer': javaConsumer,
    'zookeeper-cooperative': zookeeper,
  } = groups;
  const { stay, move, assignorMs } = REBALANCE_TARGETS;
  return [
    ...CHANGES.map((change) => stayCheck('Coordinator', stay.coordinator[change], coordinator, change)),
    ...CHANGES.map((change) =>
      moveCheck('Coordinator', move.coordinator[change], [coordinator, java], change),
    ),
    stayCheck('Protocol consumer', stay.consumer, consumer, 'join'),
    moveCheck('Protocol consumer', move.consumer, [consumer, javaConsumer], 'join'),
    ...CHANGES.map((change) => stayCheck('ZooKeeper', stay.zookeeper, zookeeper, change)),
    ...CHANGES.map((change) => writesCheck(zookeeper, change)),
    {
      title: 'The sticky assignor with the slowest shape of a large group, ms',
      target: assignorMs,
      value: Math.max(...assignor.map(({ ms }) => ms)),
      digits: 0,
    },
  ];
}

/** The extra delivery delay that a join or leave causes on partitions that keep their owner. NaN if the run failed. */
export function stayMsOf(run: GroupRun, change: Change): number {
  return isRed(run) ? NaN : summaryOf(run, change).longerMs.median;
}

/** How long a join or leave pauses delivery from the partitions that change their owner. NaN if the run failed. */
export function moveMsOf(run: GroupRun, change: Change): number {
  return isRed(run) ? NaN : summaryOf(run, change).meanMoveMs;
}

function stayCheck(kind: string, target: Target, run: GroupRun, change: Change): Check {
  const title = `${kind}, ${change}: extra silence of partitions that stay, ms`;
  return { title, target, value: stayMsOf(run, change), digits: 0 };
}

function moveCheck(
  kind: string,
  target: Target,
  [run, java]: readonly [GroupRun, GroupRun],
  change: Change,
): Check {
  const [ours, theirs] = [moveMsOf(run, change), moveMsOf(java, change)];
  return {
    title: `${kind}, ${change}: silence of partitions that move, connector / Java`,
    target,
    value: ours / theirs,
    digits: 2,
    detail: `${ours.toFixed(0)} ms against ${theirs.toFixed(0)} ms`,
  };
}

function writesCheck(run: GroupRun, change: Change): Check {
  const title = `ZooKeeper, ${change}: writes per moved partition, one topic / all topics`;
  const check = { title, target: REBALANCE_TARGETS.writes, digits: 2 };
  if (isRed(run)) return { ...check, value: NaN };
  const [few, many] = [summaryOf(run, change, 'one topic'), summaryOf(run, change, 'all topics')];
  return {
    ...check,
    value: few.writesPerMove / many.writesPerMove,
    detail: [few, many].map(({ writes, moved }) => `${writes.median} for ${moved.median}`).join(', '),
  };
}
