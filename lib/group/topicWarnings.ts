import type { Logger } from '../common/logger';
import type { Subscription } from './subscription';

/** A topic may be created later, but a misspelt name would look the same. */
export function warnOfAbsentTopics(logger: Logger, topics: readonly string[]): void {
  for (const topic of topics) logger.warn(`topic "${topic}" does not exist (yet)`);
}

export function warnOfEmptyFilter(logger: Logger, { pattern, subscription }: Subscription): void {
  const [regex = ''] = subscription.keys();
  const filter = pattern === 'white_list' ? 'Whitelist' : 'Blacklist';
  const hint =
    'It is a Java regex for whole names: to select all names that begin with "orders", write "orders.*", not "orders*"';
  logger.warn(`the ${filter} "${regex}" selects no existing topic. ${hint}`);
}
