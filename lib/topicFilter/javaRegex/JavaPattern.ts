import type { MonotonicMs } from '../../common/delay';
import { excerpt } from '../../common/excerpt';
import { matchingSteps, finishesWithin } from './matchingTime';
import { parseJavaRegex } from './parseJavaRegex';
import { UnsupportedRegex } from './RegexReader';
import type { RegexNode } from './regexTree';
import { toJavaScript } from './toJavaScript';
import { MAX_TOPIC_LENGTH } from './topicChars';

/** A match runs without a timeout if it is certain to take at most this many steps, which is about a millisecond. */
const MAX_UNTIMED_STEPS = 100_000;

/** A regex may use `LIMIT_MS` of CPU time in every `PERIOD_MS`, so that a slow regex cannot block the process. */
const LIMIT_MS = 500;
const PERIOD_MS = 10_000;

/**
 * The estimated CPU time for setting up the timeout of one regex match. It is subtracted from the measured time, so
 * that it does not count towards the regex's CPU time limit.
 */
const TIMER_OVERHEAD_MS = 0.2;

/** The maximum number of match results that are cached for one regex. */
const MAX_RESULTS = 50_000;

/** A Java regex (java.util.regex of Java 8 to 17) that is matched against whole topic names. */
export class JavaPattern {
  readonly #regexp: RegExp;
  /** Topic names up to this length are matched without a timeout, because the regex cannot be slow on them. */
  readonly #maxUntimedLength: number;
  /** The cached match results, by topic name. Only names on which the regex might be slow are cached. */
  readonly #results = new Map<string, boolean>();
  /** The start of the current accounting period, and the CPU time that the regex has used since then. */
  #periodStart: MonotonicMs = 0;
  #takenMs = 0;

  /** @throws UnsupportedRegex if Java rejects the regex, or if it cannot be evaluated exactly as in Java */
  constructor(regex: string) {
    const tree = parseJavaRegex(regex);
    this.#maxUntimedLength = maxUntimedLength(tree);
    this.#regexp = withEngineErrors(() => new RegExp(`^(?:${toJavaScript(tree)})$`));
  }

  /**
   * Returns true if the regex matches the whole topic name.
   *
   * @throws UnsupportedRegex if matching takes too long
   */
  matches(topic: string): boolean {
    if (topic.length <= this.#maxUntimedLength) return withEngineErrors(() => this.#regexp.test(topic));
    const known = this.#results.get(topic);
    if (known !== undefined) return known;
    const isMatch = this.#matchInTime(topic);
    if (this.#results.size >= MAX_RESULTS) this.#results.clear();
    this.#results.set(topic, isMatch);
    return isMatch;
  }

  #matchInTime(topic: string): boolean {
    const start = performance.now();
    if (start - this.#periodStart > PERIOD_MS) {
      this.#periodStart = start;
      this.#takenMs = 0;
    }
    let isMatch = false;
    const match = (): void => {
      isMatch = withEngineErrors(() => this.#regexp.test(topic));
    };
    do {
      const before = timesNow();
      const isDone = finishesWithin(LIMIT_MS - this.#takenMs, match);
      this.#takenMs += Math.max(0, cpuTimeSince(before) - TIMER_OVERHEAD_MS);
      if (isDone) return isMatch;
      // The match has timed out. However, the timeout counts elapsed time, whereas the limit for a regex is meant as
      // CPU time. If other processes kept the processor busy, the regex has not used up its limit. In that case, run
      // the match again.
    } while (this.#takenMs < 0.9 * LIMIT_MS);
    throw new UnsupportedRegex(
      `it takes longer than ${LIMIT_MS} ms to match, at the topic ${excerpt(topic)}`,
    );
  }
}

/** A reading of the monotonic clock and of the CPU time used, both in milliseconds. */
interface Times {
  readonly clock: number;
  /** The CPU time used by all threads of the process. */
  readonly cpu: number;
}

function timesNow(): Times {
  const { user, system } = process.cpuUsage();
  return { clock: performance.now(), cpu: (user + system) / 1000 };
}

/**
 * Returns an upper bound for the CPU time that this thread has used since the given reading. The exact value is
 * unknown, because Node reports CPU time for the whole process.
 */
function cpuTimeSince({ clock, cpu }: Times): number {
  const now = timesNow();
  return Math.min(now.clock - clock, now.cpu - cpu);
}

/**
 * Returns a topic name length up to which matching the regex is certain to take at most `MAX_UNTIMED_STEPS` steps. Only
 * a few fixed lengths are considered. Returns 0 if even the shortest of them may need more steps.
 */
function maxUntimedLength(tree: RegexNode): number {
  const lengths = [MAX_TOPIC_LENGTH, 128, 64, 32, 16];
  return lengths.find((length) => matchingSteps(tree, length) <= MAX_UNTIMED_STEPS) ?? 0;
}

/**
 * Runs `work`, and converts errors of the JavaScript regex engine to UnsupportedRegex. The engine rejects a regex that
 * is too large, either when it is created or when it is first used.
 */
function withEngineErrors<T>(work: () => T): T {
  try {
    return work();
  } catch (error) {
    if (error instanceof UnsupportedRegex || !(error instanceof Error)) throw error;
    // Keep only the reason, because the engine's message starts with the whole regex.
    const reason = error.message.replace(/^.*: /s, '');
    throw new UnsupportedRegex(`it is too complex for the JavaScript engine (${reason})`, { cause: error });
  }
}
