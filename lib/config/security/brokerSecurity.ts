import { PLAINTEXT, type BrokerSecurity } from '../../security/connectionSecurity';
import type { ConfigKey } from '../configTable';
import { SASL_SETTINGS } from '../settings/saslSettings';
import { TLS_SETTINGS } from '../settings/tlsSettings';
import { readSettingValue } from '../settingValue';
import { brokerLogin } from './brokerLogin';
import { JAAS_FILE } from './jaasFile';
import type { LoginOptions } from './loginOptions';
import { addProblem, warnNoEffect, type SecurityInput } from './securityInput';
import { tlsSettings } from './tlsContext';

const TLS_KEYS = keysOf(TLS_SETTINGS).filter((name) => name !== 'security.protocol');
/**
 * The SASL settings that apply only to connections to brokers. The setting that names the JAAS file is not among them,
 * because that file can also contain the login for ZooKeeper.
 */
const SASL_KEYS = keysOf(SASL_SETTINGS).filter((name) => name !== JAAS_FILE);

/** The settings that have no effect with this value of `security.protocol`. */
export function unusedSettings(given: unknown): readonly string[] {
  const setting = TLS_SETTINGS['security.protocol'];
  const read = readSettingValue(setting, given ?? setting.default);
  if (!('value' in read)) return [];
  const protocol = String(read.value);
  return [...(protocol.endsWith('SSL') ? [] : TLS_KEYS), ...(protocol.startsWith('SASL') ? [] : SASL_KEYS)];
}

/**
 * Builds the TLS and SASL settings for brokers, and reads the key and trust stores. If it adds to `input.problems`, the
 * result must not be used.
 */
export function brokerSecurity(input: SecurityInput, logins: LoginOptions): BrokerSecurity {
  const protocol = input.valueOf('security.protocol');
  // `protocol` is undefined if `security.protocol` is invalid, which has already been reported. Skip the remaining
  // checks, because they depend on the protocol.
  if (protocol === undefined) return PLAINTEXT;
  const hasTls = protocol === 'SSL' || protocol === 'SASL_SSL';
  const hasSasl = protocol === 'SASL_PLAINTEXT' || protocol === 'SASL_SSL';
  if (!hasTls) warnUnused(input, TLS_KEYS, `security.protocol is ${protocol}, which does not use TLS`);
  if (!hasSasl) warnUnused(input, SASL_KEYS, `security.protocol is ${protocol}, which does not use SASL`);
  if (!hasSasl && logins.sasl !== undefined) {
    addProblem(
      input,
      'security.protocol',
      `is ${protocol}, so the option sasl would not be used`,
      'SASL_SSL or SASL_PLAINTEXT',
    );
  }
  const tls = hasTls ? tlsSettings(input) : undefined;
  const sasl = hasSasl ? brokerLogin(input, logins.sasl) : undefined;
  return { protocol, ...(tls && { tls }), ...(sasl && { sasl }) };
}

function warnUnused(input: SecurityInput, names: readonly ConfigKey[], why: string): void {
  const given = names.filter((name) => input.isGiven(name));
  if (given.length > 0) warnNoEffect(input, given, why);
}

function keysOf<T extends object>(settings: T): (keyof T)[] {
  return Object.keys(settings) as (keyof T)[];
}
