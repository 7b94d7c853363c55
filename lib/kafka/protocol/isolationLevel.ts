/** The isolation levels by their names in the settings, with their codes in requests (KIP-98). */
export const ISOLATION_LEVELS = { read_uncommitted: 0, read_committed: 1 } as const;

/** Whether messages of uncommitted transactions are read. */
export type IsolationLevel = keyof typeof ISOLATION_LEVELS;
