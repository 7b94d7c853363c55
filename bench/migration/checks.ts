import { isRed } from '../figures';
import type { Check } from '../limits';
import { SILENCE_TARGETS, STORE_TITLES, STORES } from './plan';
import type { MigrationRun, MigrationRuns } from './results';

export function migrationChecksOf(groups: MigrationRuns): Check[] {
  const silences = STORES.map((store) => ({
    title: `Offsets in ${STORE_TITLES[store]}: the longest silence at the switch, ms`,
    target: SILENCE_TARGETS[store],
    value: switchSilenceMs(groups[store]),
    digits: 0,
  }));
  return [...silences, ...deliveryChecksOf(groups)];
}

/**
 * Checks that no message was repeated or lost. A lost message fails the whole run, which makes `value` NaN. Unlike the
 * other checks, these do not depend on the machine's speed.
 */
export function deliveryChecksOf(groups: MigrationRuns): Check[] {
  return STORES.map((store) => ({
    title: `Offsets in ${STORE_TITLES[store]}: repeated messages, in both directions`,
    target: { bound: 'at most', limit: 0 },
    value: repeatedIn(groups[store]),
    digits: 0,
    detail: 'none lost',
  }));
}

export function switchSilenceMs(run: MigrationRun): number {
  if (isRed(run)) return NaN;
  const switches = run.switches.filter(({ direction }) => direction === 'switch');
  return Math.max(...switches.map(({ silenceMs }) => silenceMs));
}

export function repeatedIn(run: MigrationRun): number {
  return isRed(run) ? NaN : run.switches.reduce((sum, { repeated }) => sum + repeated, 0);
}
