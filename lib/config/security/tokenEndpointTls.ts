import type { TlsSettings } from '../../security/connectionSecurity';
import type { ConfigKey, ResolvedConfig } from '../configTable';
import { TLS_SETTINGS } from '../settings/tlsSettings';
import type { Setting } from '../settingTypes';
import { readSettingValue, type ConfigValue } from '../settingValue';
import type { BrokerEntry } from './jaasConfig';
import { ignoreLibrdkafka, LIBRDKAFKA } from './librdkafkaOauth';
import { addProblem, isRefused, type SecurityInput } from './securityInput';
import { tlsSettings } from './tlsContext';

/** librdkafka's names for the OAuth server's trust store, by the name of the equivalent JAAS option. */
const TRUST = new Map<string, typeof LIBRDKAFKA.caLocation | typeof LIBRDKAFKA.caText>([
  ['ssl.truststore.location', LIBRDKAFKA.caLocation],
  ['ssl.truststore.certificates', LIBRDKAFKA.caText],
]);

type Entry = Pick<BrokerEntry, 'setting' | 'options'>;

/**
 * Builds the TLS settings for the token endpoint. As in Java, the `ssl.*` values come from the options of the login
 * module, not from the connector's settings. Without a trust store there, librdkafka's `https.ca.*` apply.
 */
export function tokenEndpointTls(input: SecurityInput, entry: Entry): TlsSettings | undefined {
  const trust = librdkafkaTrust(input, entry);
  const nameOf = (name: string): string => (trust.has(name) ? TRUST.get(name) : undefined) ?? name;
  const values = new Map<string, ConfigValue>([
    ['ssl.enabled.protocols', TLS_SETTINGS['ssl.enabled.protocols'].default.text],
    ['ssl.endpoint.identification.algorithm', TLS_SETTINGS['ssl.endpoint.identification.algorithm'].default],
  ]);
  const given = new Set<string>();
  const fresh = (): SecurityInput => ({
    ...input,
    isGiven: (name) => given.has(name),
    valueOf: <K extends ConfigKey>(name: K) => values.get(name) as ResolvedConfig[K] | undefined,
    hintFor: () => '',
    nameOf,
    again: fresh,
    problems: [],
    warnings: [],
  });
  const own = fresh();
  for (const [name, rules] of Object.entries<Setting>(TLS_SETTINGS)) {
    const text = trust.get(name) ?? entry.options.get(name);
    if (text === undefined || (rules.emptyIsUnset && text.trim() === '')) continue;
    given.add(name);
    const read = readSettingValue(rules, text, () => true);
    if ('value' in read) values.set(name, read.value);
    else own.problems.push(`${nameOf(name)}: ${read.problem}`);
  }
  const tls = own.problems.length === 0 ? tlsSettings(own) : undefined;
  const placed = (prefix: string) => (text: string) => (text.startsWith('https.ca.') ? text : prefix + text);
  input.problems.push(...own.problems.map(placed(`${entry.setting}: its option `)));
  input.warnings.push(...own.warnings.map(placed(`In ${entry.setting}, `)));
  return tls;
}

/** Returns the value of `https.ca.location` or `https.ca.pem`, by the name of the equivalent JAAS option. */
function librdkafkaTrust(input: SecurityInput, { setting, options }: Entry): ReadonlyMap<string, string> {
  const trust = new Map<string, string>();
  if ([...TRUST.keys()].some((option) => options.get(option)?.trim())) {
    ignoreLibrdkafka(input, `the trust store in ${setting} is used instead`, [...TRUST.values()]);
    return trust;
  }
  for (const [option, name] of TRUST) {
    // Ignoring an invalid value would send the client secret to any server that Node trusts.
    if (isRefused(input, name)) addProblem(input, name, 'it is invalid', 'the CAs of the OAuth server');
    const text = input.valueOf(name);
    // `probe` tells librdkafka to look for the system's CAs.
    if (text === undefined || text === 'probe') continue;
    if (trust.size === 0) trust.set(option, text);
    else addProblem(input, name, `${LIBRDKAFKA.caLocation} is given, too`, 'only one of them');
  }
  return trust;
}
