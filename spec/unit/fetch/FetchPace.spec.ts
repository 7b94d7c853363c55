import { FetchPace } from '../../../lib/fetch/pacing';
import { configOf } from './support/parts';

const MIB = 1024 * 1024;
const MAX_BYTES = configOf()['fetch.max.bytes'];
/** Versions of Fetch whose brokers delay a throttled response, and drop it. */
const [DELAYING, DROPPING] = [7, 12];

type Response = readonly [throttleMs: number, bytes: number];

function limitAfter(version: number, responses: readonly Response[]): number {
  const pace = new FetchPace(version, configOf());
  for (const [throttleMs, bytes] of responses) pace.adapt({ throttleMs, bytes });
  return pace.limitBytes;
}

const repeated = (times: number, ...responses: Response[]): Response[] =>
  Array.from({ length: times }, () => responses).flat();

describe('under a quota on request time, fetches keep their size', () => {
  it('if only one in twenty is served', () => {
    const round = [...repeated(19, [1_000, 0]), [0, 0] as const];
    expect(limitAfter(DROPPING, repeated(50, ...round))).toBe(MAX_BYTES);
  });

  it.each([0, 100])('if an older broker delays each response of %s bytes', (bytes) => {
    expect(limitAfter(DELAYING, repeated(1_000, [1_000, bytes]))).toBe(MAX_BYTES);
  });
});

describe('under a byte quota', () => {
  it('fetches from an older broker shrink to the size that it throttles for one second', () => {
    expect(limitAfter(DELAYING, [])).toBe(MIB);
    expect(limitAfter(DELAYING, [[8_000, MIB]])).toBe(MIB / 8);
  });

  it('a dropped response with a long delay makes the next fetch much smaller', () => {
    expect(limitAfter(DROPPING, [[8_000, 0]])).toBe(MAX_BYTES / 4);
  });

  it('a fetch that slightly exceeds the quota of the whole window shrinks until it fits', () => {
    expect(limitAfter(DROPPING, repeated(10, [1_000, 0]))).toBeLessThan((MAX_BYTES * 10) / 11);
  });
});
