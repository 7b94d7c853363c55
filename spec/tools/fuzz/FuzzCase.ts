import { Chance } from '../../support/corruption/corruption';
import {
  encodeResponse,
  withRecords,
  type FetchResponse,
  type SpecFetchVersion,
} from '../../support/records/fetchResponse';
import { readResponse } from '../../support/records/readResponse';
import type { Sample } from '../../support/records/sampleResponses';
import { Unreadable } from '../../support/records/SlowReader';
import type {
  ByteCorruption,
  FuzzCorruption,
  CorruptionContext,
} from '../../support/corruption/responses/corruption';
import { FUZZ_CORRUPTIONS } from '../../support/corruption/responses/corruptions';
import { fixChecksums } from '../../support/corruption/responses/entries';

/** The share of cases whose checksums are recomputed after the corruptions. */
const FIXED_CHECKSUMS_SHARE = 0.8;
const MAX_TRIES = 40;

/** One test case of the fuzzer: a damaged Fetch response, and the settings with which the client must read it. */
export interface FuzzCase {
  readonly number: number;
  readonly version: SpecFetchVersion;
  readonly body: Buffer;
  /** The corruptions that were applied. */
  readonly kinds: readonly string[];
  /** True if the checksums of the response's messages and batches were recomputed after it was damaged. */
  readonly hasFixedChecksums: boolean;
  /** The undamaged responses that the body was made from. */
  readonly samples: readonly Sample[];
  readonly isolationLevel: 'read_committed' | 'read_uncommitted';
  /** The random number generator for choices made while this case runs, such as the offset to read from. */
  readonly chance: Chance;
  /**
   * The random number generator for `LayoutCheck`. Besides its Fetch response, each case tests one damaged response of
   * a random Kafka API, and this generator chooses that response and its damage.
   */
  readonly layoutChance: Chance;
}

/** The list that corruptions are drawn from. A corruption with weight n occurs in the list n times. */
const DECK = FUZZ_CORRUPTIONS.flatMap((one) => new Array<FuzzCorruption>(one.weight ?? 1).fill(one));

/**
 * Returns the random source of one case. It depends only on the seed and the case number, so a single case can be
 * repeated without the cases before it.
 */
function chanceOf(seed: number, number: number): Chance {
  return new Chance(Math.imul(seed ^ 0x5bd1_e995, 0x85eb_ca6b) ^ Math.imul(number + 1, 0x9e37_79b1));
}

/** Creates a fuzz case by damaging one of `samples`. All random choices depend only on `seed` and `number`. */
export function makeCase(samples: readonly Sample[], seed: number, number: number): FuzzCase {
  const chance = chanceOf(seed, number);
  const sample = chance.of(samples);
  const other = chance.of(samples);
  const context = { chance, otherRecords: recordsOf(other.response, chance) };
  const kinds: string[] = [];
  let response = sample.response;
  let last: ByteCorruption | null = null;
  const wanted = chance.of([1, 1, 1, 1, 1, 1, 2, 2, 3]);
  for (let tries = 0; kinds.length < wanted && tries < MAX_TRIES; tries += 1) {
    const corruption = chance.of(DECK);
    if ('ofBytes' in corruption) {
      if (last !== null) continue;
      last = corruption;
    } else {
      const damaged = damage(response, corruption, context);
      if (damaged === null) continue;
      response = damaged;
    }
    kinds.push(corruption.kind);
  }
  const encoded = encodeResponse(response);
  const { version } = response;
  const damaged = last?.ofBytes(encoded, version, context) ?? { body: encoded.body, version };
  const hasFixedChecksums =
    chance.isTrue(FIXED_CHECKSUMS_SHARE) && fixResponseChecksums(damaged.version, damaged.body);
  return {
    number,
    kinds,
    hasFixedChecksums,
    chance,
    layoutChance: chanceOf(~seed, number),
    ...damaged,
    samples: [sample, other],
    isolationLevel: chance.of(['read_committed', 'read_uncommitted']),
  };
}

function damage(
  response: FetchResponse,
  corruption: Exclude<FuzzCorruption, ByteCorruption>,
  context: CorruptionContext,
): FetchResponse | null {
  if ('ofFields' in corruption) return corruption.ofFields(response, context);
  const all = response.topics.flatMap(({ partitions }) => partitions);
  const those = all.filter(({ records }) => records !== null && records.length > 0);
  if (those.length === 0) return null;
  const one = context.chance.of(those);
  const damaged = one.records && corruption.ofRecords(one.records, context);
  if (!damaged) return null;
  return withRecords(response, (records, partition) => (partition === one ? damaged : records));
}

/** The records of a random partition that has any. */
function recordsOf(response: FetchResponse, chance: Chance): Buffer {
  const all = response.topics.flatMap(({ partitions }) => partitions.flatMap(({ records }) => records ?? []));
  return all.length === 0 ? Buffer.alloc(0) : chance.of(all);
}

/**
 * Recomputes the checksums in the response, in place. Returns false if the response cannot be parsed, or has no
 * messages or record batches.
 */
function fixResponseChecksums(version: SpecFetchVersion, body: Buffer): boolean {
  try {
    const { topics } = readResponse(version, body);
    const all = topics.flatMap(({ partitions }) => partitions.flatMap(({ records }) => records ?? []));
    return all.map((records) => fixChecksums(records)).some((count) => count > 0);
  } catch (error) {
    if (error instanceof Unreadable) return false;
    throw error;
  }
}
