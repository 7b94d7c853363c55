import { isRed } from '../figures';
import { UNMEASURED, type Verdict } from '../targets/verdicts';
import type { AssignorFigures } from './measureAssignor';
import { CHANGES, REBALANCE_TARGETS, type Change } from './plan';
import type { GroupRun, RebalanceFigures } from './results';
import { summaryOf } from './summary';

export function rebalanceVerdictsOf({ groups, assignor }: RebalanceFigures): Verdict[] {
  const {
    coordinator,
    java,
    consumer,
    'java-consumer': javaConsumer,
    'zookeeper-cooperative': zookeeper,
  } = groups;
  return [
    ...CHANGES.map((change) => stayVerdict('Coordinator', coordinator, change)),
    ...CHANGES.map((change) => moveVerdict('Coordinator', coordinator, java, change)),
    stayVerdict('Protocol consumer', consumer, 'join'),
    moveVerdict('Protocol consumer', consumer, javaConsumer, 'join'),
    ...CHANGES.map((change) => stayVerdict('ZooKeeper', zookeeper, change)),
    ...CHANGES.map((change) => writesVerdict(zookeeper, change)),
    assignorVerdict(assignor),
  ];
}

function stayVerdict(kind: string, run: GroupRun, change: Change): Verdict {
  const { longerSilenceMs } = REBALANCE_TARGETS;
  const target = `${kind}, ${change}: partitions that stay are silent for at most ${longerSilenceMs} ms longer`;
  if (isRed(run)) return { target, ...UNMEASURED };
  const longerMs = summaryOf(run, change).longerMs.median;
  return { target, measured: `${Math.round(longerMs)} ms`, isMet: longerMs <= longerSilenceMs };
}

function moveVerdict(kind: string, run: GroupRun, java: GroupRun, change: Change): Verdict {
  const target = `${kind}, ${change}: partitions that move are silent for less time than with Java`;
  if (isRed(run) || isRed(java)) return { target, ...UNMEASURED };
  const [ours, theirs] = [summaryOf(run, change).meanMoveMs, summaryOf(java, change).meanMoveMs];
  return {
    target,
    measured: `${Math.round(ours)} ms against ${Math.round(theirs)} ms`,
    isMet: ours < theirs,
  };
}

function writesVerdict(run: GroupRun, change: Change): Verdict {
  const target = `ZooKeeper, ${change}: writes grow with the partitions that move, not with all`;
  if (isRed(run)) return { target, ...UNMEASURED };
  const [few, many] = [summaryOf(run, change, 'one topic'), summaryOf(run, change, 'all topics')];
  return {
    target,
    measured: [few, many].map(({ writes, moved }) => `${writes.median} for ${moved.median}`).join(', '),
    isMet: few.writesPerMove <= many.writesPerMove * REBALANCE_TARGETS.writesRatio,
  };
}

function assignorVerdict(shapes: readonly AssignorFigures[]): Verdict {
  const { assignorMs } = REBALANCE_TARGETS;
  const longestMs = Math.max(...shapes.map(({ ms }) => ms));
  return {
    target: `The sticky assignor takes less than ${assignorMs} ms for each shape of a large group`,
    measured: `at most ${Math.round(longestMs)} ms`,
    isMet: longestMs < assignorMs,
  };
}
