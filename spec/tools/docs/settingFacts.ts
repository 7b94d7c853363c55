import { settingIn } from '../../../lib/config/configTable';
import { allowedText, defaultText } from '../../../lib/config/settingText';
import type { Setting } from '../../../lib/config/settingTypes';

/** What a page and a comment say about a setting after its description, one fact a line. */
export function settingFacts(setting: Setting): string[] {
  const { only, javaName } = setting;
  const there = only === undefined ? settingIn('coordinator', setting) : setting;
  const given = defaultText(setting);
  const givenThere = defaultText(there);
  return [
    `Allowed: ${allowedText(setting)}`,
    ...(hasOtherWords(setting, there) ? [`Allowed in coordinator groups: ${allowedText(there)}`] : []),
    `Default: ${given}`,
    ...(givenThere === given ? [] : [`Default in coordinator groups: ${givenThere}`]),
    ...(only === undefined ? [] : [`Only for ${only === 'zookeeper' ? 'ZooKeeper' : 'coordinator'} groups`]),
    ...(javaName === undefined ? [] : [`Name in the Java consumer: \`${javaName}\``]),
  ];
}

/** Numbers differ only in that coordinator groups also accept 0, as Java does. */
function hasOtherWords(setting: Setting, there: Setting): boolean {
  return setting.type !== 'int' && allowedText(setting) !== allowedText(there);
}
