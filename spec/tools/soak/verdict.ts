import { inMib, MIB, type Figures } from './figures';

/**
 * The fraction of a member's samples that is ignored at the start of a soak test, while the JIT compiler warms up and
 * the heap grows to its working size.
 */
const WARM_UP = 1 / 6;

/**
 * How much each figure may rise before it counts as a leak. Samples always vary, because queues fill and empty and
 * requests come and go.
 */
const TOLERANCES: Readonly<Record<keyof Figures, { readonly mib: number } | { readonly count: number }>> = {
  resident: { mib: 32 },
  heap: { mib: 1.5 },
  buffers: { mib: 16 },
  queued: { mib: 16 },
  sockets: { count: 2 },
  listeners: { count: 10 },
  timers: { count: 4 },
};

export interface Trend {
  readonly figure: keyof Figures;
  readonly hasGrown: boolean;
  readonly text: string;
}

/**
 * Reports for each measurement, such as heap size, whether it has grown. After dropping the warm-up samples, it
 * compares the median of the first third of the samples with the median of the last third.
 */
export function trendsOf(samples: readonly Figures[]): Trend[] {
  const settled = samples.slice(Math.ceil(samples.length * WARM_UP));
  const third = Math.floor(settled.length / 3);
  if (third === 0) throw new Error(`${samples.length} samples are too few for a verdict`);
  return (Object.keys(TOLERANCES) as (keyof Figures)[]).map((figure) => {
    const values = settled.map((sample) => sample[figure]);
    const [early, late] = [medianOf(values.slice(0, third)), medianOf(values.slice(-third))];
    const tolerance = TOLERANCES[figure];
    const isMemory = 'mib' in tolerance;
    return {
      figure,
      hasGrown: late - early > (isMemory ? tolerance.mib * MIB : tolerance.count),
      text: `${figure} ${isMemory ? `${inMib(early)} -> ${inMib(late)} MiB` : `${early} -> ${late}`}`,
    };
  });
}

function medianOf(values: number[]): number {
  return values.sort((a, b) => a - b)[values.length >> 1] as number;
}
