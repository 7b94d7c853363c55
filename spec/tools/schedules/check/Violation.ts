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
  | 'in order'
  | 'only owners commit'
  | 'offsets never go back'
  | 'offsets last'
  | 'renewals wait for work'
  | 'only processed messages are committed'
  | 'no old offset is written back'
  | 'seeks take effect'
  | 'commits are stored'
  | 'no call holds up a rebalance'
  | 'pauses hold'
  | 'delays hold'
  | 'delays spare the neighbours'
  | 'retries are counted'
  | 'concurrency holds'
  | 'until holds'
  | 'nothing is skipped'
  | 'nothing is replayed'
  | 'calls succeed'
  | 'partitions take turns'
  | 'the event loop turns'
  | 'look-ups are shared'
  | 'no crash'
  | 'shutdown in time'
  | 'nothing is left';

export interface Violation {
  readonly rule: Rule;
  readonly atMs: number;
  readonly text: string;
}
