import { waitFor } from '../../spec/support/waitFor';
import { machineCpuMs } from '../machine';
import { ChangingGroup } from './ChangingGroup';
import { groupCommand } from './groupCommand';
import { GroupProcess } from './GroupProcess';
import {
  CLASSIC_GROUPS,
  CONSUMER_GROUPS,
  GROUP_TITLES,
  roundsOf,
  TIMING,
  warmUpsOf,
  type GroupName,
  type RebalancePlan,
} from './plan';
import type { ChangeFigures, GroupFigures, GroupRun } from './results';
import { classicStage, consumerStage, zookeeperOf, type Stage } from './stages';
import { SteadyLoad } from './SteadyLoad';

type Log = (line: string) => void;

export async function measureGroups(plan: RebalancePlan, log: Log): Promise<Record<GroupName, GroupRun>> {
  const runs = [
    ...(await measureOn(await classicStage(), CLASSIC_GROUPS, plan, log)),
    ...(await measureOn(await consumerStage(), CONSUMER_GROUPS, plan, log)),
  ];
  return Object.fromEntries(runs) as Record<GroupName, GroupRun>;
}

/**
 * Creates topics and keeps writing to them, measures the rebalances of each group in `names`, and stops the cluster.
 */
async function measureOn(
  stage: Stage,
  names: readonly GroupName[],
  plan: RebalancePlan,
  log: Log,
): Promise<[GroupName, GroupRun][]> {
  await using cluster = stage.cluster;
  const topics = Array.from({ length: plan.topics }, (_, at) => `bench-rebalance-${at}`);
  await using load = await SteadyLoad.start(stage, topics, plan.partitionsPerTopic, TIMING);
  const countSessions = async (): Promise<number> => (await zookeeperOf(cluster)?.sessions())?.length ?? 0;
  const sessions = await countSessions();
  const runs: [GroupName, GroupRun][] = [];
  for (const name of names) {
    log(GROUP_TITLES[name]);
    const run = await measureGroup(stage, plan, name, topics, log).catch((error: unknown) => {
      log(`  RED: ${String(error)}`);
      return { red: String(error) };
    });
    load.assertRunning();
    runs.push([name, run]);
    // ZooKeeper counts the end of a session as a write, which must not be attributed to the next group.
    await waitFor(async () => (await countSessions()) <= sessions, {
      description: "the members' sessions end",
    });
  }
  return runs;
}

async function measureGroup(
  stage: Stage,
  plan: RebalancePlan,
  name: GroupName,
  topics: readonly string[],
  log: Log,
): Promise<GroupFigures> {
  await using members = new GroupProcess(groupCommand(name, stage));
  const group = new ChangingGroup(members, name, stage, plan, topics);
  await group.start();
  for (let round = 0; round < warmUpsOf(name, plan); round++) await group.warmUp();

  const counts = roundsOf(name, plan);
  const [startedMs, cpuMs] = [performance.now(), machineCpuMs()];
  const changes: ChangeFigures[] = [];
  for (const subscription of ['all topics', 'one topic'] as const) {
    for (let round = 0; round < counts[subscription]; round++) {
      for (const figures of await group.joinAndLeave(subscription, (round + 0.5) / counts[subscription])) {
        const { change, stayMs, calmMs, moved, moveMs, writes } = figures;
        log(
          `  round ${round + 1}, ${subscription}, ${change}: ${moved} moved in ${moveMs} ms, others ${stayMs} ms (calm: ${calmMs} ms), ${writes} writes`,
        );
        changes.push(figures);
      }
    }
  }
  return { changes, busyCores: (machineCpuMs() - cpuMs) / (performance.now() - startedMs) };
}
