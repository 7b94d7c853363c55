import { CONFIG_TABLE, settingIn, type ResolvedConfig } from './configTable';
import { noEffectText } from './settingText';
import type { GroupKind, Setting } from './settingTypes';
import { readSettingValue } from './settingValue';
import { ONLY_FOR_MEMBERS } from './withoutGroup';

/** A static member would stay in the coordinator's group when it goes back to ZooKeeper. The steps rely on `classic`. */
const NOT_FOR_MIGRATING = ['group.instance.id', 'group.protocol', 'group.remote.assignor'];

/** The application's settings, sorted for one kind of group. */
export interface GivenSettings {
  /** Settings under their names in the table, whichever of their names was used, and all properties that are not settings. */
  readonly given: ReadonlyMap<string, unknown>;
  /** Settings of the other kind of group. They have no effect. */
  readonly ignored: ReadonlyMap<string, unknown>;
  /** The name for messages: the one that was used, or the usual one in this kind of group. */
  readonly nameOf: (name: string) => string;
  readonly warnings: readonly string[];
}

/**
 * The kind of group whose rules and defaults apply; undefined if `group.membership` is wrong. Without a group, it is the
 * kind that reaches the cluster in the same way. A migrating member keeps those that it had in ZooKeeper.
 */
export function kindIn(properties: ReadonlyMap<string, unknown>): GroupKind | undefined {
  const membership = membershipIn(properties);
  if (membership === 'migrating') return 'zookeeper';
  if (membership !== 'none') return membership;
  return properties.has('zookeeper.connect') ? 'zookeeper' : 'coordinator';
}

/** Undefined if the value is wrong. */
export function membershipIn(
  properties: ReadonlyMap<string, unknown>,
): ResolvedConfig['group.membership'] | undefined {
  const setting = CONFIG_TABLE['group.membership'];
  if (!properties.has('group.membership')) return setting.default;
  const read = readSettingValue(setting, properties.get('group.membership'));
  return setting.choices.find((choice) => 'value' in read && read.value === choice);
}

/** Recognises settings by both of their names, and sets aside those of the other kind of group. */
export function givenSettings(properties: ReadonlyMap<string, unknown>): GivenSettings {
  const kind = kindIn(properties);
  const membership = membershipIn(properties);
  const given = new Map(properties);
  const ignored = new Map<string, unknown>();
  const names = new Map<string, string>();
  const warnings: string[] = [];
  for (const [name, setting] of Object.entries<Setting>(CONFIG_TABLE)) {
    const { javaName, only } = setting;
    if (javaName !== undefined) {
      const [own, other] = kind === 'coordinator' ? [javaName, name] : [name, javaName];
      const used = properties.has(own) || !properties.has(other) ? own : other;
      names.set(name, used);
      given.delete(javaName);
      if (properties.has(used)) given.set(name, properties.get(used));
      if (used === own && differ(settingIn(kind, setting), properties, own, other)) {
        warnings.push(`${other} has no effect: ${own} has another value, and is used instead.`);
      }
    }
    if (setting.needs !== undefined && given.get(name) === null) given.delete(name);
    if (setting.emptyIsUnset && isBlank(given.get(name))) given.delete(name);
    const applies =
      membership === 'migrating'
        ? !NOT_FOR_MIGRATING.includes(name)
        : (only ?? kind) === kind && (membership !== 'none' || !ONLY_FOR_MEMBERS.includes(name));
    if (!applies && given.has(name)) {
      ignored.set(name, given.get(name));
      given.delete(name);
    }
  }
  warnings.push(...dropSwitchedOff(given));
  return { given, ignored, nameOf: (name) => names.get(name) ?? name, warnings };
}

function isBlank(value: unknown): boolean {
  return value === null || (typeof value === 'string' && value.trim() === '');
}

/** Removes the settings that need a switch which is off, and returns a warning for each such switch. */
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

/** Whether both names were given, with values that do not mean the same. */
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
