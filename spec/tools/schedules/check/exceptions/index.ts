/**
 * All cases in which the checker relaxes one of its rules. They are called exceptions, but are not thrown errors. Each
 * exception's comment is the record of its race: it says what is allowed and why, without relying on the manual. A
 * "limit of the measurement" is something that the recorded history cannot show. These files also export a few plain
 * functions that combine exceptions.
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
export * from './windows';
