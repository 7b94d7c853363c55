import { excerpt } from '../../common/excerpt';
import { matchingSteps, finishesWithin } from './matchingTime';
import { parseJavaRegex } from './parseJavaRegex';
import { UnsupportedRegex } from './RegexReader';
import type { RegexNode } from './regexTree';
import { toJavaScript } from './toJavaScript';
import { MAX_TOPIC } from './topicChars';

/** Matching needs no time limit if it takes at most this many steps per topic, which is about a millisecond. */
const STEPS_UNWATCHED = 100_000;

/** The processor time that a regex may use in each period, so that the rest of the process can continue. */
const LIMIT_MS = 500;
const PERIOD_MS = 10_000;

/** What the time limit itself may cost per topic. Not counted. */
const WATCH_MS = 0.2;

/** How many results are cached. */
const MAX_RESULTS = 50_000;

/** A Java regex (java.util.regex of Java 8 to 17) that is matched against whole topic names. */
export class JavaPattern {
  readonly #regexp: RegExp;
  /** Longer topics need a time limit. */
  readonly #unwatchedLength: number;
  /** The results for longer topics, by topic. */
  readonly #results = new Map<string, boolean>();
  /** The start of the current period, by performance.now(), and the time that the regex has used in it. */
  #periodStart = 0;
  #takenMs = 0;

  /** @throws UnsupportedRegex if Java rejects the regex, or if it cannot be evaluated exactly as in Java */
  constructor(regex: string) {
    const tree = parseJavaRegex(regex);
    this.#unwatchedLength = unwatchedLength(tree);
    this.#regexp = byEngine(() => new RegExp(`^(?:${toJavaScript(tree)})$`));
  }

  /**
   * Whether the whole name matches.
   *
   * @throws UnsupportedRegex if the regex takes too long
   */
  matches(topic: string): boolean {
    if (topic.length <= this.#unwatchedLength) return byEngine(() => this.#regexp.test(topic));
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
      isMatch = byEngine(() => this.#regexp.test(topic));
    };
    do {
      const before = timesNow();
      const isDone = finishesWithin(LIMIT_MS - this.#takenMs, match);
      this.#takenMs += Math.max(0, workedSince(before) - WATCH_MS);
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
  readonly processor: number;
}

function timesNow(): Times {
  const { user, system } = process.cpuUsage();
  return { clock: performance.now(), processor: (user + system) / 1000 };
}

/** The most that this thread can have worked since then. Other threads of the process may have worked, too. */
function workedSince({ clock, processor }: Times): number {
  const now = timesNow();
  return Math.min(now.clock - clock, now.processor - processor);
}

/** The longest of these topic lengths that certainly takes few steps. */
function unwatchedLength(tree: RegexNode): number {
  const lengths = [MAX_TOPIC, 128, 64, 32, 16];
  return lengths.find((length) => matchingSteps(tree, length) <= STEPS_UNWATCHED) ?? 0;
}

/** The engine rejects regexes that are too large, either when they are created or at the first match. */
function byEngine<T>(work: () => T): T {
  try {
    return work();
  } catch (error) {
    if (error instanceof UnsupportedRegex || !(error instanceof Error)) throw error;
    // The message starts with the whole regex.
    const reason = error.message.replace(/^.*: /s, '');
    throw new UnsupportedRegex(`it is too complex for the JavaScript engine (${reason})`, { cause: error });
  }
}
