import type { ConfigKey, ResolvedConfig } from '../configTable';
import { noEffectText } from '../settingText';

export type SecurityKey = ConfigKey;

/** The settings, each of them checked, and what is found to be wrong with the security settings together. */
export interface SecurityInput {
  /** Also true if the value was refused, which has been reported then. */
  isGiven(name: SecurityKey): boolean;
  /** The value or the default; undefined if there is neither, or if the given value was refused. */
  valueOf<K extends SecurityKey>(name: K): ResolvedConfig[K] | undefined;
  /** ` (found "x" instead)` if an unknown property has a similar name, otherwise empty. */
  hintFor(name: SecurityKey): string;
  readonly faults: string[];
  readonly warnings: string[];
}

/** Reports what is wrong with a setting. Neither text may contain any part of a secret. */
export function addFault(input: SecurityInput, name: SecurityKey, wrong: string, expected: string): void {
  input.faults.push(`${name}: ${wrong}; expected ${expected}`);
}

/** Warns about settings that have no effect. */
export function warnOfNoEffect(input: SecurityInput, names: readonly SecurityKey[], why: string): void {
  input.warnings.push(noEffectText(names, why));
}

/** Whether a setting was given with a value that was refused, so that nothing more can be said about it. */
export function isRefused(input: SecurityInput, name: SecurityKey): boolean {
  return input.isGiven(name) && input.valueOf(name) === undefined;
}
