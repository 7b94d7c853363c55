export type Rule =
  | 'settles'
  | 'follows the commands'
  | 'one reader at a time'
  | 'claims are rolled back'
  | 'partial claims are kept'
  | 'joins tell what is owned'
  | 'what stays goes on'
  | 'removed streams end'
  | 'nothing is lost'
  | 'nothing is repeated'
  | 'left messages come again'
  | 'in order'
  | 'only owners commit'
  | 'offsets never go back'
  | 'offsets last'
  | 'refreshes wait for work'
  | 'only processed messages are committed'
  | 'no old offset is written back'
  | 'seeks take effect'
  | 'commits are stored'
  | 'late commits follow'
  | 'the listener is called'
  | 'no call holds up a rebalance'
  | 'pauses hold'
  | 'delays hold'
  | 'delays spare the neighbours'
  | 'retries are counted'
  | 'concurrency holds'
  | 'until holds'
  | 'windows end in time'
  | 'windows are all or nothing'
  | 'nothing is skipped'
  | 'nothing is replayed'
  | 'calls succeed'
  | 'partitions take turns'
  | 'the event loop turns'
  | 'look-ups are shared'
  | 'no crash'
  | 'shutdown in time'
  | 'nothing is left';

/** The rules that a group breaks when it reads messages again. */
export const REPEAT_RULES: readonly Rule[] = ['nothing is repeated', 'offsets never go back'];

export interface Violation {
  readonly rule: Rule;
  readonly atMs: number;
  readonly text: string;
}
