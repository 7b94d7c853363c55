/**
 * All exceptions to the rules. The comment of each says what it allows and why. It ends with the passage of the manual
 * that allows this, or names the limit of the measurement. These files also export a few plain functions that combine
 * exceptions.
 */
export * from './claims';
export * from './commits';
export * from './delayedCommits';
export * from './expiry';
export * from './loops';
export * from './losses';
export * from './lostPartitions';
export * from './measurement';
export * from './readers';
export * from './rejections';
export * from './releases';
export * from './repeats';
export * from './rewrittenLogs';
export * from './seeks';
export * from './settling';
export * from './slowCalls';
export * from './starts';
export * from './storedCommits';
export * from './waits';
