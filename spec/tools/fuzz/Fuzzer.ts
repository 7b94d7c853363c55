import { performance } from 'node:perf_hooks';
import vm from 'node:vm';

import { errorCode } from '../../../lib/common/errorText';
import type { Chance } from '../../support/corruption/corruption';
import { capturedResponses } from '../../support/records/capturedResponses';
import { loadLibraries, withoutLibraries } from '../../support/records/libraries';
import type { ReferenceResult } from '../../support/records/referenceDecoder';
import { sampleResponses, type Sample } from '../../support/records/sampleResponses';
import { AllocationMeter } from './AllocationMeter';
import { checkResponse } from './checkResponse';
import { checkSet, type ReadPartition } from './checkSet';
import { entriesIn } from '../../support/corruption/responses/entries';
import { makeCase, type FuzzCase } from './FuzzCase';
import { FuzzFailure, must } from './FuzzFailure';
import { FuzzReport } from './FuzzReport';
import { LayoutCheck } from './LayoutCheck';
import { MAX_CASE_MS } from './limits';
import { mustBeOriginal } from './originals';

/**
 * How many fuzz cases run under one shared timeout. A timeout per case would be too slow, because setting up a node:vm
 * timeout takes as long as running several cases.
 */
const CASES_PER_TIMER = 200;
/**
 * The default timeout for detecting a hang. It is in wall-clock time, so it must allow for a machine that pauses for a
 * while.
 */
const CASE_TIMEOUT_MS = 120_000;

export interface FailedCase {
  readonly one: FuzzCase;
  readonly why: string;
}

/**
 * Generates fuzz cases from a seed and runs them. Odd-numbered cases run without the optional compression and checksum
 * libraries, so that this package's own implementations are tested too.
 */
export class Fuzzer {
  readonly report = new FuzzReport();
  readonly #seed: number;
  /** The timeout for each group of `CASES_PER_TIMER` cases. */
  readonly #timeoutMs: number;
  readonly #samples: readonly Sample[];
  readonly #meter = new AllocationMeter();
  readonly #layouts = new LayoutCheck(this.#meter);
  /** The number of the current case, which is reported after a timeout. */
  #running = 0;

  constructor(seed: number, timeoutMs = CASE_TIMEOUT_MS) {
    loadLibraries();
    this.#seed = seed;
    this.#timeoutMs = timeoutMs;
    // The responses captured from real brokers are numerous and similar, while the generated responses all differ. So
    // each generated response is listed three times, to be drawn more often.
    const made = sampleResponses(seed);
    this.#samples = [...capturedResponses(), ...made, ...made, ...made];
  }

  caseOf(number: number): FuzzCase {
    return makeCase(this.#samples, this.#seed, number);
  }

  /**
   * Runs `count` cases from `firstCase` on, but stops at a failure or after `maxMs`. Returns the failed case or null.
   */
  run(firstCase: number, count: number, maxMs = Infinity): FailedCase | null {
    const startMs = performance.now();
    const end = firstCase + count;
    this.#meter.install();
    try {
      let next = firstCase;
      while (next < end && performance.now() - startMs < maxMs) {
        const until = Math.min(end, next + CASES_PER_TIMER);
        const failed = this.#runBounded(next, until);
        if (failed !== null) return failed;
        next = until;
      }
      return null;
    } finally {
      this.#meter.remove();
      this.report.elapsedMs += performance.now() - startMs;
    }
  }

  /** Runs the cases with a timeout. It uses node:vm, which unlike a timer can interrupt an endless loop. */
  #runBounded(from: number, until: number): FailedCase | null {
    const work = (): FailedCase | null => {
      for (let number = from; number < until; number += 1) {
        const failed = this.#runCase(number);
        if (failed !== null) return failed;
      }
      return null;
    };
    try {
      return vm.runInNewContext('work()', { work }, { timeout: this.#timeoutMs }) as FailedCase | null;
    } catch (error) {
      if (errorCode(error) !== 'ERR_SCRIPT_EXECUTION_TIMEOUT') throw error;
      const why = `it does not end within ${this.#timeoutMs} ms, or the machine paused`;
      return { one: this.caseOf(this.#running), why };
    }
  }

  #runCase(number: number): FailedCase | null {
    this.#running = number;
    const one = this.caseOf(number);
    // Measure CPU time instead of wall-clock time, because other processes may keep the machine busy.
    const before = process.cpuUsage();
    try {
      if (number % 2 === 0) this.#check(one);
      else
        withoutLibraries(() => {
          this.#check(one);
        });
      const { user } = process.cpuUsage(before);
      must(user / 1000 < MAX_CASE_MS, () => `it takes ${user / 1000} ms`);
      return null;
    } catch (error) {
      const why = error instanceof FuzzFailure ? error.message : stackOf(error);
      return { one, why };
    }
  }

  #check(one: FuzzCase): void {
    const { report } = this;
    report.cases += 1;
    if (one.hasFixedChecksums) report.withFixedChecksum += 1;
    for (const kind of one.kinds) report.count(report.kinds, kind);
    report.count(report.layouts, this.#layouts.check(one.layoutChance));
    const response = checkResponse(one, this.#meter);
    if (response === null) {
      report.count(report.errors, 'BROKER_ERROR');
      return;
    }
    report.rightLayout += 1;
    const theirs = response.theirs.topics.flatMap((topic) => topic.partitions);
    const partitions = response.ours.partitions.flatMap((fetched, index) => {
      const byReference = theirs[index];
      return byReference === undefined ? [] : [{ fetched, byReference }];
    });
    if (partitions.length === 0) return;
    const chosen = one.chance.isTrue(0.5) ? [one.chance.of(partitions)] : partitions;
    const results = chosen.map((partition) => this.#checkPartition(one, partition));
    if (results.every(({ failure }) => failure?.isChecksum !== true)) report.pastChecksum += 1;
    if (!one.hasFixedChecksums) for (const { messages } of results) mustBeOriginal(one, messages);
  }

  #checkPartition({ chance, isolationLevel }: FuzzCase, partition: ReadPartition): ReferenceResult {
    const { report } = this;
    const from = startIn(partition.fetched.records, chance);
    const isCommittedOnly = isolationLevel === 'read_committed';
    const unpinAt = chance.between(-4, 4);
    const result = checkSet(partition, from, { isCommittedOnly, unpinAt }, this.#meter);
    report.sets += 1;
    report.messages += result.messages.length;
    if (result.failure !== null) report.count(report.errors, result.failure.code);
    return result;
  }
}

/** Chooses the offset to read from: half the time 0, and otherwise at or near a message or batch in `records`. */
function startIn(records: Buffer, chance: Chance): number {
  const { entries } = entriesIn(records);
  if (entries.length === 0 || chance.isTrue(0.5)) return 0;
  const offset = Number(chance.of(entries).readBigInt64BE(0));
  const start = offset + chance.of([-1, 0, 0, 1, 2, 3]);
  return Math.min(Math.max(0, start), Number.MAX_SAFE_INTEGER - 1);
}

function stackOf(error: unknown): string {
  return error instanceof Error ? (error.stack ?? error.message) : String(error);
}
