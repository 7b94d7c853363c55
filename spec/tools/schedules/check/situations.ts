import type { History } from './History';

/** How often a run has really reached each situation. This is judged from its history, since a plan may miss its aim. */
export function situationsOf(history: History): Record<string, number> {
  const hasRead = history.all('delivered').length > 0;
  return { 'a group with default settings': Number(history.rules.hasDefaults === true && hasRead) };
}
