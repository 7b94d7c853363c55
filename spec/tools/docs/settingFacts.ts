import { appliesTo } from '../../../lib/config/configTable';
import { allowedText, defaultText } from '../../../lib/config/settingText';
import type { Setting } from '../../../lib/config/settingTypes';

/**
 * Returns short statements about a setting, such as its default and its allowed values. They are listed after the
 * setting's description, both in configuration.md and in the generated doc comment.
 */
export function settingFacts(setting: Setting): string[] {
  const { javaName, librdkafkaName } = setting;
  const only = onlyGroupOf(setting);
  const there = only === undefined ? ({ ...setting, ...setting.inCoordinatorGroups } as Setting) : setting;
  const given = defaultText(setting);
  const givenThere = defaultText(there);
  return [
    `Allowed: ${allowedText(setting)}`,
    ...(allowedText(there) === allowedText(setting)
      ? []
      : [`Allowed in coordinator groups: ${allowedText(there)}`]),
    `Default: ${given}`,
    ...(givenThere === given ? [] : [`Default in coordinator groups: ${givenThere}`]),
    ...(only === undefined ? [] : [`Only for ${only === 'zookeeper' ? 'ZooKeeper' : 'coordinator'} groups`]),
    ...(javaName === undefined ? [] : [`Name in the Java consumer: \`${javaName}\``]),
    ...(librdkafkaName === undefined ? [] : [librdkafkaFact(librdkafkaName)]),
  ];
}

function librdkafkaFact(name: string): string {
  const alias = `can also set it under its librdkafka name, \`${name}\``;
  return name.startsWith('sasl.')
    ? `You ${alias}`
    : `In a coordinator group, you ${alias}. ZooKeeper groups, \`GroupAdmin\` and \`zkconsumer\` do not read that name`;
}

/** The one kind of group that a setting applies to; undefined if it applies to both. */
function onlyGroupOf(setting: Setting): 'zookeeper' | 'coordinator' | undefined {
  if (!appliesTo('coordinator', setting)) return 'zookeeper';
  return appliesTo('zookeeper', setting) ? undefined : 'coordinator';
}
