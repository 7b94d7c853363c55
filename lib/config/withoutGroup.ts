import type { ConfigKey } from './configTable';
import type { Setting } from './settingTypes';

/** Settings that have no effect with `group.membership=none`. */
export const ONLY_FOR_MEMBERS: readonly string[] = [
  'group.protocol',
  'group.remote.assignor',
  'group.instance.id',
  'session.timeout.ms',
  'heartbeat.interval.ms',
  'max.poll.interval.ms',
  'partition.assignment.strategy',
  'rebalance.protocol',
  'roundrobin.text.order',
] satisfies ConfigKey[];

/** The defaults if there is no `group.id` either. */
const DEFAULTS_WITHOUT_ID: ReadonlyMap<string, Setting['default']> = new Map<ConfigKey, Setting['default']>([
  ['group.id', { text: '' }],
  ['client.id', { text: 'zookeeper-consumer-connector' }],
  ['auto.commit.enable', false],
]);

/** A setting with the rules of `group.membership=none`. */
export function settingWithoutGroup(name: string, setting: Setting, hasGroupId: boolean): Setting {
  const isLimited = setting.type === 'int' && ONLY_FOR_MEMBERS.includes(setting.below ?? '');
  const value = hasGroupId ? undefined : DEFAULTS_WITHOUT_ID.get(name);
  // Each of these defaults has the type of its setting.
  return { ...setting, ...(isLimited && { below: undefined }), default: value ?? setting.default } as Setting;
}
