import { ConnectorError } from '../common/errors';
import { excerpt } from '../common/excerpt';
import { javaTrim } from '../common/javaString';
import { JavaPattern } from './javaRegex/JavaPattern';
import { UnsupportedRegex } from './javaRegex/RegexReader';

/** The topics that Kafka is known to use internally. Brokers may mark others, too. */
export const internalTopics: readonly string[] = [
  '__consumer_offsets',
  '__transaction_state',
  '__share_group_state',
];

/** Decides which topics the regex of a filter matches. */
export interface TopicPattern {
  /**
   * Whether the whole name of the topic matches.
   *
   * @throws ConnectorError REGISTRATION_INVALID if this takes too long
   */
  test(topic: string): boolean;
}

/** How many regexes are cached. Enough for a group in which each member has a different filter. */
const MAX_PATTERNS = 2000;

/** The cached regexes by their text, least recently used first. Each rebalance needs those of all members again. */
const patterns = new Map<string, JavaPattern>();

/**
 * The matcher for a filter subscription, as registered. Its results are exactly those of java.util.regex in JVM
 * members: a member that evaluates another member's regex differently would claim partitions that belong to others.
 *
 * @param path - of the registration, for errors
 * @throws ConnectorError REGISTRATION_INVALID for a regex that Java rejects, or that cannot be evaluated as in Java
 */
export function topicPattern(subscribed: string, path?: string): TopicPattern {
  // JVM members also clean up the text that they read from a registration.
  const text = filterText(subscribed);
  const pattern = withRegexErrors(subscribed, path, () => patternOf(text));
  return { test: (topic) => withRegexErrors(subscribed, path, () => pattern.matches(topic)) };
}

/**
 * Cleans up the text of a filter as the JVM does before it uses it as a regex: commas become alternatives, and spaces
 * and the quotes of properties files are removed.
 */
export function filterText(raw: string): string {
  return (
    javaTrim(raw)
      .replaceAll(',', '|')
      .replaceAll(' ', '')
      .replace(/^["']+/, '')
      // For Java, the end of the text is also before these line ends. A long row of quotes is tried only once, from its
      // start.
      .replace(/(?<!["'])["']+(?=[\u0085\u2028\u2029]?$)/, '')
  );
}

/** Whether the error is about a filter that this package does not support, though other members may. */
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
