import { namesEncryption } from '../bootstrapServers';
import type { ConfigKey } from '../configTable';
import type { GivenSettings } from '../givenSettings';
import type { PlaceholderOutcome } from '../placeholders';
import type { ConfigValue } from '../settingValue';
import { BROKER_SECTION, JAAS_FILE, sectionsWithLogin } from './jaasFile';

/** The validated value or default of each setting. It lacks the lines of a template that were left unfilled. */
type Values = ReadonlyMap<string, ConfigValue | undefined>;

/** The settings that show that the user expects TLS or a login for the brokers. */
const BROKER_CREDENTIALS: readonly ConfigKey[] = [
  'ssl.truststore.location',
  'ssl.truststore.certificates',
  'ssl.keystore.location',
  'ssl.keystore.key',
  'sasl.jaas.config',
  'sasl.password',
  'sasl.oauthbearer.token.endpoint.url',
];

const ZOOKEEPER_STORES: readonly ConfigKey[] = [
  'zookeeper.ssl.truststore.location',
  'zookeeper.ssl.keystore.location',
];

/**
 * Checks the two settings that turn security on: `security.protocol` for the brokers, and `zookeeper.ssl.client.enable`
 * for ZooKeeper. Returns an error message for each that is off although other settings show that the user expects TLS
 * or a login.
 */
export function securitySwitchProblems(
  givenParts: GivenSettings,
  values: Values,
  outcomes: ReadonlyMap<string, PlaceholderOutcome>,
): string[] {
  return [...brokerProblems(givenParts, values), ...zookeeperProblems(givenParts, outcomes)];
}

function brokerProblems({ given, ignored }: GivenSettings, values: Values): string[] {
  const protocol = values.get('security.protocol');
  const servers = values.get('bootstrap.servers');
  const isPlaintext = typeof protocol === 'string' && !protocol.endsWith('SSL');
  if (isPlaintext && typeof servers === 'string' && namesEncryption(servers)) {
    const wrong = `is ${protocol}, but bootstrap.servers contains an address with SSL`;
    return [`security.protocol: ${wrong}; expected SSL or SASL_SSL`];
  }
  if (given.has('security.protocol')) return [];
  const credential =
    BROKER_CREDENTIALS.find((name) => given.has(name) && Boolean(values.get(name))) ??
    loginInJaasFile(values, ignored);
  if (credential === undefined) return [];
  const wrong = `is missing, so ${credential} is not used, and messages would be read unencrypted and without a login`;
  const expected = 'SSL, SASL_SSL or SASL_PLAINTEXT, or PLAINTEXT if that is intended';
  return [`security.protocol: ${wrong}; expected ${expected}`];
}

/**
 * Names the JAAS file's login for the brokers, if it has one that is meant for this client. A file that also has a login
 * for ZooKeeper may be shared for that alone, unless `sasl.mechanism` is set.
 */
function loginInJaasFile(values: Values, ignored: GivenSettings['ignored']): string | undefined {
  const location = values.get(JAAS_FILE);
  if (typeof location !== 'string') return undefined;
  const sections = sectionsWithLogin(location);
  if (!sections.includes(BROKER_SECTION)) return undefined;
  // A member that does not use ZooKeeper ignores this setting, but may share its files with one that does.
  const forZookeeper =
    ignored.get('zookeeper.sasl.clientconfig') ?? values.get('zookeeper.sasl.clientconfig');
  const mayBeShared = sections.some((name) => name === forZookeeper);
  if (mayBeShared && values.get('sasl.mechanism') === undefined) return undefined;
  return `the login in the section ${BROKER_SECTION} of the JAAS file`;
}

function zookeeperProblems(
  { given, switchedOff }: GivenSettings,
  outcomes: ReadonlyMap<string, PlaceholderOutcome>,
): string[] {
  if (given.has('zookeeper.ssl.client.enable')) return [];
  // A store whose placeholder cannot be resolved is probably an unfilled line of a template. Only a password makes it
  // too risky to assume that.
  const hasPassword = given.has('zookeeper.auth');
  const store = ZOOKEEPER_STORES.find(
    (name) => switchedOff.has(name) && (hasPassword || outcomes.get(name)?.problem === undefined),
  );
  if (store === undefined) return [];
  const wrong = `is missing, so ${store} is not used, and everything would be sent to ZooKeeper unencrypted`;
  const expected =
    "true, with the servers' secureClientPort in zookeeper.connect, or false if no TLS is intended";
  return [`zookeeper.ssl.client.enable: ${wrong}; expected ${expected}`];
}
