import type { DescribedLogin, SaslSettings } from '../../security/connectionSecurity';
import { kerberosLogin } from '../../security/sasl/kerberosLogin';
import type { SaslLogin } from '../../security/sasl/SaslExchange';
import { brokerEntry, passwordSettings, type BrokerEntry } from './jaasConfig';
import { JAAS_FILE } from './jaasFile';
import { kerberosCredentials, warnNoRenewal } from './kerberosCredentials';
import { ignoreLibrdkafka } from './librdkafkaOauth';
import { oauthLogin } from './oauthLogin';
import { addProblem, isRefused, warnNoEffect, type SecurityInput } from './securityInput';

const SERVICE_NAME = 'sasl.kerberos.service.name';
const USER = ['sasl.username', 'sasl.password'] as const;

/** Builds the SASL login for brokers. If it adds to `input.problems`, the result must not be used. */
export function brokerLogin(input: SecurityInput, custom: SaslLogin | undefined): SaslSettings | undefined {
  if (custom !== undefined) ignoreLibrdkafka(input, 'the option sasl provides the login');
  else if (input.valueOf('sasl.mechanism') !== 'OAUTHBEARER')
    ignoreLibrdkafka(input, 'the mechanism is not OAUTHBEARER');
  const user = USER.filter((name) => input.valueOf(name) !== undefined);
  const whyUnused = custom === undefined ? whyNoUser(input) : 'the option sasl replaces it';
  if (user.length > 0 && whyUnused === null) return userLogin(input);
  if (user.length > 0 && whyUnused !== null) warnNoEffect(input, user, whyUnused);
  if (custom !== undefined) return customLogin(input, custom);
  if (isRefused(input, 'sasl.mechanism')) return undefined;
  const mechanism = input.valueOf('sasl.mechanism') ?? 'GSSAPI';
  if (mechanism === 'OAUTHBEARER') return oauthLogin(input);
  if (mechanism === 'GSSAPI' && !input.isGiven('sasl.jaas.config') && !input.isGiven(JAAS_FILE)) {
    warnNoRenewal(input);
    return withKerberos(input);
  }
  const entry = brokerEntry(input, mechanism);
  if (entry === undefined) return undefined;
  return mechanism === 'GSSAPI' ? withKerberos(input, entry) : passwordSettings(input, mechanism, entry);
}

/** Returns the reason why `sasl.username` would be ignored, or null if it would be used. */
function whyNoUser(input: SecurityInput): string | null {
  if (input.isGiven('sasl.jaas.config')) return 'sasl.jaas.config is set';
  const mechanism = input.valueOf('sasl.mechanism') ?? (input.isGiven(SERVICE_NAME) ? 'GSSAPI' : null);
  return mechanism === 'GSSAPI' || mechanism === 'OAUTHBEARER' ? `the mechanism is ${mechanism}` : null;
}

function userLogin(input: SecurityInput): SaslSettings | undefined {
  const [username = '', password = ''] = USER.map((name) => {
    const value = input.valueOf(name);
    if (value?.includes('\0')) addProblem(input, name, 'contains the character U+0000', 'text without it');
    else if (value === undefined && !isRefused(input, name))
      addProblem(input, name, `is missing${input.hintFor(name)}`, `both ${USER.join(' and ')}`);
    return value;
  });
  const mechanism = input.valueOf('sasl.mechanism');
  if (mechanism !== undefined && mechanism !== 'GSSAPI' && mechanism !== 'OAUTHBEARER')
    return { mechanism, username, password, setting: USER.join(' and ') };
  if (!input.isGiven('sasl.mechanism')) {
    const wrong = `is missing${input.hintFor('sasl.mechanism')}, but sasl.username requires it`;
    addProblem(input, 'sasl.mechanism', wrong, 'PLAIN, SCRAM-SHA-256 or SCRAM-SHA-512');
  }
  return undefined;
}

function customLogin(input: SecurityInput, custom: SaslLogin): DescribedLogin {
  const { mechanism } = custom;
  const configured = input.valueOf('sasl.mechanism') ?? mechanism;
  if (configured !== mechanism) {
    addProblem(
      input,
      'sasl.mechanism',
      `is ${configured}, but the option sasl is for ${mechanism}`,
      'no value',
    );
  }
  for (const name of ['sasl.jaas.config', 'sasl.oauthbearer.token.endpoint.url'] as const) {
    if (input.isGiven(name)) warnNoEffect(input, [name], 'the option sasl replaces it');
  }
  return {
    mechanism,
    exchange: (context) => custom.exchange(context),
    who: 'the login',
    source: 'the option sasl',
  };
}

/** Builds a Kerberos login. If there is no JAAS entry, the Kerberos library uses its default ticket cache. */
function withKerberos(input: SecurityInput, entry?: BrokerEntry): DescribedLogin | undefined {
  const credentials = entry ? kerberosCredentials(input, entry.setting, entry.options) : {};
  const serviceName = serviceNameOf(input, entry?.options.get('serviceName'));
  if (serviceName === undefined) return undefined;
  const tickets = entry ? `Krb5LoginModule in ${entry.setting}` : 'the ticket cache (klist)';
  return {
    ...kerberosLogin(serviceName, credentials),
    who:
      credentials.principal === undefined
        ? 'the login'
        : `principal ${JSON.stringify(credentials.principal)}`,
    source: `${tickets}, ${SERVICE_NAME} and krb5.conf`,
  };
}

function serviceNameOf(input: SecurityInput, inEntry: string | undefined): string | undefined {
  if (isRefused(input, SERVICE_NAME)) return undefined;
  const name = input.valueOf(SERVICE_NAME) ?? inEntry;
  const expected = 'the first part of the principal of the brokers, usually "kafka"';
  if (name === undefined) {
    const why = input.isGiven('sasl.mechanism')
      ? ''
      : `, and is used because sasl.mechanism is missing${input.hintFor('sasl.mechanism')}`;
    const wrong = `is missing${input.hintFor(SERVICE_NAME)}, but Kerberos requires it${why}`;
    addProblem(input, SERVICE_NAME, wrong, expected);
  } else if (!/^[^\s/@]+$/.test(name)) {
    addProblem(input, SERVICE_NAME, 'is empty, or contains a space, a host or a realm', expected);
  } else if (inEntry !== undefined && inEntry !== name) {
    addProblem(input, SERVICE_NAME, 'differs from serviceName in Krb5LoginModule', 'only one of them');
  }
  return name;
}
