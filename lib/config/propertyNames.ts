import { nameMatcher } from '../common/unknownNames';
import { CONFIG_TABLE, type ConfigKey, type SettingsByName } from './configTable';
import { looksStray, shownName } from './misplacedSecrets';
import { NOT_NEEDED, NOT_SUPPORTED } from './otherProperties';
import { expectedText } from './settingText';
import type { Setting } from './settingTypes';

/** Maps every name of a setting, including its Java and librdkafka aliases, to its name in `CONFIG_TABLE`. */
const SETTINGS_BY_NAME: ReadonlyMap<string, ConfigKey> = new Map(
  Object.entries<Setting>(CONFIG_TABLE).flatMap(([name, { javaName = name, librdkafkaName = name }]) => [
    [name, name as ConfigKey],
    [javaName, name as ConfigKey],
    [librdkafkaName, name as ConfigKey],
  ]),
);

/**
 * Finds the setting whose name is closest to a misspelled name. It never suggests a setting's librdkafka name, because
 * the connector accepts those names only in some configurations, so the suggestion might not work.
 */
const nearestSetting = nameMatcher(
  Object.entries<Setting>(CONFIG_TABLE).flatMap(([name, { javaName }]) =>
    javaName === undefined ? name : [name, javaName],
  ),
);

const NOT_NEEDED_PREFIXES = [...NOT_NEEDED.keys()].flatMap((key) =>
  key.endsWith('*') ? key.slice(0, -1) : [],
);

/** Matches the prefixes that Kafka Connect, Spark and Spring put before the names of consumer settings. */
const FRAMEWORK_PREFIX = /^(spring[._])?(kafka[._])?(consumer[._])?(override[._]|properties[._])?/i;

/** Matches Java's OAuth callback handler classes. Their behavior is built into this client, so they need no warning. */
const BUILT_IN_HANDLER =
  /^org\.apache\.kafka\.common\.security\.oauthbearer\.(secured\.)?OAuthBearerLoginCallbackHandler$/;

/** Options of the consumers of kafka-node and kafkajs, and the settings that replace them. */
const FOREIGN_OPTIONS: ReadonlyMap<string, ConfigKey> = new Map([
  ['host', 'zookeeper.connect'],
  ['kafkaHost', 'bootstrap.servers'],
  ['groupId', 'group.id'],
  ['id', 'consumer.id'],
  ['clientId', 'client.id'],
  ['autoCommit', 'auto.commit.enable'],
  ['autoCommitIntervalMs', 'auto.commit.interval.ms'],
  ['fromOffset', 'auto.offset.reset'],
  ['outOfRangeOffset', 'auto.offset.reset'],
  ['heartbeatInterval', 'heartbeat.interval.ms'],
  ['rebalanceTimeout', 'max.poll.interval.ms'],
  ['connectTimeout', 'socket.timeout.ms'],
  ['requestTimeout', 'socket.timeout.ms'],
  ['fetchMaxWaitMs', 'fetch.wait.max.ms'],
  ['fetchMinBytes', 'fetch.min.bytes'],
  ['fetchMaxBytes', 'fetch.message.max.bytes'],
  ['protocol', 'partition.assignment.strategy'],
  ['ssl', 'security.protocol'],
  ['sslOptions', 'security.protocol'],
  ['sasl', 'sasl.jaas.config'],
  ['brokers', 'bootstrap.servers'],
  ['fromBeginning', 'auto.offset.reset'],
  ['connectionTimeout', 'socket.timeout.ms'],
  ['authenticationTimeout', 'socket.timeout.ms'],
  ['partitionAssigners', 'partition.assignment.strategy'],
  ['metadataMaxAge', 'metadata.max.age.ms'],
  ['maxBytesPerPartition', 'fetch.message.max.bytes'],
  ['minBytes', 'fetch.min.bytes'],
  ['maxBytes', 'fetch.max.bytes'],
  ['maxWaitTimeInMs', 'fetch.wait.max.ms'],
  ['rackId', 'client.rack'],
  ['autoCommitInterval', 'auto.commit.interval.ms'],
]);

const TLS_ADVICE =
  'With SSL or SASL_SSL in security.protocol, certificates are always checked. Trust your own with ssl.truststore.location; ' +
  'an empty ssl.endpoint.identification.algorithm accepts any host name.';

/**
 * Advice for names that users may mistake for settings: this package's options, and those of kafka-node and kafkajs.
 */
const FOREIGN_ADVICE: ReadonlyMap<string, string> = new Map([
  ['encoding', 'Pass { valueDecoder: decoders.utf8 } to createMessageStreams to get strings, not Buffers.'],
  ['keyEncoding', 'Pass { keyDecoder: decoders.utf8 } to createMessageStreams to get strings, not Buffers.'],
  ['sessionTimeout', 'Set session.timeout.ms or, in a ZooKeeper group, zookeeper.session.timeout.ms.'],
  ['onRebalance', 'Pass a listener to setConsumerRebalanceListener.'],
  [
    'readUncommitted',
    'Set isolation.level to read_uncommitted if you want the messages of aborted transactions.',
  ],
  [
    'sasl',
    'Set security.protocol and sasl.mechanism, and sasl.username with sasl.password, or sasl.jaas.config. ' +
      'For oauthBearer(...) or a mechanism of your own, pass { sasl } as the second argument of the constructor.',
  ],
  ['ssl', TLS_ADVICE],
  ['sslOptions', TLS_ADVICE],
  [
    'retry',
    'Requests are retried until they succeed. To retry your work, pass { retries, retryDelayMs } to forEach.',
  ],
  ['partitionsConsumedConcurrently', 'Pass { concurrency } to forEach.'],
  ['eachBatchAutoResolve', 'Pass { autoMark } to forEachBatch.'],
  ...adviceToPass(['logger', 'signal', 'codecs', 'socketFactory'], 'the constructor'),
  ...adviceToPass(['timeoutMs', 'onProgress'], 'the constructor of GroupAdmin'),
  ...adviceToPass(['keyDecoder', 'valueDecoder', 'partitions'], 'createMessageStreams'),
  ['logLevel', 'Pass { logger } as the second argument of the constructor.'],
]);

function adviceToPass(options: readonly string[], receiver: string): [string, string][] {
  return options.map((name) => [name, `Pass { ${name} } as the second argument of ${receiver}.`]);
}

/**
 * True if the name starts with `external`. As in the JVM connector, such properties belong to the application and cause
 * no warning.
 */
export function isExternalName(name: string): boolean {
  return name.startsWith('external');
}

/** True if the name is that of a setting or one of its aliases. */
export function isSettingName(name: string): boolean {
  return SETTINGS_BY_NAME.has(name);
}

export function isSecretSetting(name: string): boolean {
  const key = SETTINGS_BY_NAME.get(name);
  return key !== undefined && 'secret' in CONFIG_TABLE[key];
}

function isProviderName(name: string): boolean {
  return /^config\.providers($|\..+\.(class$|param\.))/.test(name);
}

/** True if the name is a setting, a known property of the Java clients, or an application property (`external*`). */
export function isKnownName(name: string): boolean {
  return (
    isSettingName(name) ||
    NOT_SUPPORTED.has(name) ||
    isNotNeeded(name) ||
    isProviderName(name) ||
    isExternalName(name)
  );
}

/** The maximum number of warnings about property names. Any more would bury the other warnings. */
export const MAX_WARNINGS = 100;

/** Returns warnings about properties that are unknown or unsupported, and so have no effect. */
export function unknownNameWarnings(
  unknown: ReadonlyMap<string, unknown>,
  settings: SettingsByName,
  strays: ReadonlySet<string>,
): string[] {
  const reportable = [...unknown].filter(
    ([name, value]) => !isNotNeeded(name) && !isProviderName(name) && !isBuiltIn(name, value),
  );
  const warnings = reportable
    .slice(0, MAX_WARNINGS)
    .map(([name, value]) => unknownNameWarning(name, strays.has(name) || looksStray(name, value), settings));
  const more = reportable.length - warnings.length;
  return more === 0 ? warnings : [...warnings, `${more} more unknown properties have no effect.`];
}

function isBuiltIn(name: string, value: unknown): boolean {
  if (typeof value !== 'string') return false;
  if (name === 'client.dns.lookup') return value.trim() === 'use_all_dns_ips';
  return name === 'sasl.login.callback.handler.class' && BUILT_IN_HANDLER.test(value.trim());
}

/** Removes a framework's prefix, such as `consumer.` or `spring.kafka.`, from the name of a property. */
export function withoutPrefix(name: string): string {
  return name.replace(FRAMEWORK_PREFIX, '');
}

/** The setting that an unknown name probably means. */
export function similarName(name: string): ConfigKey | undefined {
  return SETTINGS_BY_NAME.get(suggestedName(name) ?? '');
}

function suggestedName(name: string): string | undefined {
  return FOREIGN_OPTIONS.get(name) ?? SETTINGS_BY_NAME.get(name) ?? nearestSetting(name);
}

function isNotNeeded(name: string): boolean {
  return NOT_NEEDED.has(name) || NOT_NEEDED_PREFIXES.some((prefix) => name.startsWith(prefix));
}

/**
 * Builds the warning about an unknown property. As in the JVM connector, such a property is not an error, because
 * properties files are often shared with other clients.
 */
function unknownNameWarning(name: string, isStray: boolean, settings: SettingsByName): string {
  const consequence = NOT_SUPPORTED.get(name);
  if (consequence !== undefined) {
    return `The property "${name}" is not supported and has no effect${consequence === '' ? '' : `: ${consequence}`}.`;
  }
  const advice = adviceAbout(name, settings);
  return `The property ${shownName(name, isStray)} is unknown and has no effect.${advice === undefined ? '' : ` ${advice}`}`;
}

function adviceAbout(name: string, settings: SettingsByName): string | undefined {
  const instead = FOREIGN_ADVICE.get(name);
  const suggested = instead === undefined ? suggestedName(name) : undefined;
  const setting = settings.get(SETTINGS_BY_NAME.get(suggested ?? '') ?? '');
  return setting === undefined ? instead : `Did you mean "${suggested}"? It takes ${expectedText(setting)}.`;
}
