import {
  decodeReport,
  encodeReport,
} from '../../../../../lib/group/coordinator/classic/partitionReportFormat';
import { PartitionReports } from '../../../../../lib/group/coordinator/classic/PartitionReports';
import { PreexistingPartitions } from '../../../../../lib/group/PreexistingPartitions';
import type { OffsetStore } from '../../../../../lib/offsets/OffsetStore';
import { clusterOf, contextOf } from '../../../fetch/support/parts';

type Counts = Readonly<Record<string, number>>;

const EXISTING = new Map([
  ['t', [0, 1, 2, 3]],
  ['u', [0, 1]],
]);

const reportOf = (counts: Counts, hasJoinedBefore: boolean): Buffer =>
  encodeReport({ known: new Map(Object.entries(counts)), hasJoinedBefore });
const old = (counts: Counts): Buffer => reportOf(counts, true);
const fresh = (counts: Counts): Buffer => reportOf(counts, false);

/** What a leader tells which members, if only these partitions have offsets. */
async function correctionsOf(
  reports: Readonly<Record<string, Buffer>>,
  committed: readonly string[] = [],
): Promise<Record<string, Counts>> {
  const offsets = new Map(committed.map((key) => [key, { nextOffset: 0, leaderEpoch: 0 }]));
  const store: OffsetStore = {
    forgets: true,
    read: () => Promise.resolve(offsets),
    write: () => Promise.resolve(new Map()),
    close: () => undefined,
  };
  const context = contextOf();
  const leader = new PartitionReports(
    context,
    new PreexistingPartitions(context.config, clusterOf([])),
    store,
  );
  const corrections = await leader.corrections(new Map(Object.entries(reports)), EXISTING);
  return Object.fromEntries(
    Array.from(corrections, ([id, bytes]) => [id, Object.fromEntries(decodeReport(bytes)?.known ?? [])]),
  );
}

describe('a leader that knows which partitions are new', () => {
  it('corrects exactly those members that consider a new partition old', async () => {
    const reports = {
      a: old({ t: 2, u: 2 }),
      b: fresh({ t: 4 }),
      c: fresh({ t: 4 }),
      d: fresh({ u: 2 }),
      java: Buffer.alloc(0),
    };
    expect(await correctionsOf(reports)).toEqual({ b: { t: 2, u: 2 }, c: { t: 2, u: 2 } });
  });

  it('corrects a member that considers an old partition new', async () => {
    expect(await correctionsOf({ a: old({ t: 3 }), b: fresh({ t: 2 }) })).toEqual({ b: { t: 3 } });
  });

  it.each([
    [['t/1'], ['b', 'c']],
    [['t/1', 't/2'], ['c']],
    [['t/1', 't/2', 't/3'], []],
  ])('with committed offsets for %j, corrects the members %j', async (committed, told) => {
    const reports = { a: old({ t: 1 }), b: fresh({ t: 3 }), c: fresh({ t: 4 }) };
    expect(Object.keys(await correctionsOf(reports, committed))).toEqual(told);
  });
});
