import { OffsetCommits, wantedCommit } from '../../../lib/consumption/OffsetCommits';
import type { BlockingQueue } from '../../../lib/stream/BlockingQueue';
import type { PartitionState } from '../../../lib/stream/partition/partitionStates';
import { PartitionTopicInfo } from '../../../lib/stream/partition/PartitionTopicInfo';
import { contextOf } from '../fetch/support/parts';
import { MemoryOffsetStore } from '../offsets/support/MemoryOffsetStore';
import { feed, queueOf, streamOf } from './support/parts';
import { Puller } from './support/Puller';

/** How a new partition gets to each state. */
const PATHS: Record<PartitionState, readonly PartitionState[]> = {
  claimed: [],
  awaitingListener: ['awaitingListener'],
  listenerFailed: ['awaitingListener', 'listenerFailed'],
  reading: ['reading'],
  draining: ['reading', 'draining'],
  stopped: ['reading', 'draining', 'stopped'],
  releasing: ['reading', 'draining', 'stopped', 'releasing'],
  lost: ['reading', 'lost'],
  released: ['reading', 'lost', 'released'],
};
const STATES = Object.keys(PATHS) as PartitionState[];

function partitionIn(state: PartitionState, queue: BlockingQueue = queueOf()): PartitionTopicInfo {
  const partition = new PartitionTopicInfo({ topic: 'orders', partition: 0, threadId: 'g_a-0' }, queue, 1024);
  partition.startAt({ nextOffset: 0, leaderEpoch: 0 });
  for (const next of PATHS[state]) partition.enter(next);
  expect(partition.state).toBe(state);
  return partition;
}

async function statesWhere(holds: (state: PartitionState) => boolean | Promise<boolean>): Promise<string> {
  const found: PartitionState[] = [];
  for (const state of STATES) if (await holds(state)) found.push(state);
  return found.join(' ');
}

describe('the states of a partition', () => {
  const watchWarnings = () => jest.spyOn(process, 'emitWarning').mockImplementation(() => undefined);
  afterEach(() => jest.restoreAllMocks());

  it.each(STATES)('let a shutdown stop a partition that is %s, and never make it owned again', (state) => {
    const warnings = watchWarnings();
    const partition = partitionIn(state);
    const wasOwned = partition.isOwned;
    // Once when the shutdown begins, and once in its last rebalance step.
    partition.enter('draining');
    partition.enter('draining');
    partition.enter(state === 'lost' ? 'released' : 'stopped');
    expect(partition).toMatchObject({ isOwned: wasOwned, isRunning: false, isDraining: false });
    expect(warnings).not.toHaveBeenCalled();
  });

  it.each<[PartitionState, PartitionState]>([
    ['lost', 'reading'],
    ['draining', 'reading'],
    ['listenerFailed', 'reading'],
    ['reading', 'stopped'],
    ['stopped', 'released'],
    ['releasing', 'claimed'],
  ])('refuse to go from %s to %s, and report that as a bug', (from, next) => {
    const warnings = watchWarnings();
    const partition = partitionIn(from);
    partition.enter(next);
    expect(partition.state).toBe(from);
    expect(warnings).toHaveBeenCalledWith(
      expect.stringContaining(`orders/0 cannot go from the state "${from}" to "${next}"`),
      { code: 'ZKCONSUMER_ILLEGAL_TRANSITION' },
    );
  });

  it('let a released partition be claimed and read again, from where it has stopped', async () => {
    const warnings = watchWarnings();
    const { stream } = streamOf();
    const partition = partitionIn('claimed', stream.queue);
    partition.claim();
    partition.start();
    feed(partition, 5);
    partition.reader.markProcessed(2);
    for (const next of ['draining', 'stopped', 'releasing', 'released'] as const) partition.enter(next);
    partition.claim();
    partition.start();
    feed(partition, 1);
    expect(await new Puller(stream).message()).toMatchObject({ offset: 2 });
    expect(warnings).not.toHaveBeenCalled();
  });

  it('allow delivery only in the state "reading"', async () => {
    const delivers = async (state: PartitionState): Promise<boolean> => {
      const { stream } = streamOf();
      feed(partitionIn(state, stream.queue), 1);
      return (await new Puller(stream).message()) !== undefined;
    };
    expect(await statesWhere(delivers)).toBe('reading');
  });

  it('assign the partition to a fetcher while the listener runs, but allow fetching only in the state "reading"', async () => {
    expect(await statesWhere((state) => partitionIn(state).isRunning)).toBe(
      'awaitingListener listenerFailed reading',
    );
    expect(await statesWhere((state) => !partitionIn(state).isFetchPaused)).toBe('reading');
  });

  it('accept new commits until the state "releasing", and send pending ones until "released" or "lost"', async () => {
    const isSent = async (state: PartitionState): Promise<boolean> => {
      const store = new MemoryOffsetStore();
      const target = { store, cluster: { confirmTopics: () => Promise.resolve() } };
      const wanted = [wantedCommit(partitionIn(state), 1)];
      await Promise.allSettled([
        new OffsetCommits(contextOf()).commit(target, wanted, { retryOnFailure: false }),
      ]);
      return store.writes.length > 0;
    };
    const owned = 'claimed awaitingListener listenerFailed reading draining stopped';
    expect(await statesWhere((state) => partitionIn(state).isOwned)).toBe(owned);
    expect(await statesWhere(isSent)).toBe(`${owned} releasing`);
  });

  it.each([
    [true, 'reading'],
    [false, 'listenerFailed'],
  ])('depend only on the result (%s) of the latest listener call', async (hasSucceeded, expected) => {
    const partition = partitionIn('claimed');
    partition.start(Promise.resolve(!hasSucceeded));
    partition.enter('draining');
    partition.enter('stopped');
    const listener = Promise.resolve(hasSucceeded);
    partition.start(listener);
    expect(partition.state).toBe('awaitingListener');
    await listener;
    expect(partition.state).toBe(expected);
  });
});
