import { appliesTo, CONFIG_TABLE, settingsFor, type SettingsByName } from './configTable';
import { hasJavaRules, type MemberKind } from './memberKinds';
import { unusedSettings } from './security/brokerSecurity';
import { noEffectText } from './settingText';
import type { Setting } from './settingTypes';
import { readSettingValue } from './settingValue';

/**
 * The user's settings, split into those that have an effect with the chosen `group.membership` and those that do not.
 */
export interface GivenSettings {
  /** The kind of member, or undefined if `group.membership` is invalid. */
  readonly kind: MemberKind | undefined;
  /** The definitions of all settings, with the validation rules and defaults for the chosen `group.membership`. */
  readonly settings: SettingsByName;
  /** The user's values. Aliases are replaced by the names in `CONFIG_TABLE`. Unknown properties are included. */
  readonly given: ReadonlyMap<string, unknown>;
  /** The user's values for settings that have no effect with the chosen `group.membership`. */
  readonly ignored: ReadonlyMap<string, unknown>;
  /**
   * Returns the name that errors and warnings should use for a setting that has several names. If the user gave the
   * setting, it is the name that the user wrote. For other settings, a connector with ZooKeeper uses the Scala
   * consumer's name, and a connector without ZooKeeper uses the Java consumer's name.
   */
  readonly nameOf: (name: string) => string;
  /** The settings that have a value, but belong to a feature that is turned off. They are not in `given`. */
  readonly switchedOff: ReadonlySet<string>;
  readonly warnings: readonly string[];
}

/**
 * Replaces the Java and librdkafka aliases of settings with this package's names. Also sets aside the settings that
 * have no effect with the chosen `group.membership`.
 */
export function givenSettings(properties: ReadonlyMap<string, unknown>): GivenSettings {
  const kind = kindIn(properties);
  const settings = settingsFor(kind, properties.has('group.id'));
  const given = new Map(properties);
  const ignored = new Map<string, unknown>();
  const names = new Map<string, string>();
  const warnings: string[] = [];
  for (const [name, setting] of settings) {
    const { javaName, librdkafkaName } = setting;
    if (javaName !== undefined) {
      const [own, other] = hasJavaRules(kind) ? [javaName, name] : [name, javaName];
      const used = properties.has(own) || !properties.has(other) ? own : other;
      names.set(name, used);
      given.delete(javaName);
      if (properties.has(used)) given.set(name, properties.get(used));
      if (used === own && differ(setting, properties, own, other)) {
        warnings.push(`${other} has no effect: ${own} has another value, and is used instead.`);
      }
    }
    if (librdkafkaName !== undefined && given.has(librdkafkaName) && isMissing(name, setting, given)) {
      names.set(name, librdkafkaName);
      given.set(name, given.get(librdkafkaName));
      given.delete(librdkafkaName);
    }
    if (setting.needs !== undefined && given.get(name) === null) given.delete(name);
    if (setting.emptyIsUnset && isBlank(given.get(name))) given.delete(name);
    if (!appliesTo(kind, setting) && given.has(name)) {
      ignored.set(name, given.get(name));
      given.delete(name);
    }
  }
  const filled = [...given.keys()].filter((name) => !isBlank(given.get(name)));
  warnings.push(...dropSwitchedOff(given));
  const switchedOff = new Set(filled.filter((name) => !given.has(name)));
  return { kind, settings, given, ignored, switchedOff, nameOf: (name) => names.get(name) ?? name, warnings };
}

function kindIn(properties: ReadonlyMap<string, unknown>): MemberKind | undefined {
  const setting = CONFIG_TABLE['group.membership'];
  if (!properties.has('group.membership')) return setting.default;
  const read = readSettingValue(setting, properties.get('group.membership'));
  const membership = setting.choices.find((choice) => 'value' in read && read.value === choice);
  return membership === 'none' && properties.has('zookeeper.connect') ? 'none with ZooKeeper' : membership;
}

/**
 * Returns true if the connector needs this setting, and the user has not set it. A setting is needed if it is required,
 * or if it is a SASL setting and `security.protocol` uses SASL.
 *
 * Only then does the caller accept the setting's librdkafka name instead. Otherwise a property with that name may be
 * meant for another client. For example, `metadata.broker.list` is librdkafka's name for `bootstrap.servers`, but it is
 * also a setting of the Scala producer.
 */
function isMissing(name: string, setting: Setting, given: ReadonlyMap<string, unknown>): boolean {
  if (given.has(name)) return false;
  return name.startsWith('sasl.')
    ? !unusedSettings(given.get('security.protocol')).includes(name)
    : setting.default === 'required';
}

function isBlank(value: unknown): boolean {
  return value === null || (typeof value === 'string' && value.trim() === '');
}

/**
 * Removes the settings of features that are turned off, such as the ZooKeeper TLS settings while
 * `zookeeper.ssl.client.enable` is false. Returns one warning for each feature whose settings were removed.
 */
function dropSwitchedOff(given: Map<string, unknown>): string[] {
  const settings = Object.entries<Setting>(CONFIG_TABLE);
  return settings.flatMap(([switchName, setting]) => {
    const names = settings
      .filter(([name, { needs }]) => needs === switchName && given.has(name))
      .map(([name]) => name);
    if (names.length === 0) return [];
    const read = readSettingValue(setting, given.get(switchName) ?? setting.default);
    if ('value' in read && read.value === true) return [];
    for (const name of names) given.delete(name);
    return [noEffectText(names, `${switchName} is false`)];
  });
}

/**
 * True if the user gave a setting under two names, such as `socket.timeout.ms` and its alias `request.timeout.ms`, with
 * different values.
 */
function differ(
  setting: Setting,
  properties: ReadonlyMap<string, unknown>,
  ...names: readonly [string, string]
): boolean {
  if (!names.every((name) => properties.has(name))) return false;
  const [one, other] = names.map((name) => {
    const read = readSettingValue(setting, properties.get(name));
    return 'value' in read ? read.value : undefined;
  });
  return one !== other;
}
