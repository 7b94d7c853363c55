/** Prints a table of bench/results/costs.md: what 30 streams need for highly compressed sets. */
import { EmbeddedCluster } from '../../../lib/testing';
import { inMib, MIB } from './figures';
import { MeasuredMember } from './MeasuredMember';
import { COMPRESSED, createCompressedTopic } from './topics';

const LOOPS = ['for await', 'batches', 'forEach'] as const;
const { name: topic, partitions: streams, setBytes } = COMPRESSED;
/** Each speed, with the bytes after which its cases end. */
const STUCK = { speed: 'stuck', bytes: 0 } as const;
const SLOW = { speed: 1_000_000, bytes: (streams * setBytes) / 8 } as const;
const FULL = { speed: 'full', bytes: streams * setBytes } as const;
/** Limits are in MiB. */
const CASES = [
  ...[STUCK, SLOW].flatMap((speed) => LOOPS.map((loop) => ({ ...speed, loop, limit: 256 }))),
  { ...SLOW, loop: 'batches', limit: 64 },
  { ...FULL, loop: 'batches', limit: 2047 },
  { ...FULL, loop: 'batches', limit: 256 },
] as const;

async function main(): Promise<void> {
  await using cluster = await EmbeddedCluster.start();
  createCompressedTopic(cluster, setBytes);
  console.log('Memory in MiB.\nlimit\tspeed\tstart\tpeak\tbuffers\tCPU s\tloop');
  for (const [index, { limit, speed, bytes, loop }] of CASES.entries()) {
    const name = `case-${index}`;
    await using member = new MeasuredMember(cluster, {
      name,
      group: name,
      membership: 'coordinator',
      sessionMs: 60_000,
      topic,
      streams,
      loop,
      speed,
      settings: { 'queued.max.bytes': limit * MIB },
    });
    const { startResidentBytes, peakResidentBytes, cpuMs } = await member.until(
      'the messages',
      ({ servedStreams, readBytes }) => servedStreams === streams && readBytes >= bytes,
    );
    const { buffers } = await member.figures();
    const memory = [startResidentBytes, peakResidentBytes, buffers].map(inMib);
    console.log([limit, speed, ...memory, (cpuMs / 1000).toFixed(1), loop].join('\t'));
  }
}

void main();
