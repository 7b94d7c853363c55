import { encodeReport } from '../../../lib/group/coordinator/classic/partitionReportFormat';
import { PartitionReports } from '../../../lib/group/coordinator/classic/PartitionReports';
import { PreexistingPartitions } from '../../../lib/group/PreexistingPartitions';
import { clusterOf, configOf, contextOf } from '../fetch/support/parts';
import { MemoryOffsetStore } from '../offsets/support/MemoryOffsetStore';

beforeEach(() => jest.useFakeTimers({ doNotFake: ['setImmediate', 'nextTick'] }));
afterEach(() => jest.useRealTimers());

/** Only t/0 has an offset. t/1 and t/2 have older messages, but their leaders respond only after the start. */
async function start(partlyRead?: ReadonlySet<string>) {
  const context = contextOf({ config: configOf({ 'auto.offset.reset': 'largest' }) });
  const cluster = clusterOf([]);
  cluster.partitionsOf = () => Promise.resolve(new Map([['t', [0, 1, 2]]]));
  const lookUp = jest.spyOn(cluster, 'lookUpOffsets').mockReturnValue(new Promise(() => undefined));
  const store = new MemoryOffsetStore();
  store.stored.set('t/0', 5);
  const old = new PreexistingPartitions(context.config, cluster);
  await old.record({ topics: ['t'], named: ['t'] }, context.signal);
  await Promise.all([
    old.checkCommits(store, context.signal, partlyRead),
    jest.advanceTimersByTimeAsync(5_000),
  ]);
  lookUp.mockImplementation((partitions, { time, onOffset }) => {
    for (const at of partitions) onOffset(at, time === 'largest' ? 5 : 0, 1);
    return Promise.resolve();
  });
  const reports = new PartitionReports(context, old, store);
  reports.report(['t']);
  const isAdded = async (partition: number): Promise<boolean> => {
    const evidence = old.evidenceFor({ topic: 't', partition });
    return evidence.isAdded && (await evidence.provesOld?.(context.signal)) !== true;
  };
  return { old, reports, lookUp, areAdded: () => Promise.all([1, 2].map(isAdded)) };
}

describe('partitions whose leaders have not responded', () => {
  it('are recognized as not newly added by a single later lookup', async () => {
    const { lookUp, areAdded } = await start();
    lookUp.mockClear();
    expect(await areAdded()).toEqual([false, false]);
    expect(lookUp).toHaveBeenCalledTimes(3);
  });

  it.each([true, false])(
    'count as newly added on the report of another member only if that member has joined before (%s)',
    async (hasJoinedBefore) => {
      const { reports, areAdded } = await start();
      reports.adopt([encodeReport({ known: new Map([['t', 2]]), hasJoinedBefore })]);
      expect(await areAdded()).toEqual([false, hasJoinedBefore]);
    },
  );

  it('still count as newly added if a static group leader had not assigned them', async () => {
    const { reports, areAdded } = await start();
    reports.inherit(new Map([['t', [0, 1]]]));
    expect(await areAdded()).toEqual([false, true]);
  });
});

it('PreexistingPartitions looks up no log offsets for a partly read topic, but detects its commits', async () => {
  const { old, lookUp } = await start(new Set(['t']));
  expect(old.evidenceFor({ topic: 't', partition: 1 })).toEqual({ isAdded: false, hasCommitted: true });
  expect(lookUp).not.toHaveBeenCalled();
});

it('with auto.offset.reset=none, only coordinator and migrating members need PreexistingPartitions', () => {
  const needing = (['zookeeper', 'none', 'coordinator', 'migrating'] as const).filter((membership) => {
    const config = { ...configOf({ 'auto.offset.reset': 'none' }), 'group.membership': membership };
    return new PreexistingPartitions(config, clusterOf([])).isNeeded;
  });
  expect(needing).toEqual(['coordinator', 'migrating']);
});
