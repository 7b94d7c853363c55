import type { GroupView } from '../../../lib/cli/monitor/views';
import { madeUpGroup, numbered } from '../../browser/support/madeUpGroup';

const MINUTE_MS = 60_000;

/** A factor around 1 that imitates how the lag rises and falls between commits. */
const ripple = (time: number, n: number): number =>
  1 + 0.3 * Math.sin(47 * time + n / 3) + 0.25 * Math.sin(131 * time + n) + 0.2 * Math.sin(19 * time);
const after = (start: number, time: number): number => Math.max(0, time - start);

/** Returns made-up groups for the screenshot of the monitor. Some have problems, and the worst comes first. */
export function exampleGroups(): GroupView[] {
  const [one, two, three, four] = ['billing-1', 'billing-2', 'billing-3', 'billing-4'];
  return [
    madeUpGroup('billing', {
      topics: { orders: 12, refunds: 3 },
      members: [one, two, three],
      stalled: [4, 7],
      lagOf: (time, n) =>
        400 * ripple(time, n) + ([4, 7].includes(n) ? 130_000 + 4_000 * n : 1_100 * n) * after(0.62, time),
      changes: [
        {
          atMs: Date.now() - 23 * MINUTE_MS,
          joined: [],
          left: [four],
          moves: [
            { topic: 'orders', partitions: '3', from: four, to: one },
            { topic: 'orders', partitions: '7', from: four, to: two },
            { topic: 'orders', partitions: '11', from: four, to: three },
          ],
          omitted: 0,
        },
      ],
    }),
    madeUpGroup('archive', {
      topics: { 'audit-log': 2 },
      members: [],
      lagOf: (time) => 19_000 + 8_500 * time,
      summary: { kind: 'zookeeper' },
    }),
    madeUpGroup('search-index', {
      topics: { products: 8, prices: 8 },
      members: numbered('indexer', 4),
      lagOf: (time, n) => 150 * ripple(time, n) + 40_000 * after(0.15, time) - 54_000 * after(0.45, time),
      summary: { kind: 'zookeeper' },
    }),
    madeUpGroup('shipping', {
      topics: { orders: 12 },
      members: numbered('shipping', 6),
      lagOf: (time, n) => 40 * ripple(time, n) + 900 * Math.exp(-((25 * (time - 0.94)) ** 2)),
      summary: { migrationPhase: 'coordinator' },
    }),
    madeUpGroup('notifications', {
      topics: { orders: 12, refunds: 3, shipments: 6 },
      members: numbered('mailer', 2),
      lagOf: (time, n) => 9 * (ripple(time, n) - 1) * (1 - time ** 30),
      summary: { protocol: 'consumer' },
    }),
  ];
}
