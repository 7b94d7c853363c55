import { readFileSync, statSync } from 'node:fs';
import { basename, isAbsolute, join, normalize, sep } from 'node:path';

import { excerpt } from '../common/excerpt';
import { parsePropertiesText, PropertiesSyntaxError } from './propertiesText';
import { readProblem } from './readProblem';

const PROVIDERS = 'config.providers';
const KAFKA_PACKAGE = 'org.apache.kafka.common.config.provider';
const MAX_FILE_BYTES = 1 << 20;

/**
 * Thrown if a placeholder such as `${file:path:key}` in a setting cannot be resolved. The message gives only the
 * reason. The code that catches the error puts the placeholder and the setting's name in front of it.
 */
export class PlaceholderError extends Error {}

/** Returns the value for `${provider:path:key}`, or throws a PlaceholderError. */
export type ConfigProvider = (path: string, key: string) => string;

/** Returns the value of `config.providers.NAME.param.<name>` for one provider, or undefined if it is not set. */
type Parameter = (name: string) => string | undefined;

const CLASSES: ReadonlyMap<string, (parameter: Parameter) => ConfigProvider> = new Map([
  [`${KAFKA_PACKAGE}.EnvVarConfigProvider`, envProvider],
  [`${KAFKA_PACKAGE}.FileConfigProvider`, fileProvider],
  [`${KAFKA_PACKAGE}.DirectoryConfigProvider`, directoryProvider],
]);

/**
 * Returns the providers listed in `config.providers` (KIP-297, KIP-421), keyed by name. An unsupported provider causes
 * an error only when a placeholder uses it.
 */
export function configProviders(properties: ReadonlyMap<string, unknown>): Map<string, ConfigProvider> {
  const textOf = (name: string): string | undefined => {
    const value = properties.get(name);
    return typeof value === 'string' && value.trim() !== '' ? value.trim() : undefined;
  };
  return new Map(
    itemsOf(textOf(PROVIDERS) ?? '').map((name) => {
      const className = textOf(`${PROVIDERS}.${name}.class`);
      const create = CLASSES.get(className ?? '');
      const wrong = className === undefined ? 'is missing' : 'is not supported';
      const provider: ConfigProvider =
        create?.((parameter) => textOf(`${PROVIDERS}.${name}.param.${parameter}`)) ??
        (() =>
          fail(
            `the class in ${excerpt(`${PROVIDERS}.${name}.class`)} ${wrong}; expected ${[...CLASSES.keys()].join(' or ')}`,
          ));
      return [name, provider];
    }),
  );
}

function envProvider(parameter: Parameter): ConfigProvider {
  return (path, key) => {
    if (path !== '') fail('an environment variable has no path and no default value');
    if (!matchesAll(parameter('allowlist.pattern') ?? '.*', key)) {
      fail("the variable does not match the provider's allowlist.pattern");
    }
    const value = Object.hasOwn(process.env, key) ? process.env[key] : undefined;
    return value ?? fail('the environment variable is not set');
  };
}

function matchesAll(pattern: string, text: string): boolean {
  try {
    return new RegExp(`^(?:${pattern})$`).test(text);
  } catch {
    return fail("the provider's allowlist.pattern is not a regular expression of JavaScript");
  }
}

function fileProvider(parameter: Parameter): ConfigProvider {
  const propertiesAt = oncePerFile((path) => {
    try {
      // Parse the file as UTF-8, as Java's FileConfigProvider does. (Java reads a consumer's own properties file as
      // ISO-8859-1.)
      return parsePropertiesText(textAt(path).replace(/^\ufeff/, '')).properties;
    } catch (error) {
      if (error instanceof PropertiesSyntaxError) fail(`the file cannot be used: ${error.message}`);
      throw error;
    }
  });
  return (path, key) =>
    propertiesAt(allowedPath(path, parameter)).get(key) ?? fail('the file has no such property');
}

function directoryProvider(parameter: Parameter): ConfigProvider {
  const contentAt = oncePerFile(textAt);
  return (path, key) => {
    if (basename(key) !== key) fail('the last part must be the name of a file in the directory');
    return contentAt(join(allowedPath(path, parameter), key));
  };
}

function allowedPath(given: string, parameter: Parameter): string {
  if (given === '') fail('the path is missing; expected ${provider:path:name}');
  const path = normalize(given);
  const allowed = parameter('allowed.paths');
  if (allowed === undefined) return path;
  const isAllowed = itemsOf(allowed).some(
    (parent) => isAbsolute(parent) && join(path, sep).startsWith(join(parent, sep)),
  );
  return isAllowed ? path : fail("the path is not below an absolute path in the provider's allowed.paths");
}

/**
 * Wraps `read` so that it reads each file only once. All settings that refer to a file then get their values from the
 * same version of it, even if the file is replaced in the meantime.
 */
function oncePerFile<T>(read: (path: string) => T): (path: string) => T {
  const contents = new Map<string, T>();
  return (path) => {
    const content = contents.get(path) ?? read(path);
    contents.set(path, content);
    return content;
  };
}

function textAt(path: string): string {
  try {
    // Check the file type first, because opening a named pipe would block until something writes to it.
    const stats = statSync(path);
    if (stats.isFile() && stats.size <= MAX_FILE_BYTES) return readFileSync(path, 'utf8');
  } catch (error) {
    fail(`cannot read the file: ${readProblem(error)}`);
  }
  return fail('it is not a file of at most 1 MiB');
}

function itemsOf(list: string): string[] {
  return list
    .split(',')
    .map((item) => item.trim())
    .filter((item) => item !== '');
}

function fail(reason: string): never {
  throw new PlaceholderError(reason);
}
