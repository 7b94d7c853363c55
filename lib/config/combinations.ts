import { shownValue } from '../common/shownValue';
import { namesEncryption } from './bootstrapServers';
import { CONFIG_TABLE, type ResolvedConfig } from './configTable';
import type { GivenSettings } from './givenSettings';
import { noEffectText } from './settingText';
import type { IntSetting, Setting } from './settingTypes';
import { readSettingValue, type ConfigValue } from './settingValue';

/** Problems of values that are valid by themselves, but not together. */
export function combinationProblems(
  settings: ReadonlyMap<string, Setting>,
  { given, nameOf }: GivenSettings,
  values: ReadonlyMap<string, ConfigValue | undefined>,
): string[] {
  const problems: string[] = [];
  for (const [name, setting] of settings) {
    const value = values.get(name);
    if (setting.type !== 'int' || typeof value !== 'number') continue;
    const limit = violatedLimit(setting, value, values);
    if (limit === undefined) continue;
    const got = given.has(name) ? `got ${shownValue(given.get(name))}` : `the default is ${value}`;
    problems.push(`${nameOf(name)}: ${got}; expected ${limit.text}, the value of ${nameOf(limit.from)}`);
  }
  const protocol = values.get('security.protocol');
  const servers = values.get('bootstrap.servers');
  const isPlaintext = typeof protocol === 'string' && !protocol.endsWith('SSL');
  if (isPlaintext && typeof servers === 'string' && namesEncryption(servers)) {
    const wrong = `is ${protocol}, but bootstrap.servers contains an address with SSL`;
    problems.push(`security.protocol: ${wrong}; expected SSL or SASL_SSL`);
  }
  return problems;
}

/** The limit, set by another setting, that a number violates. */
function violatedLimit(
  { notBelow, below }: IntSetting,
  value: number,
  values: ReadonlyMap<string, ConfigValue | undefined>,
): { readonly text: string; readonly from: string } | undefined {
  const min = values.get(notBelow ?? '');
  if (notBelow !== undefined && typeof min === 'number' && value < min) {
    return { text: `at least ${min}`, from: notBelow };
  }
  const limit = values.get(below ?? '');
  if (below !== undefined && typeof limit === 'number' && value >= limit) {
    return { text: `less than ${limit}`, from: below };
  }
  return undefined;
}

/** Warnings about settings that have no effect because of another one. */
export function combinationWarnings(
  { given, ignored }: GivenSettings,
  config: ResolvedConfig,
): readonly string[] {
  if (config['group.membership'] === 'coordinator') {
    return OFFSET_STORAGE.filter((name) => isOverridden(ignored, config, name)).map(
      (name) => `${name} has no effect: a coordinator group stores its offsets in Kafka, and nowhere else.`,
    );
  }
  const warnings: string[] = [];
  if (ignored.size > 0) warnings.push(noEffectText([...ignored.keys()], 'group.membership is zookeeper'));
  if (config['dual.commit.enabled'] && config['offsets.storage'] === 'zookeeper') {
    warnings.push('dual.commit.enabled has no effect: offsets.storage is zookeeper.');
  }
  if (given.has('roundrobin.text.order') && config['partition.assignment.strategy'].includes('range')) {
    warnings.push('roundrobin.text.order has no effect: partition.assignment.strategy is range.');
  }
  return warnings;
}

const OFFSET_STORAGE = ['offsets.storage', 'dual.commit.enabled'] as const;

/** Whether an ignored setting differs from the value in effect. */
function isOverridden(
  ignored: ReadonlyMap<string, unknown>,
  config: ResolvedConfig,
  name: (typeof OFFSET_STORAGE)[number],
): boolean {
  const read = readSettingValue(CONFIG_TABLE[name], ignored.get(name));
  return 'value' in read && read.value !== config[name];
}
