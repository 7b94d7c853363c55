import { setImmediate as nextTurn } from 'node:timers/promises';
import { runInThisContext } from 'node:vm';

/** Returns the warnings that Node emits during an action. A spec's own `process` is jest's copy, which gets none. */
export async function warningsDuring(action: () => unknown): Promise<string[]> {
  const realProcess = runInThisContext('process') as NodeJS.Process;
  const warnings: string[] = [];
  const onWarning = ({ message }: Error): void => void warnings.push(message);
  realProcess.on('warning', onWarning);
  try {
    await action();
    await nextTurn();
  } finally {
    realProcess.off('warning', onWarning);
  }
  return warnings;
}
