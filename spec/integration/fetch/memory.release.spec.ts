import type { EmbeddedCluster } from '../../../lib/testing';
import { startCluster } from '../../support/cluster/startCluster';
import { report } from '../../support/report';
import { inMib, MIB } from '../../tools/soak/figures';
import { MeasuredMember } from '../../tools/soak/MeasuredMember';
import { COMPRESSED, createCompressedTopic } from '../../tools/soak/topics';

const LIMIT_BYTES = 64 * MIB;
/** 480 MB in all streams. */
const SET_BYTES = 16_000_000;
/** What V8 has not collected yet, and the allocator has not returned. */
const GARBAGE_BYTES = 256 * MIB;

describe('30 stuck streams with highly compressed messages', () => {
  const { name: topic, partitions: streams } = COMPRESSED;
  let cluster: EmbeddedCluster;

  beforeAll(async () => {
    cluster = await startCluster();
    createCompressedTopic(cluster, SET_BYTES);
  });

  afterAll(() => cluster.stop());

  it.each(['batches', 'forEach'] as const)('stay within queued.max.bytes with %s', async (loop) => {
    await using member = new MeasuredMember(cluster, {
      name: loop,
      group: loop,
      membership: 'coordinator',
      sessionMs: 60_000,
      topic,
      streams,
      loop,
      speed: 'stuck',
      settings: { 'queued.max.bytes': LIMIT_BYTES },
    });
    const progress = await member.until('a message in each stream', (now) => now.servedStreams === streams);
    const { buffers, queued } = await member.figures();
    const growthBytes = progress.peakResidentBytes - progress.startResidentBytes;
    report(
      `${loop}: the resident size grew by ${inMib(growthBytes)} MiB, with ${inMib(buffers)} MiB in buffers`,
    );
    expect(growthBytes).toBeLessThan(LIMIT_BYTES + GARBAGE_BYTES);
    expect(buffers).toBeLessThan(LIMIT_BYTES);
    expect(queued / buffers).toBeGreaterThan(0.7);
  });
});
