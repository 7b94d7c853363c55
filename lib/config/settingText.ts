import { MAX_INT } from '../common/delay';
import { excerpt } from '../common/excerpt';
import type { ChoiceSetting, Setting } from './settingTypes';

/** Describes the valid values of a setting, in words that can follow "expected". */
export function expectedText(setting: Setting): string {
  switch (setting.type) {
    case 'int': {
      const unit = setting.unit === undefined ? '' : ` (${setting.unit})`;
      return `a whole number from ${setting.min} to ${MAX_INT}${unit}`;
    }
    case 'boolean':
      return 'true or false';
    case 'choice': {
      const { prefixed } = setting;
      const more = prefixed === undefined ? '' : `, or ${excerpt(prefixed.prefix)} with ${prefixed.expected}`;
      return `${withSynonyms(setting)}${more}`;
    }
    case 'list':
      return setting.isSingle
        ? alternatives(setting.choices)
        : `${alternatives(setting.choices)}, or a list of them, separated by commas`;
    case 'string':
      return setting.expected;
  }
}

/**
 * Describes the valid values of a setting for the documentation. Unlike `expectedText`, it includes limits that other
 * settings impose.
 */
export function allowedText(setting: Setting): string {
  const expected = expectedText(setting);
  if (setting.type !== 'int') return expected;
  if (setting.below !== undefined) return `${expected}, less than the value of \`${setting.below}\``;
  if (setting.notBelow === undefined || setting.lowersOther) return expected;
  return `${expected}, at least the value of \`${setting.notBelow}\``;
}

/** Describes the default of a setting for the documentation, with the names of other settings in backticks. */
export function defaultText(setting: Setting): string {
  const value: Setting['default'] = setting.default;
  if (value === 'required') return 'none, this setting is required';
  if (typeof value !== 'object') return String(value);
  if ('text' in value) return value.text;
  if ('trueIf' in value) return `true if \`${value.trueIf}\` is \`${value.is}\`, otherwise false`;
  const { from, dividedBy, atLeast, atMost } = value;
  return [
    `${dividedBy === undefined ? '' : `1/${dividedBy} of `}the value of \`${from}\``,
    ...(atLeast === undefined ? [] : [`but at least ${atLeast}`]),
    ...(atMost === undefined ? [] : [`but at most ${atMost}`]),
  ].join(', ');
}

function withSynonyms({ choices, synonyms = {} }: ChoiceSetting): string {
  const others = Object.entries(synonyms).map(([word, choice]) => `${excerpt(word)} for ${excerpt(choice)}`);
  return others.length === 0 ? alternatives(choices) : `${alternatives(choices)} (also ${others.join(', ')})`;
}

/** Joins words in the form `"a", "b" or "c"`. */
function alternatives(words: readonly string[]): string {
  const quoted = words.map((word) => excerpt(word));
  return [quoted.slice(0, -1).join(', '), ...quoted.slice(-1)].filter((part) => part !== '').join(' or ');
}

/**
 * Returns a hint if a value from a properties file seems to include a trailing comment or surrounding quotes. A `#`
 * inside quotes does not count as a comment, because a password in `sasl.jaas.config` may contain one.
 */
export function syntaxAdvice(value: string): string | undefined {
  if (/\s#/.test(value.slice(value.lastIndexOf('"') + 1))) {
    return 'put the comment on a separate line, because after a value it is part of the value';
  }
  if (/^(["'])[^]*\1$/.test(value.trim())) return 'remove the quotes, because they are part of the value';
  return undefined;
}

/** The advice for a value in a properties file that lost a backslash because it was not doubled. */
export const BACKSLASH_ADVICE = String.raw`as in Java, a backslash in a properties file starts an escape and is removed ("\k" is "k", and "\t" is a tab); write "\\" for each, or "/" in a path`;

/** The warning about settings that have no effect. */
export function noEffectText(names: readonly string[], why: string): string {
  return `${names.join(', ')} ${names.length === 1 ? 'has' : 'have'} no effect: ${why}.`;
}
