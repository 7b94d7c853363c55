import { ConnectorError } from '../common/errors';
import { excerpt } from '../common/excerpt';
import { javaTrim } from '../common/javaString';
import { JavaPattern } from './javaRegex/JavaPattern';
import { UnsupportedRegex } from './javaRegex/RegexReader';

/** The names of Kafka's known internal topics. Brokers may flag further topics as internal in their metadata. */
export const internalTopics: readonly string[] = [
  '__consumer_offsets',
  '__transaction_state',
  '__share_group_state',
];

/** Decides which topics the regex of a filter matches. */
export interface TopicPattern {
  /**
   * Returns true if the regex matches the whole topic name.
   *
   * @throws ConnectorError REGISTRATION_INVALID if matching takes too long
   */
  test(topic: string): boolean;
}

/** The maximum number of cached regexes. It is enough for a large group in which each member has a different filter. */
const MAX_PATTERNS = 2000;

/**
 * The compiled regexes by their text, least recently used first. They are cached because every rebalance evaluates the
 * filters of all members again.
 */
const patterns = new Map<string, JavaPattern>();

/**
 * Returns the matcher for the regex in a member's registration. Its results are exactly those of java.util.regex in JVM
 * members. This is essential: members that evaluate a regex differently would compute conflicting assignments.
 *
 * @param path - the path of the registration znode, for error messages
 * @throws ConnectorError REGISTRATION_INVALID for a regex that Java rejects, or that cannot be evaluated as in Java
 */
export function topicPattern(subscribed: string, path?: string): TopicPattern {
  // Normalize the regex (commas, spaces, quotes) even though the member that registered it should have done so. JVM
  // members normalize every regex that they read from a registration, and the results must be identical.
  const text = filterText(subscribed);
  const pattern = withRegexErrors(subscribed, path, () => patternOf(text));
  return { test: (topic) => withRegexErrors(subscribed, path, () => pattern.matches(topic)) };
}

/**
 * Normalizes the text of a filter, as the JVM client does before compiling it. Commas become `|`. Spaces and
 * surrounding quotes are removed, since a value from a properties file may contain them.
 */
export function filterText(raw: string): string {
  return (
    javaTrim(raw)
      .replaceAll(',', '|')
      .replaceAll(' ', '')
      .replace(/^["']+/, '')
      // Remove trailing quotes, exactly as the JVM client does. The look-ahead imitates `$` in Java regexes, which also
      // matches before a final U+0085, U+2028 or U+2029. The look-behind prevents quadratic running time on a long
      // sequence of quotes.
      .replace(/(?<!["'])["']+(?=[\u0085\u2028\u2029]?$)/, '')
  );
}

/**
 * Returns true if the error was caused by a topic filter that this package cannot evaluate, although a JVM member
 * might.
 */
export function isUnsupportedFilter(error: unknown): boolean {
  return ConnectorError.is(error) && error.cause instanceof UnsupportedRegex;
}

function patternOf(text: string): JavaPattern {
  const pattern = patterns.get(text) ?? new JavaPattern(text);
  patterns.delete(text);
  patterns.set(text, pattern);
  for (const oldest of patterns.keys()) {
    if (patterns.size <= MAX_PATTERNS) break;
    patterns.delete(oldest);
  }
  return pattern;
}

function withRegexErrors<T>(subscribed: string, path: string | undefined, work: () => T): T {
  try {
    return work();
  } catch (error) {
    if (!(error instanceof UnsupportedRegex)) throw error;
    throw new ConnectorError(
      'REGISTRATION_INVALID',
      `The topic filter ${excerpt(subscribed)}${path === undefined ? '' : ` in ${path}`} ` +
        `cannot be evaluated as a JVM member does: ${error.message}`,
      { ...(path === undefined ? {} : { path }), cause: error },
    );
  }
}
