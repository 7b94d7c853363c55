import { clientNamed } from './clientTable';
import { isRed } from './figures';
import type { CellResult } from './results';

/**
 * Returns a list with one line for `Report.failures`, which names `subject` and gives the error of the first failed run
 * in `runs`. The list is empty if no run failed.
 */
export function failuresOf(subject: string, runs: readonly object[]): string[] {
  const failed = runs.filter(isRed);
  const share = runs.length > 1 ? `, in ${failed.length} of ${runs.length} runs` : '';
  return failed.slice(0, 1).map(({ red }) => `${subject}${share}: ${red}`);
}

export function cellFailuresOf(cells: readonly CellResult[]): string[] {
  return cells.flatMap(({ name, clients }) =>
    clients.flatMap(({ client, runs }) => failuresOf(`${name}, ${clientNamed(client).title}`, runs)),
  );
}
