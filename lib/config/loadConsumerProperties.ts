import type { Stats } from 'node:fs';
import { readFile, stat } from 'node:fs/promises';
import { resolve } from 'node:path';
import { inspect } from 'node:util';

import { ConnectorError } from '../common/errors';
import { quotedPath } from '../common/excerpt';
import { shownValue } from '../common/shownValue';
import type { ConnectorConfig } from './ConnectorConfig';
import { isSecretProperty } from './misplacedSecrets';
import { decodePropertiesFile, parsePropertiesText, PropertiesSyntaxError } from './propertiesText';
import { isSecretSetting } from './propertyNames';
import { readProblem } from './readProblem';

const MAX_FILE_BYTES = 1 << 20;
const WARNING_PREFIX = 'while reading: ';
const STRAY_PREFIX = 'stray line: ';
const MISREAD_PREFIX = 'misread: ';

/**
 * Reads the settings of a connector from a properties file of a JVM consumer, as java.util.Properties does. The file is
 * read as ISO-8859-1, with other characters written as `\uXXXX`. If it starts with a UTF-8 byte order mark, it is read
 * as UTF-8.
 *
 * All values remain strings, and unknown names are kept. The connector's constructor checks the values, and logs
 * warnings about unknown and repeated names. If you print the result with `console.log`, passwords and keys are hidden.
 *
 * Rejects with CONFIG_INVALID, naming the file and, where possible, the line, if:
 * - the file cannot be read, is larger than 1 MiB, or is UTF-16;
 * - it contains a zero byte, or a `\u` without four hexadecimal digits;
 * - a line consists of nothing but a continuation backslash.
 */
export async function loadConsumerProperties(file: string): Promise<ConnectorConfig> {
  // Check the type at runtime, because JavaScript callers can pass anything.
  const given: unknown = file;
  if (typeof given !== 'string' || given === '') {
    throw invalid(
      'loadConsumerProperties',
      `got ${shownValue(given)}; expected the path of a properties file`,
    );
  }
  const content = await contentOf(file);
  try {
    const { properties, strays, misread, warnings } = parsePropertiesText(content);
    const settings = Object.fromEntries(properties);
    for (const warning of warnings) addNote(settings, WARNING_PREFIX, `${subjectOf(file)}: ${warning}.`);
    for (const name of strays) addNote(settings, STRAY_PREFIX, name);
    for (const entry of misread) addNote(settings, MISREAD_PREFIX, JSON.stringify(entry));
    Object.defineProperty(settings, inspect.custom, { value: () => withoutSecrets(settings, strays) });
    return settings as unknown as ConnectorConfig;
  } catch (error) {
    if (error instanceof PropertiesSyntaxError) throw invalid(subjectOf(file), error.message, error);
    throw error;
  }
}

function withoutSecrets(settings: object, strays: ReadonlySet<string>): object {
  return Object.fromEntries(
    Object.entries(settings).map(([name, value]: [string, unknown], index) => {
      if (strays.has(name)) return [`(hidden name ${index + 1})`, '(hidden)'];
      return [name, isSecretSetting(name) || isSecretProperty(name, value) ? '(hidden)' : value];
    }),
  );
}

/**
 * Attaches a note, such as a warning about the properties file, to a settings object. The connector's constructor reads
 * the note later. The note is stored as a property whose key is a symbol, with the text as the symbol's description.
 * Such a key cannot collide with a setting, and it survives a `{ ...settings }` copy.
 */
function addNote(settings: object, prefix: string, text: string): void {
  Object.assign(settings, { [Symbol(prefix + text)]: undefined });
}

/** The warnings that {@link loadConsumerProperties} has attached to settings. */
export function readingWarnings(settings: object): string[] {
  return notesOf(settings, WARNING_PREFIX);
}

/**
 * Returns the property names that must not be printed, because the name itself may be a secret. For example, if a
 * properties file has a password on a line of its own, {@link loadConsumerProperties} reads that password as the name
 * of a property.
 */
export function strayNames(settings: object): ReadonlySet<string> {
  return new Set(notesOf(settings, STRAY_PREFIX));
}

/**
 * Returns advice about values that {@link loadConsumerProperties} probably did not read as the user intended, such as a
 * Windows path whose backslashes were taken for escapes. The map is keyed by property name.
 */
export function misreadValues(settings: object): ReadonlyMap<string, string> {
  return new Map(notesOf(settings, MISREAD_PREFIX).map((note) => JSON.parse(note) as [string, string]));
}

function notesOf(settings: object, prefix: string): string[] {
  return Object.getOwnPropertySymbols(settings)
    .map(({ description = '' }) => description)
    .filter((description) => description.startsWith(prefix))
    .map((description) => description.slice(prefix.length));
}

async function contentOf(file: string): Promise<string> {
  const subject = subjectOf(file);
  try {
    // Check the file type first, because opening a named pipe would block until something writes to it.
    const problem = fileProblem(await stat(file));
    if (problem !== undefined) throw invalid(subject, problem);
    const text = decodePropertiesFile(await readFile(file));
    if (text === undefined) {
      throw invalid(subject, 'it is encoded in UTF-16; save it in another encoding, such as UTF-8');
    }
    return text;
  } catch (error) {
    if (ConnectorError.is(error)) throw error;
    throw invalid(subject, `cannot read it: ${readProblem(error)}`, error);
  }
}

function fileProblem(stats: Stats): string | undefined {
  if (stats.isDirectory()) return 'it is a directory';
  if (!stats.isFile()) return 'it is a device, pipe or socket';
  return stats.size > MAX_FILE_BYTES ? `it is larger than the limit of ${MAX_FILE_BYTES} bytes` : undefined;
}

function subjectOf(file: string): string {
  return `Properties file ${quotedPath(resolve(file))}`;
}

function invalid(subject: string, problem: string, cause?: unknown): ConnectorError {
  return new ConnectorError('CONFIG_INVALID', `${subject}: ${problem}`, { faults: [problem], cause });
}
