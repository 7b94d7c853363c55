import type { Recorder } from './recordEvents';

/**
 * Records uncaught exceptions as crashes. Node's warnings, such as `MaxListenersExceededWarning`, also count as
 * crashes.
 */
export function recordCrashes(record: Recorder): void {
  const crashed = (error: Error): void => record({ type: 'crash', text: error.stack ?? String(error) });
  // Node raises unhandled rejections as uncaught exceptions, so this listener records them too.
  process.on('uncaughtException', crashed);
  process.on('warning', (warning) => {
    if (warning.name !== 'DeprecationWarning') crashed(warning);
  });
}

/** Forces a garbage collection, and returns whether any of these objects is still in memory. */
export function isRetained(objects: readonly WeakRef<object>[]): boolean {
  if (globalThis.gc === undefined) throw new Error('Node must run with --expose-gc');
  globalThis.gc();
  return objects.some((one) => one.deref() !== undefined);
}

export function processListeners(): number {
  return process.eventNames().reduce((sum: number, name) => sum + process.listenerCount(name), 0);
}
