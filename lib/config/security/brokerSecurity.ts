import {
  PLAINTEXT,
  type BrokerSecurity,
  type SaslMechanism,
  type SaslSettings,
  type SecurityProtocol,
} from '../../kafka/brokerSecurity';
import { expectedText } from '../settingText';
import { SASL_SETTINGS } from '../settings/saslSettings';
import { TLS_SETTINGS } from '../settings/securitySettings';
import { parseJaasConfig, PLAIN_LOGIN_MODULE, SCRAM_LOGIN_MODULE } from './jaasConfig';
import type { LoginOptions } from './loginOptions';
import { addFault, warnOfNoEffect, type SecurityInput, type SecurityKey } from './securityInput';
import { tlsSettings } from './tlsContext';

const TLS_KEYS = keysOf(TLS_SETTINGS).filter((name) => name !== 'security.protocol');
const SASL_KEYS = keysOf(SASL_SETTINGS);

/** How to connect to brokers. Reads the store files. If it reports faults, its result must not be used. */
export function brokerSecurity(input: SecurityInput, _logins: LoginOptions): BrokerSecurity {
  const protocol = input.valueOf('security.protocol') as SecurityProtocol | undefined;
  // The value was refused, so it is not known which of the other settings matter.
  if (protocol === undefined) return PLAINTEXT;
  const hasTls = protocol === 'SSL' || protocol === 'SASL_SSL';
  const hasSasl = protocol === 'SASL_PLAINTEXT' || protocol === 'SASL_SSL';
  if (!hasTls) warnOfUnused(input, TLS_KEYS, `security.protocol is ${protocol}, which does not use TLS`);
  if (!hasSasl) warnOfUnused(input, SASL_KEYS, `security.protocol is ${protocol}, which does not use SASL`);
  const tls = hasTls ? tlsSettings(input) : undefined;
  const sasl = hasSasl ? saslSettings(input) : undefined;
  return { protocol, ...(tls && { tls }), ...(sasl && { sasl }) };
}

/** The login for a protocol with SASL; undefined if a fault was reported, here or before. */
function saslSettings(input: SecurityInput): SaslSettings | undefined {
  for (const name of SASL_KEYS) {
    if (input.isGiven(name)) continue;
    const wrong = `is missing${input.hintFor(name)}, but security.protocol requires it`;
    addFault(input, name, wrong, expectedText(SASL_SETTINGS[name]));
  }
  const mechanism = input.valueOf('sasl.mechanism') as SaslMechanism | undefined;
  const text = input.valueOf('sasl.jaas.config');
  if (mechanism === undefined || text === undefined) return undefined;
  const { module, username, password, others, repeated } = parseJaasConfig(text);
  const right = mechanism === 'PLAIN' ? PLAIN_LOGIN_MODULE : SCRAM_LOGIN_MODULE;
  if (module !== right) {
    const wrong = `the login module is ${module}, but sasl.mechanism is ${mechanism}`;
    addFault(input, 'sasl.jaas.config', wrong, right);
    return undefined;
  }
  if (others > 0) {
    input.warnings.push(
      `sasl.jaas.config contains options other than username and password (${others}), which have no effect.`,
    );
  }
  if (repeated.length > 0) {
    input.warnings.push(
      `sasl.jaas.config contains ${repeated.join(' and ')} more than once; as in Java, the last value is used.`,
    );
  }
  return { mechanism, username, password };
}

function warnOfUnused(input: SecurityInput, names: readonly SecurityKey[], why: string): void {
  const given = names.filter((name) => input.isGiven(name));
  if (given.length > 0) warnOfNoEffect(input, given, why);
}

function keysOf<T extends object>(settings: T): (keyof T)[] {
  return Object.keys(settings) as (keyof T)[];
}
