import type { MonotonicMs } from '../../common/delay';
import { excerpt } from '../../common/excerpt';
import { matchingSteps, finishesWithin } from './matchingTime';
import { parseJavaRegex } from './parseJavaRegex';
import { UnsupportedRegex } from './RegexReader';
import type { RegexNode } from './regexTree';
import { toJavaScript } from './toJavaScript';
import { MAX_TOPIC_LENGTH } from './topicChars';

/** Matching needs no time limit if it takes at most this many steps per topic, which is about a millisecond. */
const MAX_UNTIMED_STEPS = 100_000;

/** The CPU time that a regex may use in each period, so that the rest of the process can continue. */
const LIMIT_MS = 500;
const PERIOD_MS = 10_000;

/** What the time limit itself may cost per topic. Not counted. */
const TIMER_OVERHEAD_MS = 0.2;

/** How many results are cached. */
const MAX_RESULTS = 50_000;

/** A Java regex (java.util.regex of Java 8 to 17) that is matched against whole topic names. */
export class JavaPattern {
  readonly #regexp: RegExp;
  /** Longer topics need a time limit. */
  readonly #maxUntimedLength: number;
  /** The results for longer topics, by topic. */
  readonly #results = new Map<string, boolean>();
  /** The start of the current period, and the time that the regex has used in it. */
  #periodStart: MonotonicMs = 0;
  #takenMs = 0;

  /** @throws UnsupportedRegex if Java rejects the regex, or if it cannot be evaluated exactly as in Java */
  constructor(regex: string) {
    const tree = parseJavaRegex(regex);
    this.#maxUntimedLength = maxUntimedLength(tree);
    this.#regexp = withEngineErrors(() => new RegExp(`^(?:${toJavaScript(tree)})$`));
  }

  /**
   * Whether the whole name matches.
   *
   * @throws UnsupportedRegex if the regex takes too long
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
      // The limit uses the clock. If other processes used the processor in the meantime, the regex has some time left.
    } while (this.#takenMs < 0.9 * LIMIT_MS);
    throw new UnsupportedRegex(
      `it takes longer than ${LIMIT_MS} ms to match, at the topic ${excerpt(topic)}`,
    );
  }
}

/** In milliseconds. */
interface Times {
  readonly clock: number;
  /** Of all threads of the process. */
  readonly cpu: number;
}

function timesNow(): Times {
  const { user, system } = process.cpuUsage();
  return { clock: performance.now(), cpu: (user + system) / 1000 };
}

/** An upper bound for this thread's CPU time since then. Other threads of the process may have worked, too. */
function cpuTimeSince({ clock, cpu }: Times): number {
  const now = timesNow();
  return Math.min(now.clock - clock, now.cpu - cpu);
}

/** The longest of these topic lengths that certainly takes few steps. */
function maxUntimedLength(tree: RegexNode): number {
  const lengths = [MAX_TOPIC_LENGTH, 128, 64, 32, 16];
  return lengths.find((length) => matchingSteps(tree, length) <= MAX_UNTIMED_STEPS) ?? 0;
}

/** The engine rejects regexes that are too large, either when they are created or at the first match. */
function withEngineErrors<T>(work: () => T): T {
  try {
    return work();
  } catch (error) {
    if (error instanceof UnsupportedRegex || !(error instanceof Error)) throw error;
    // The message starts with the whole regex.
    const reason = error.message.replace(/^.*: /s, '');
    throw new UnsupportedRegex(`it is too complex for the JavaScript engine (${reason})`, { cause: error });
  }
}
