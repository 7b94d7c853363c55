import type { ConnectorConfig } from '../../../lib/config/ConnectorConfig';
import { FetchSizes } from '../../../lib/fetch/pacing';
import type { PartitionTopicInfo } from '../../../lib/stream/partition/PartitionTopicInfo';
import { entry } from '../kafka/support/encodeMessageSet';
import { feed, infoOf, queueOf } from '../stream/support/parts';
import { MemberUnderTest } from './support/MemberUnderTest';
import { clusterOf, configOf } from './support/parts';
import { ScriptedBroker } from './support/ScriptedBroker';

const MIB = 1024 * 1024;

interface Scene {
  readonly settings?: Partial<ConnectorConfig>;
  readonly partitions?: number;
  readonly throttleMs?: number;
  readonly tookMs?: number;
  readonly before?: (info: PartitionTopicInfo) => void;
}

/** The next size in MiB of a partition that is behind, has requested 4 MiB, and has nothing left to read. */
function nextSize({ settings, partitions = 1, throttleMs = 0, tookMs = 20, before }: Scene): number {
  const info = infoOf(queueOf());
  info.fetch.foundEnds(1000, 1000);
  info.fetch.resize(4 * MIB);
  before?.(info);
  const infos = Array.from({ length: partitions }, () => info);
  return (
    new FetchSizes(configOf(settings), infos, { throttleMs, tookMs }).nextFor(info, info.fetch.offset ?? 0) /
    MIB
  );
}

describe('the next fetch size', () => {
  it.each<[string, Scene, number]>([
    ['doubles while the stream waits', {}, 8],
    [
      'doubles although a paused partition has chunks',
      {
        before: ({ queue }) => {
          const paused = infoOf(queue);
          paused.setPaused(true);
          feed(paused, 1);
        },
      },
      8,
    ],
    ['stays within 8 MiB', { before: (info) => info.fetch.resize(8 * MIB) }, 8],
    ['is a share of 16 MiB', { partitions: 8 }, 2],
    ['is never below the default', { partitions: 100 }, 1],
    ['halves while the stream has other chunks', { before: (info) => feed(info, 1) }, 2],
    ['halves while the partition is still being read', { before: ({ memory }) => memory.hold(1) }, 2],
    ['halves after a slow response', { tookMs: 501 }, 2],
    ['is the default while the broker throttles', { throttleMs: 1 }, 1],
    ['is the default at the end of the partition', { before: (info) => info.fetch.foundEnds(0, 0) }, 1],
    ['stays within fetch.max.bytes', { settings: { 'fetch.max.bytes': 3 * MIB } }, 3],
    ['is what the user has set, even the default', { settings: { 'fetch.message.max.bytes': MIB } }, 1],
    ['is what the user has set by the Java name', { settings: { 'max.partition.fetch.bytes': 2 * MIB } }, 2],
  ])('%s', (_, scene, expected) => {
    expect(nextSize(scene)).toBe(expected);
  });
});

describe('a backlog in one partition', () => {
  const COUNT = 200;

  afterEach(() => jest.restoreAllMocks());

  /** The sizes that were requested, in MiB. */
  async function sizesWith(settings: Partial<ConnectorConfig>): Promise<number[]> {
    await using broker = await ScriptedBroker.start({ kafka: '2.1' });
    await using member = new MemberUnderTest(clusterOf([broker]), { settings });
    const message = entry({ offset: 0, value: Buffer.alloc(50_000) });
    for (let offset = 0; offset < COUNT; offset++) {
      message.writeUInt32BE(offset, 4);
      broker.log('orders', 0).appendRaw(offset, Buffer.from(message));
    }
    // The clock stands still, so that no response counts as slow on a busy machine.
    jest.spyOn(performance, 'now').mockReturnValue(performance.now());
    await member.claim([0]);
    const offsets: number[] = [];
    for await (const { offset } of member.stream) if (offsets.push(offset) === COUNT) break;
    expect(offsets).toEqual(Array.from({ length: COUNT }, (_, offset) => offset));
    return broker.fetches.map(({ partitions }) => (partitions[0]?.maxBytes ?? 0) / MIB);
  }

  it('is fetched in growing sizes', async () => {
    expect((await sizesWith({})).slice(0, 2)).toEqual([1, 2]);
  });

  it('is fetched within queued.max.bytes', async () => {
    expect(Math.max(...(await sizesWith({ 'queued.max.bytes': 3 * MIB })))).toBeLessThanOrEqual(1.5);
  });
});
