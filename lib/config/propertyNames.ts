import { nearestName } from '../common/unknownNames';
import { CONFIG_TABLE, type ConfigKey } from './configTable';
import { looksStray, shownName } from './misplacedSecrets';
import { NEEDS_NOTHING, NOT_SUPPORTED } from './otherProperties';
import { expectedText } from './settingText';
import type { Setting } from './settingTypes';

/** The settings by all of their names. */
const SETTING_CALLED: ReadonlyMap<string, ConfigKey> = new Map(
  Object.entries<Setting>(CONFIG_TABLE).flatMap(([name, { javaName = name }]) => [
    [name, name as ConfigKey],
    [javaName, name as ConfigKey],
  ]),
);

/** Options of kafka-node's consumers, and the settings that replace them. */
export const KAFKA_NODE_PROPERTIES: ReadonlyMap<string, ConfigKey> = new Map([
  ['host', 'zookeeper.connect'],
  ['kafkaHost', 'bootstrap.servers'],
  ['groupId', 'group.id'],
  ['id', 'consumer.id'],
  ['clientId', 'client.id'],
  ['autoCommit', 'auto.commit.enable'],
  ['autoCommitIntervalMs', 'auto.commit.interval.ms'],
  ['fromOffset', 'auto.offset.reset'],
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
]);

/** Options of kafka-node's consumers that are not settings here, and what to do instead. */
export const KAFKA_NODE_WAYS: ReadonlyMap<string, string> = new Map([
  ['encoding', 'Pass { valueDecoder: decoders.utf8 } to createMessageStreams to get strings, not Buffers.'],
  ['keyEncoding', 'Pass { keyDecoder: decoders.utf8 } to createMessageStreams to get strings, not Buffers.'],
  [
    'outOfRangeOffset',
    'On the event offset:reset, if its why is "out-of-range", call seek with "smallest" or "largest".',
  ],
  ['sessionTimeout', 'Set session.timeout.ms or, in a ZooKeeper group, zookeeper.session.timeout.ms.'],
  ['onRebalance', 'Pass a listener to setConsumerRebalanceListener.'],
]);

/** As in the JVM connector, names of this kind belong to the application and get no warning. */
export function isExternalName(name: string): boolean {
  return name.startsWith('external');
}

/** Whether a name is that of a setting, or of a property of the Java clients or of the application. */
export function isKnownName(name: string): boolean {
  return SETTING_CALLED.has(name) || NOT_SUPPORTED.has(name) || needsNothing(name) || isExternalName(name);
}

/** More warnings about names would only hide the other warnings. */
const MAX_WARNINGS = 100;

/** Warnings about properties that have no effect. */
export function unknownNameWarnings(
  names: readonly string[],
  given: ReadonlyMap<string, unknown>,
  strays: ReadonlySet<string>,
): string[] {
  const worthIt = names.filter((name) => !needsNothing(name));
  const warnings = worthIt
    .slice(0, MAX_WARNINGS)
    .map((name) => unknownNameWarning(name, strays.has(name) || looksStray(name, given.get(name))));
  const more = worthIt.length - warnings.length;
  return more === 0 ? warnings : [...warnings, `${more} more unknown properties have no effect.`];
}

/** The setting that an unknown name probably means. */
export function similarName(name: string): ConfigKey | undefined {
  return SETTING_CALLED.get(meantName(name) ?? '');
}

function meantName(name: string): string | undefined {
  return KAFKA_NODE_PROPERTIES.get(name) ?? nearestName(name, [...SETTING_CALLED.keys()]);
}

function needsNothing(name: string): boolean {
  if (NEEDS_NOTHING.has(name)) return true;
  return [...NEEDS_NOTHING.keys()].some((key) => key.endsWith('*') && name.startsWith(key.slice(0, -1)));
}

/** Not an error, because properties files are shared with other clients. The JVM connector only warns, too. */
function unknownNameWarning(name: string, isStray: boolean): string {
  const consequence = NOT_SUPPORTED.get(name);
  if (consequence !== undefined) {
    return `The property "${name}" is not supported and has no effect${consequence === '' ? '' : `: ${consequence}`}.`;
  }
  const advice = adviceAbout(name);
  return `The property ${shownName(name, isStray)} is unknown and has no effect.${advice === undefined ? '' : ` ${advice}`}`;
}

function adviceAbout(name: string): string | undefined {
  const way = KAFKA_NODE_WAYS.get(name);
  const meant = way === undefined ? meantName(name) : undefined;
  const setting = SETTING_CALLED.get(meant ?? '');
  return setting === undefined
    ? way
    : `Did you mean "${meant}"? It takes ${expectedText(CONFIG_TABLE[setting])}.`;
}
