import type { JvmCommands } from '../cluster/JvmCommands';
import { startOracle } from './startOracle';

const LIMIT_MS = 90_000;

/**
 * The result of matching one regex against a list of topic names in Java. Normally it has one digit per topic: 1 for a
 * match, otherwise 0. It is "refused REASON" if Java rejects the regex, and "slow" if matching has timed out.
 */
export type JavaVerdict = string;

/** Reports which topic names a regex matches in java.util.regex. */
export class RegexOracle implements AsyncDisposable {
  readonly #jvm: JvmCommands;

  private constructor(jvm: JvmCommands) {
    this.#jvm = jvm;
  }

  static async start(topics: readonly string[]): Promise<RegexOracle> {
    const options = { what: 'The regexes of Java', mainClass: 'RegexOracle', release: null };
    return new RegexOracle(await startOracle({ ...options, args: topics }));
  }

  /** Returns Java's result for each regex. */
  evaluate(regexes: readonly string[]): Promise<JavaVerdict[]> {
    const encoded = regexes.map((regex) => Buffer.from(regex).toString('base64'));
    return this.#jvm.command([encoded.length, ...encoded].join('\n'), LIMIT_MS);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#jvm.end();
  }
}
