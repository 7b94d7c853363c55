import type { Figures, Handler, Keys, Loop, Workload } from '../../spec/tools/deploys/Workload';

export interface DeployCell extends Workload {
  /** What version 1.1.0 (commit 060899eb) reached. Any change to the workloads makes these figures void. */
  readonly baseline: Pick<Figures, 'repeats' | 'perSecond'>;
}

export type MeasuredCell = DeployCell & Figures;

type Baseline = readonly [repeats: number, perSecond: number];
type Baselines = Partial<Record<Keys, Baseline>>;

function cellsOf(
  change: Workload['change'],
  loop: Loop,
  handler: Handler,
  baselines: Baselines,
): DeployCell[] {
  return Object.entries(baselines).map(([keys, [repeats, perSecond]]) => ({
    change,
    loop,
    keys: keys as Keys,
    handler,
    baseline: { repeats, perSecond },
  }));
}

/** For a loop that ignores keys. Its baselines differ by at most one repeat. */
const forAllKeys = (one: Baseline): Baselines => ({ even: one, Zipf: one, hot: one, clustered: one });

export const DEPLOY_CELLS: readonly DeployCell[] = [
  ...cellsOf('deploy', 'for await', '50 ms', forAllKeys([0, 61.3])),
  ...cellsOf('deploy', 'pipeline', '50 ms', forAllKeys([0, 61.3])),
  ...cellsOf('deploy', 'batches', '50 ms', forAllKeys([3_741, 37.5])),
  ...cellsOf('deploy', 'forEachBatch', '50 ms', forAllKeys([26_804, 166.7])),
  ...cellsOf('deploy', 'forEach by partition', '50 ms', forAllKeys([0, 241.9])),
  ...cellsOf('deploy', 'forEach unordered', '50 ms', forAllKeys([0, 612.7])),
  ...cellsOf('deploy', 'forEach by key', '50 ms', {
    even: [0, 612.7],
    Zipf: [2_544, 568],
    hot: [695, 592.4],
    clustered: [2, 592.7],
  }),
  ...cellsOf('deploy', 'forEach by key', '500 ms', {
    even: [0, 60.1],
    Zipf: [2_005, 57.6],
    hot: [273, 59.7],
    clustered: [1_550, 58.9],
  }),
  ...cellsOf('deploy', 'forEach by key', 'heavy tail', {
    even: [9_882, 312.3],
    Zipf: [8_141, 315.6],
    hot: [10_519, 355.8],
    clustered: [8_588, 372.6],
  }),
  ...cellsOf('join', 'forEach by key', '40 ms', {
    Zipf: [582, 191.7],
    hot: [593, 105.3],
    clustered: [0, 249.7],
    interleaved: [0, 248.7],
  }),
  ...cellsOf('join', 'forEach by key', '500 ms', {
    Zipf: [837, 15.4],
    hot: [738, 8.6],
    clustered: [0, 20],
    interleaved: [65, 19.9],
  }),
  ...cellsOf('join', 'batches', '15 ms', { even: [850, 65.6] }),
  ...cellsOf('join', 'batches', '3000 ms per batch', { even: [1_000, 311.1] }),
  ...cellsOf('join', 'forEachBatch', '15 ms', { even: [850, 65.6] }),
  ...cellsOf('join', 'forEachBatch', '3000 ms per batch', { even: [1_000, 311.1] }),
];
