import type { ConfigKey, ResolvedConfig } from '../configTable';
import type { MemberKind } from '../memberKinds';
import { noEffectText } from '../settingText';

/**
 * The input of the functions that validate TLS and SASL settings. It gives access to the settings, each of which has
 * already been validated on its own. It also holds the lists to which the functions add problems and warnings.
 */
export interface SecurityInput {
  /** The kind of member, or undefined if `group.membership` is invalid. */
  readonly kind: MemberKind | undefined;
  /** True if the user set the setting, even to an invalid value (which has then already been reported). */
  isGiven(name: ConfigKey): boolean;
  /**
   * Returns the setting's value or its default. Returns undefined if there is neither, or if the given value is
   * invalid.
   */
  valueOf<K extends ConfigKey>(name: K): ResolvedConfig[K] | undefined;
  /**
   * Returns ` (found "x" instead)` if an unknown property `x` has a name similar to this setting's, and otherwise an
   * empty string.
   */
  hintFor(name: ConfigKey): string;
  /** The given properties that are not settings of this client. */
  readonly unknown: ReadonlyMap<string, unknown>;
  /** Returns the name of the setting as messages should show it. */
  nameOf(name: ConfigKey): string;
  /**
   * Returns a copy with empty lists of problems and warnings, for reloading the key and trust stores. Passwords that
   * come from a config provider are read again.
   */
  again(): SecurityInput;
  /**
   * True if a key store or trust store may be read from a pipe. It is false when the stores are reloaded, because
   * reading a pipe a second time would block the process.
   */
  readonly mayOpenPipes: boolean;
  /**
   * Logs a warning that arises while the connector is running, for example when a changed key store cannot be reloaded.
   */
  readonly warnLater: (warning: string) => void;
  readonly problems: string[];
  readonly warnings: string[];
}

/** Reports what is wrong with a setting. `wrong` and `expected` must not contain any part of a secret. */
export function addProblem(input: SecurityInput, name: ConfigKey, wrong: string, expected: string): void {
  input.problems.push(`${input.nameOf(name)}: ${wrong}; expected ${expected}`);
}

/** Warns about settings that have no effect. */
export function warnNoEffect(input: SecurityInput, names: readonly ConfigKey[], why: string): void {
  input.warnings.push(
    noEffectText(
      names.map((name) => input.nameOf(name)),
      why,
    ),
  );
}

/**
 * True if the setting was given an invalid value. That has already been reported, so callers skip further checks of it.
 */
export function isRefused(input: SecurityInput, name: ConfigKey): boolean {
  return input.isGiven(name) && input.valueOf(name) === undefined;
}

/**
 * Returns a view of `input` in which asking for an `ssl.*` setting gives the corresponding `zookeeper.ssl.*` setting.
 * This lets the code that sets up TLS for brokers do the same for ZooKeeper. Settings without a ZooKeeper equivalent
 * appear as not set.
 */
export function zookeeperTlsInput(input: SecurityInput): SecurityInput {
  // ZooKeeper has no separate key password. Its client opens the key with the password of the key store.
  const actual = <K extends ConfigKey>(name: K): K =>
    `zookeeper.${name === 'ssl.key.password' ? 'ssl.keystore.password' : name}` as K;
  return {
    ...input,
    isGiven: (name) => input.isGiven(actual(name)),
    valueOf: (name) => input.valueOf(actual(name)),
    hintFor: (name) => input.hintFor(actual(name)),
    nameOf: actual,
    again: () => zookeeperTlsInput(input.again()),
  };
}

/** True if `input` has the brokers' TLS settings, and false if it comes from {@link zookeeperTlsInput}. */
export function isForBrokers(input: SecurityInput): boolean {
  return input.nameOf('ssl.key.password') === 'ssl.key.password';
}
