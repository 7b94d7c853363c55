import { hasJavaRules, hasNoGroup, type MemberKind } from './memberKinds';
import { FETCH_SETTINGS } from './settings/fetchSettings';
import { GROUP_SETTINGS } from './settings/groupSettings';
import { OFFSET_SETTINGS } from './settings/offsetSettings';
import { REBALANCE_SETTINGS } from './settings/rebalanceSettings';
import { SASL_SETTINGS } from './settings/saslSettings';
import { TLS_SETTINGS } from './settings/tlsSettings';
import { ZOOKEEPER_SETTINGS } from './settings/zookeeperSettings';
import type { Setting, Settings, ValueOf } from './settingTypes';

/** The settings grouped by subject, in the order in which the documentation lists them. */
export const CONFIG_SUBJECTS: readonly { readonly title: string; readonly settings: Settings }[] = [
  { title: 'Group', settings: GROUP_SETTINGS },
  { title: 'ZooKeeper', settings: ZOOKEEPER_SETTINGS },
  { title: 'Fetching', settings: FETCH_SETTINGS },
  { title: 'Offsets', settings: OFFSET_SETTINGS },
  { title: 'Rebalance', settings: REBALANCE_SETTINGS },
  { title: 'Security of broker connections', settings: { ...TLS_SETTINGS, ...SASL_SETTINGS } },
];

/**
 * The definitions of all settings. Order matters: a setting must come after any setting that its default is derived
 * from.
 */
export const CONFIG_TABLE = {
  ...GROUP_SETTINGS,
  ...ZOOKEEPER_SETTINGS,
  ...FETCH_SETTINGS,
  ...OFFSET_SETTINGS,
  ...REBALANCE_SETTINGS,
  ...TLS_SETTINGS,
  ...SASL_SETTINGS,
};

type Table = typeof CONFIG_TABLE;

/** The name of a setting. */
export type ConfigKey = keyof Table;

/** The validated value, or else the default, of every setting. */
export type ResolvedConfig = { readonly [K in ConfigKey]: ValueOf<Table[K]> } & {
  /**
   * The names of the settings that the user set explicitly. The connector raises some fetch and queue sizes
   * automatically when it has a backlog of messages, but never a size that the user has set.
   */
  readonly given: ReadonlySet<ConfigKey>;
  /** The names of the settings that the user set, but that have no effect with the chosen `group.membership`. */
  readonly ignored: ReadonlySet<ConfigKey>;
};

/**
 * Setting definitions by name. `CONFIG_TABLE` has a specific type for each setting. This map uses the general `Setting`
 * type instead, so that code can loop over all settings.
 */
export type SettingsByName = ReadonlyMap<string, Setting>;

/** The settings that have no effect with `group.membership=none`. */
export const ONLY_FOR_MEMBERS: readonly string[] = Object.entries<Setting>(CONFIG_TABLE)
  .filter(([, { kinds }]) => kinds?.some(hasNoGroup) === false)
  .map(([name]) => name);

/** The defaults that apply with `group.membership=none` when no `group.id` is set. */
const DEFAULTS_WITHOUT_ID: ReadonlyMap<string, Setting['default']> = new Map<ConfigKey, Setting['default']>([
  ['group.id', { text: '' }],
  ['client.id', { text: 'zookeeper-consumer-connector' }],
  ['auto.commit.enable', false],
  // Nothing is stored, so with `smallest` every run would repeat the whole log.
  ['auto.offset.reset', 'largest'],
]);

/** The defaults that apply with `group.membership=migrating` instead of those of a ZooKeeper group. */
const DEFAULTS_WHILE_MIGRATING: ReadonlyMap<string, Setting['default']> = new Map<
  ConfigKey,
  Setting['default']
>([
  // A member must not wait for its messages longer than the coordinator waits for the member.
  ['rebalance.drain.timeout.ms', CONFIG_TABLE['rebalance.drain.timeout.ms'].inCoordinatorGroups.default],
]);

/**
 * True if the setting has an effect in a connector whose `group.membership` is `kind`.
 *
 * @param kind - undefined if `group.membership` is invalid
 */
export function appliesTo(kind: MemberKind | undefined, { kinds }: Setting): boolean {
  return kinds?.some((one) => one === kind) ?? true;
}

/**
 * Returns the definitions of all settings. Their validation rules and defaults depend on `kind`, which stands for the
 * value of `group.membership`.
 */
export function settingsFor(kind: MemberKind | undefined, hasGroupId = true): SettingsByName {
  return new Map(
    Object.entries<Setting>(CONFIG_TABLE).map(([name, general]) => {
      // With `group.membership=migrating`, use the validation rules of a ZooKeeper group, except for
      // `bootstrap.servers`. That setting is required, as it is in a coordinator group.
      const isLikeJava = hasJavaRules(kind) || (kind === 'migrating' && name === 'bootstrap.servers');
      const setting = { ...general, ...(isLikeJava && general.inCoordinatorGroups) };
      const withoutId = hasNoGroup(kind) && !hasGroupId ? DEFAULTS_WITHOUT_ID.get(name) : undefined;
      const whileMigrating = kind === 'migrating' ? DEFAULTS_WHILE_MIGRATING.get(name) : undefined;
      // The cast is safe, because the values in `inCoordinatorGroups` and in the two maps of defaults have the same
      // types as the fields that they replace.
      return [name, { ...setting, default: withoutId ?? whileMigrating ?? setting.default } as Setting];
    }),
  );
}

/**
 * True if the client finds its cluster through ZooKeeper. With `group.membership=coordinator`, it is false even if the
 * user has set `zookeeper.connect`, because that setting is then ignored.
 */
export function usesZookeeper(config: ResolvedConfig): boolean {
  return config['zookeeper.connect'] !== '';
}

/**
 * True if the settings select cooperative rebalancing: during a rebalance, the member keeps reading the partitions that
 * stay assigned to it. The result does not apply to KIP-848 members, which are always cooperative.
 */
export function isCooperative(config: ResolvedConfig): boolean {
  if (['zookeeper', 'migrating'].includes(config['group.membership']))
    return config['rebalance.protocol'] === 'cooperative';
  // The member learns which assignment strategy the group has chosen only after it has joined. But an eager strategy
  // requires it to give up its partitions before it joins. So the member can keep its partitions only if every strategy
  // that it offers is cooperative.
  return config['partition.assignment.strategy'].every((name) => name === 'cooperative-sticky');
}
