import { hasJavaRules, hasNoGroup, type MemberKind } from './memberKinds';
import { FETCH_SETTINGS } from './settings/fetchSettings';
import { GROUP_SETTINGS } from './settings/groupSettings';
import { OFFSET_SETTINGS } from './settings/offsetSettings';
import { REBALANCE_SETTINGS } from './settings/rebalanceSettings';
import { SASL_SETTINGS } from './settings/saslSettings';
import { TLS_SETTINGS } from './settings/tlsSettings';
import { ZOOKEEPER_SETTINGS } from './settings/zookeeperSettings';
import type { Setting, Settings, ValueOf } from './settingTypes';

/** The settings by subject, in the order of the documentation. */
export const CONFIG_SUBJECTS: readonly { readonly title: string; readonly settings: Settings }[] = [
  { title: 'Group', settings: GROUP_SETTINGS },
  { title: 'ZooKeeper', settings: ZOOKEEPER_SETTINGS },
  { title: 'Fetching', settings: FETCH_SETTINGS },
  { title: 'Offsets', settings: OFFSET_SETTINGS },
  { title: 'Rebalance', settings: REBALANCE_SETTINGS },
  { title: 'Security of broker connections', settings: { ...TLS_SETTINGS, ...SASL_SETTINGS } },
];

/** All settings in the same order. A setting that another one takes its default from comes before it. */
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

/** All settings with their checked values or defaults. */
export type ResolvedConfig = { readonly [K in ConfigKey]: ValueOf<Table[K]> } & {
  /** The settings that the user has set. Some defaults grow for a backlog, but a value that is given stays the limit. */
  readonly given: ReadonlySet<ConfigKey>;
};

/** With a wider type than the table has, so that one loop can handle all types of settings. */
export type SettingsByName = ReadonlyMap<string, Setting>;

/** The settings that have no effect with `group.membership=none`. */
export const ONLY_FOR_MEMBERS: readonly string[] = Object.entries<Setting>(CONFIG_TABLE)
  .filter(([, { kinds }]) => kinds?.some(hasNoGroup) === false)
  .map(([name]) => name);

/** The defaults of a connector that has neither a group nor a `group.id`. */
const DEFAULTS_WITHOUT_ID: ReadonlyMap<string, Setting['default']> = new Map<ConfigKey, Setting['default']>([
  ['group.id', { text: '' }],
  ['client.id', { text: 'zookeeper-consumer-connector' }],
  ['auto.commit.enable', false],
]);

/** @param kind - undefined if `group.membership` is wrong */
export function appliesTo(kind: MemberKind | undefined, { kinds }: Setting): boolean {
  return kinds?.some((one) => one === kind) ?? true;
}

/** The table, with the rules and defaults for this kind of member. */
export function settingsFor(kind: MemberKind | undefined, hasGroupId = true): SettingsByName {
  return new Map(
    Object.entries<Setting>(CONFIG_TABLE).map(([name, general]) => {
      // A migrating member keeps the rules that it had in ZooKeeper, but also needs the addresses of the brokers.
      const isLikeJava = hasJavaRules(kind) || (kind === 'migrating' && name === 'bootstrap.servers');
      const setting = { ...general, ...(isLikeJava && general.inCoordinatorGroups) };
      const withoutId = hasNoGroup(kind) && !hasGroupId ? DEFAULTS_WITHOUT_ID.get(name) : undefined;
      // These rules and defaults have the type of their setting.
      return [name, { ...setting, default: withoutId ?? setting.default } as Setting];
    }),
  );
}

/** Whether the client finds its cluster through ZooKeeper. Otherwise `zookeeper.connect` is ignored. */
export function usesZookeeper(config: ResolvedConfig): boolean {
  return config['zookeeper.connect'] !== '';
}

/** Whether a member goes on reading the partitions that stay with it while its group rebalances, unless it uses KIP-848. */
export function isCooperative(config: ResolvedConfig): boolean {
  if (['zookeeper', 'migrating'].includes(config['group.membership']))
    return config['rebalance.protocol'] === 'cooperative';
  // A member learns the group's strategy only after it has joined, so any eager one in its list makes it eager.
  return config['partition.assignment.strategy'].every((name) => name === 'cooperative-sticky');
}
