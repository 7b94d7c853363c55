import { createHash } from 'node:crypto';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import path from 'node:path';

import { buildOnce } from './buildOnce';
import { runJavaTool } from './javaTools';

const POMS = path.join(__dirname, 'jars');

/** The cache folder for the jars, Java classes and other files that test clusters need. Git ignores it. */
export const CACHE = path.resolve(__dirname, '../../../.cluster');

/**
 * Returns the versions that a real cluster can run, which are the names of the folders in jars/. A version is a Kafka
 * release ("3.9.1"), or a Kafka release combined with a different ZooKeeper ("3.9.1-zookeeper-3.9.5").
 */
export function kafkaVersions(): string[] {
  return readdirSync(POMS)
    .filter((name) => existsSync(path.join(POMS, name, 'pom.xml')))
    .sort((a, b) => a.localeCompare(b, 'en', { numeric: true }));
}

/** Returns the versions from `kafkaVersions` that can run with ZooKeeper. */
export function zookeeperVersions(): string[] {
  return kafkaVersions().filter(usesZookeeper);
}

/** Whether the release can run with ZooKeeper, which Kafka supported until 3.9. */
export function usesZookeeper(version: string): boolean {
  return /^[0-3]\./.test(version);
}

/** Returns the paths of a release's jars. Maven resolves them on the first call, and again after a pom has changed. */
export async function kafkaJars(version: string): Promise<string[]> {
  const known = kafkaVersions();
  if (!known.includes(version)) {
    throw new Error(`Unknown Kafka release "${version}". Valid values: ${known.join(', ')}`);
  }
  const pom = path.join(POMS, version, 'pom.xml');
  const stamp = hashFiles([path.join(POMS, 'pom.xml'), pom]);
  const folder = await buildOnce(path.join(CACHE, 'jars', `${version}-${stamp}`), (output) =>
    runJavaTool(
      'mvn',
      [
        ...['-q', '-B', '-Dstyle.color=never', '-f', pom, 'dependency:copy-dependencies'],
        ...['-DincludeScope=runtime', `-DoutputDirectory=${output}`],
      ],
      580_000,
    ),
  );
  return readdirSync(folder)
    .filter((name) => name.endsWith('.jar'))
    .sort()
    .map((name) => path.join(folder, name));
}

/** Compiles the Java sources, and returns the folder with the classes. The result is cached until a source changes. */
export async function compileJava(
  name: string,
  sources: string[],
  classpath: string[] = [],
): Promise<string> {
  return buildOnce(path.join(CACHE, 'classes', `${name}-${hashFiles(sources)}`), (output) =>
    runJavaTool(
      'javac',
      ['--release', '11', '-nowarn', '-d', output, '-cp', classpath.join(path.delimiter), ...sources],
      120_000,
    ),
  );
}

export function hashFiles(files: string[]): string {
  const hash = createHash('sha256');
  for (const file of files) hash.update(`${path.basename(file)}\n`).update(readFileSync(file));
  return hash.digest('hex').slice(0, 12);
}
