import { readFileSync, statSync } from 'node:fs';
import { homedir, userInfo } from 'node:os';
import { sep } from 'node:path';
import { fileURLToPath } from 'node:url';

import { ConnectorError } from '../../common/errors';
import { errorCode } from '../../common/errorText';
import { refuseText } from '../../common/parseProblem';
import { parseJaasFile, type JaasEntry } from './jaasSyntax';
import type { SecurityInput } from './securityInput';

export const JAAS_FILE = 'java.security.auth.login.config';

/** The section of a JAAS file that has the login for brokers. */
export const BROKER_SECTION = 'KafkaClient';

/** The settings that can contain a login. */
export type JaasKey = typeof JAAS_FILE | 'sasl.jaas.config';

const MAX_BYTES = 1024 * 1024;

/**
 * The Java system properties that can be emulated in Node. As in Java, `${name}` in a value of a JAAS file is replaced
 * with the system property of that name.
 */
const SYSTEM_PROPERTIES: ReadonlyMap<string, () => string> = new Map([
  ['user.home', homedir],
  ['user.name', () => userInfo().username],
  ['user.dir', () => process.cwd()],
  ['file.separator', () => sep],
  ['/', () => sep],
]);

/**
 * Returns the entries in a section of the JAAS file, or an empty list if there is no such section. Returns undefined if
 * no file is configured, or if a problem was reported.
 */
export function jaasSection(
  input: SecurityInput,
  section: string,
  alternative = '',
): readonly JaasEntry[] | undefined {
  const location = input.valueOf(JAAS_FILE);
  if (location === undefined) return undefined;
  try {
    return (sectionsAt(location).get(section) ?? []).map(expanded);
  } catch (error) {
    // Show neither the path nor the system's error message, which quotes the path. The user may have put a JAAS entry
    // with a password into this setting instead of into sasl.jaas.config.
    const wrong = ConnectorError.is(error)
      ? error.context.faults?.[0]
      : `cannot read the file (${String(errorCode(error))})`;
    const problem = `${JAAS_FILE}: ${String(wrong)}; expected the path of a JAAS file with sections such as KafkaClient { … };`;
    // The file is read for both the brokers and ZooKeeper, so avoid reporting the same problem twice.
    if (!input.problems.includes(problem)) input.problems.push(problem + alternative);
    return undefined;
  }
}

/**
 * Returns the names of the sections that contain a login. A file that cannot be read has none: `jaasSection` reports that
 * if a login from the file is needed.
 */
export function sectionsWithLogin(location: string): string[] {
  try {
    return [...sectionsAt(location)].filter(([, entries]) => entries.length > 0).map(([name]) => name);
  } catch {
    return [];
  }
}

function sectionsAt(location: string): ReadonlyMap<string, readonly JaasEntry[]> {
  // Strip a leading "=". In Java, `java.security.auth.login.config==path` means that no other JAAS files are read.
  const pathOrUrl = location.replace(/^=/, '');
  const path = pathOrUrl.startsWith('file:') ? fileURLToPath(pathOrUrl) : pathOrUrl;
  const stats = statSync(path);
  if (!stats.isFile() || stats.size > MAX_BYTES) refuseText(JAAS_FILE, 'it is not a file of at most 1 MiB');
  return parseJaasFile(readFileSync(path, 'utf8'));
}

function expanded(entry: JaasEntry): JaasEntry {
  const options = [...entry.options].map(
    ([name, value]) => [name, value.replace(/\$\{([^{}]+)\}/g, systemProperty)] as const,
  );
  return { ...entry, options: new Map(options) };
}

function systemProperty(_placeholder: string, name: string): string {
  const known = [...SYSTEM_PROPERTIES.keys()].join(', ');
  return (
    SYSTEM_PROPERTIES.get(name)?.() ??
    refuseText(JAAS_FILE, `a value contains \${…} with a system property other than ${known}`)
  );
}
