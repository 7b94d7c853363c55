import type { ConfigKey, ResolvedConfig } from '../configTable';
import type { MemberKind } from '../memberKinds';
import { noEffectText } from '../settingText';

/** The settings, each of them checked, and what is found to be wrong with the security settings together. */
export interface SecurityInput {
  /** Undefined if `group.membership` is wrong. */
  readonly kind: MemberKind | undefined;
  /** Also true if the value was refused, which has been reported then. */
  isGiven(name: ConfigKey): boolean;
  /** The value or the default; undefined if there is neither, or if the given value was refused. */
  valueOf<K extends ConfigKey>(name: K): ResolvedConfig[K] | undefined;
  /** ` (found "x" instead)` if an unknown property has a similar name, otherwise empty. */
  hintFor(name: ConfigKey): string;
  /** The name for messages. */
  nameOf(name: ConfigKey): string;
  /** The same settings with no problems and warnings yet, for reading their files again. */
  again(): SecurityInput;
  /** False when files are read again: a pipe has delivered its content, and would block the process. */
  readonly mayOpenPipes: boolean;
  /** Logs a warning after the settings have been accepted. */
  readonly warnLater: (warning: string) => void;
  readonly problems: string[];
  readonly warnings: string[];
}

/** Reports what is wrong with a setting. Neither text may contain any part of a secret. */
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

/** Whether a setting was given with a value that was refused, so that nothing more can be said about it. */
export function isRefused(input: SecurityInput, name: ConfigKey): boolean {
  return input.isGiven(name) && input.valueOf(name) === undefined;
}

/** ZooKeeper's TLS settings under the names that they have for brokers. Those that ZooKeeper lacks are never given. */
export function zookeeperTlsInput(input: SecurityInput): SecurityInput {
  // ZooKeeper's client opens a key with the password of its store.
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

/** False for the result of {@link zookeeperTlsInput}. */
export function isForBrokers(input: SecurityInput): boolean {
  return input.nameOf('ssl.key.password') === 'ssl.key.password';
}
