/**
 * Prints the memory that a member needs for highly compressed message sets, for the tables in bench/results/costs.md.
 */
import { EmbeddedCluster } from '../../../lib/testing';
import { inMib, MIB } from './figures';
import { MeasuredMember } from './MeasuredMember';
import { COMPRESSED, createCompressedTopic } from './topics';

const LOOPS = ['for await', 'batches', 'forEach'] as const;
const { partitions: streams, setBytes } = COMPRESSED;
/**
 * A second compressed topic, with many partitions. In the `IN_TURNS` cases, a single stream reads it for long enough to
 * get messages from every partition.
 */
const WIDE = { name: 'wide', partitions: 100, setBytes: 16_000_000 } as const;
const IN_TURNS = { topic: WIDE.name, streams: 1, speed: 1_000_000, bytes: 25_000_000 } as const;
/**
 * Three reading speeds to measure: stuck on the first message, 1 MB/s per stream, and unthrottled. A measurement ends
 * when every stream has received a message and the member has read `bytes` bytes.
 */
const STUCK = { speed: 'stuck', bytes: 0 } as const;
const SLOW = { speed: 1_000_000, bytes: (streams * setBytes) / 8 } as const;
const FULL = { speed: 'full', bytes: streams * setBytes } as const;
/** The cases to measure. `limit` is `queued.max.bytes` in MiB. */
const CASES = [
  ...[STUCK, SLOW].flatMap((speed) => LOOPS.map((loop) => ({ ...speed, loop, limit: 256 }))),
  { ...SLOW, loop: 'batches', limit: 64 },
  { ...FULL, loop: 'batches', limit: 2047 },
  { ...FULL, loop: 'batches', limit: 256 },
  { ...IN_TURNS, loop: 'for await', limit: 256 },
  { ...IN_TURNS, loop: 'for await', limit: 64 },
] as const;

async function main(): Promise<void> {
  await using cluster = await EmbeddedCluster.start();
  createCompressedTopic(cluster, setBytes);
  createCompressedTopic(cluster, WIDE.setBytes, WIDE);
  console.log('Memory in MiB.\nstreams\tlimit\tspeed\tstart\tpeak\tbuffers\tCPU s\tloop');
  for (const [index, one] of CASES.entries()) {
    const { limit, speed, bytes, loop, ...reading } = { topic: COMPRESSED.name, streams, ...one };
    const name = `case-${index}`;
    await using member = new MeasuredMember(cluster, {
      name,
      group: name,
      membership: 'coordinator',
      sessionMs: 60_000,
      ...reading,
      loop,
      speed,
      settings: { 'queued.max.bytes': limit * MIB },
    });
    const { startResidentBytes, peakResidentBytes, cpuMs } = await member.until(
      'the messages',
      ({ servedStreams, readBytes }) => servedStreams === reading.streams && readBytes >= bytes,
    );
    const { buffers } = await member.figures();
    const memory = [startResidentBytes, peakResidentBytes, buffers].map(inMib);
    console.log([reading.streams, limit, speed, ...memory, (cpuMs / 1000).toFixed(1), loop].join('\t'));
  }
}

void main();
