import { MAX_INT } from '../common/delay';
import { javaTrim } from '../common/javaString';
import { hiddenValue, shownValue, wholeText } from '../common/shownValue';
import { expectedText, syntaxAdvice } from './settingText';
import type { ChoiceSetting, IntSetting, ListSetting, Setting, StringSetting } from './settingTypes';

export type ConfigValue = string | number | boolean | readonly string[];

interface ValidValue {
  readonly value: ConfigValue;
  /** The unsupported items that were dropped from a list, and that should be reported in a warning. */
  readonly dropped?: readonly string[];
}

/** A checked value, or what is wrong with the given one. */
export type ReadValue = ValidValue | { readonly problem: string };

/**
 * The result of validating a value: either the valid value, or a failure with the explanation `why`. Every error
 * message already says which values are valid. If there is nothing to add to that, `why` is undefined.
 */
type Checked = ValidValue | { readonly why: string | undefined };

const INVALID: Checked = { why: undefined };

/**
 * Validates the value of one setting. The value can be a number, boolean or array, or it can be text from a properties
 * file. As in JVM connectors since 0.9, surrounding spaces are trimmed. Secrets are not trimmed.
 */
export function readSettingValue(
  setting: Setting,
  raw: unknown,
  mayBeSecret = (): boolean => false,
): ReadValue {
  const isText = typeof raw === 'string' && !(setting.type === 'string' && setting.secret === true);
  const checked = check(setting, isText ? javaTrim(raw) : raw);
  return 'value' in checked ? checked : { problem: problemText(setting, raw, checked.why, mayBeSecret()) };
}

function check(setting: Setting, given: unknown): Checked {
  switch (setting.type) {
    case 'int':
      return checkInt(setting, given);
    case 'boolean':
      return checkBoolean(given);
    case 'choice':
      return checkChoice(setting, given);
    case 'list':
      return checkList(setting, given);
    case 'string':
      return checkString(setting, given);
  }
}

function checkInt(setting: IntSetting, given: unknown): Checked {
  const number = typeof given === 'string' ? numberOfText(given) : given;
  if (typeof number !== 'number' || !Number.isInteger(number)) return INVALID;
  if (number < setting.min || (number > MAX_INT && !setting.isLong)) return INVALID;
  if (number > MAX_INT) return { value: MAX_INT };
  // Adding 0 turns -0 into 0.
  return { value: Math.max(number, setting.raisedTo ?? number) + 0 };
}

/** Reads a number as Java reads an int. */
function numberOfText(text: string): number {
  return /^[+-]?[0-9]+$/.test(text) ? Number(text) : Number.NaN;
}

function checkBoolean(given: unknown): Checked {
  if (typeof given === 'boolean') return { value: given };
  const word = typeof given === 'string' ? given.toLowerCase() : undefined;
  return word === 'true' || word === 'false' ? { value: word === 'true' } : INVALID;
}

function checkChoice(setting: ChoiceSetting, given: unknown): Checked {
  if (typeof given !== 'string') return INVALID;
  const { prefixed } = setting;
  if (prefixed !== undefined && given.startsWith(prefixed.prefix)) {
    const why = prefixed.problem(given.slice(prefixed.prefix.length));
    return why === undefined ? { value: given } : { why };
  }
  const choice = choiceNamed(given, setting);
  return choice === undefined ? { why: hintAbout(setting, given) } : { value: choice };
}

/** Validates a list, given either as comma-separated text (as in Java) or as an array. */
function checkList(setting: ListSetting, given: unknown): Checked {
  const words: unknown = typeof given === 'string' ? given.split(',').map(javaTrim) : given;
  if (!isListOfWords(words)) return INVALID;
  const choices = words.map((word) => choiceNamed(word, setting));
  const first = choices.findIndex((choice) => choice !== undefined);
  const unsupported = words.filter((_word, index) => choices[index] === undefined);
  if (first === -1 || (setting.isSingle && words.length > 1)) {
    return { why: unsupported.map((word) => hintAbout(setting, word)).find((hint) => hint !== undefined) };
  }
  // Unsupported items are removed from the list. `dropped` holds those that deserve a warning: items whose name is
  // unknown, and items that the user listed before the first supported one. A known item later in the list was only a
  // fallback, so it is removed silently.
  const preferred = new Set(words.slice(0, first));
  const dropped = unsupported.filter((word) => preferred.has(word) || hintAbout(setting, word) === undefined);
  const value = [...new Set(choices)].filter((choice) => choice !== undefined);
  return { value, ...(dropped.length > 0 && { dropped }) };
}

function isListOfWords(value: unknown): value is readonly string[] {
  return Array.isArray(value) && value.every((word) => typeof word === 'string');
}

function choiceNamed(word: string, setting: ChoiceSetting | ListSetting): string | undefined {
  const ignoreCase = setting.type === 'choice' && setting.ignoreCase === true;
  const normalized = (text: string): string => (ignoreCase ? text.toLowerCase() : text);
  const matches = (other: string): boolean => normalized(other) === normalized(word);
  const synonym = Object.entries(setting.synonyms ?? {}).find(([other]) => matches(other));
  return synonym === undefined ? setting.choices.find(matches) : synonym[1];
}

function hintAbout(
  { choices, synonyms = {}, hints = {} }: ChoiceSetting | ListSetting,
  given: string,
): string | undefined {
  const [beforeColon = given] = given.split(':');
  const matches = (other: string): boolean => other.toLowerCase() === beforeColon.toLowerCase();
  const hint = Object.entries(hints).find(([wrong]) => matches(wrong));
  if (hint !== undefined) return hint[1];
  const choice = [...choices, ...Object.keys(synonyms)].find(matches);
  return choice && `write "${choice}", because upper and lower case matter here`;
}

function checkString(setting: StringSetting, given: unknown): Checked {
  if (setting.takesArray === true && Array.isArray(given)) {
    return isListOfWords(given)
      ? checkString(setting, given.join())
      : { why: 'not all its items are strings' };
  }
  if (typeof given !== 'string') return { why: 'it is not a string' };
  const wrong = setting.problem(given);
  return wrong === undefined ? { value: given } : { why: wrong };
}

function problemText(setting: Setting, raw: unknown, why: string | undefined, mayBeSecret: boolean): string {
  // The explanation `why` may quote the value, which could be a password that the user put into the wrong setting. Omit
  // the explanation in that case. Settings that are meant for secrets need no such care, because their explanations
  // never quote the value.
  const revealsValue =
    mayBeSecret && setting.type === 'string' && !isSecret(setting, raw) && why?.includes('"');
  const reason = why === undefined || revealsValue ? '' : `: ${why}`;
  const got = mayBeSecret || isSecret(setting, raw) ? hiddenValue(raw) : shownValue(raw);
  const advice = typeof raw === 'string' ? syntaxAdvice(raw) : undefined;
  return `got ${got}${reason}; expected ${expectedText(setting)}${advice === undefined ? '' : `; ${advice}`}`;
}

function isSecret(setting: Setting, raw: unknown): boolean {
  if (setting.type !== 'string') return false;
  if (setting.secret === true) return true;
  return setting.secretWithAt === true && wholeText(raw).includes('@');
}
