import type { Recorder } from './recordEvents';

/** Records what would end an ordinary program, and Node's warnings, such as the one about too many listeners. */
export function recordCrashes(record: Recorder): void {
  const crashed = (error: Error): void => record({ type: 'crash', text: error.stack ?? String(error) });
  // An unhandled rejection arrives as an exception.
  process.on('uncaughtException', crashed);
  process.on('warning', (warning) => {
    if (warning.name !== 'DeprecationWarning') crashed(warning);
  });
}

/** Whether any of these objects survives a garbage collection, and so keeps its buffers. */
export function isRetained(objects: readonly WeakRef<object>[]): boolean {
  if (globalThis.gc === undefined) throw new Error('Node must run with --expose-gc');
  globalThis.gc();
  return objects.some((one) => one.deref() !== undefined);
}

export function processListeners(): number {
  return process.eventNames().reduce((sum: number, name) => sum + process.listenerCount(name), 0);
}
