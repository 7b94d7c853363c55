/** Maps the values of `isolation.level` to their codes in requests (KIP-98). */
export const ISOLATION_LEVELS = { read_uncommitted: 0, read_committed: 1 } as const;

/**
 * The values of `isolation.level`. With `read_committed`, messages of open and aborted transactions are not delivered.
 */
export type IsolationLevel = keyof typeof ISOLATION_LEVELS;
