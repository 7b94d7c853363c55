import { execFile } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import path from 'node:path';
import { promisify } from 'node:util';

import { devDependencies } from './package.json';

const MODULES = path.join(__dirname, 'node_modules');
const GO_FOLDER = path.join(__dirname, 'go');

export const NODE_24 = path.join(MODULES, 'node', 'bin', 'node');
export const GO_CLIENT = path.join(__dirname, 'build', 'franz-go');

const CONFLUENT = '@confluentinc/kafka-javascript';
/**
 * The installed version of Confluent's client, or null if it is missing. That client must be installed by hand, because
 * it downloads a prebuilt binary from GitHub. If package.json listed it, `npm ci` would compile all of librdkafka on
 * any machine that cannot reach GitHub.
 */
export const CONFLUENT_VERSION = installedVersion(CONFLUENT);

const run = promisify(execFile);

/** Installs the packages in bench/package.json, unless the listed versions are already installed. */
export async function installPeers(): Promise<void> {
  if (Object.entries(devDependencies).every(([name, version]) => installedVersion(name) === version)) return;
  // On Windows, npm is a batch file, which needs a shell.
  await run('npm', ['ci'], { cwd: __dirname, shell: process.platform === 'win32' });
}

function installedVersion(name: string): string | null {
  const file = path.join(MODULES, name, 'package.json');
  return existsSync(file) ? (JSON.parse(readFileSync(file, 'utf8')) as { version: string }).version : null;
}

/** Builds the franz-go client. Go downloads the modules in go/go.sum, and compiles only what has changed. */
export async function buildGoClient(): Promise<void> {
  try {
    await run('go', ['build', '-o', GO_CLIENT, '.'], { cwd: GO_FOLDER });
  } catch (error) {
    const advice = 'Install the Go version of bench/go/go.mod, or leave franz-go out with --clients';
    throw new Error(`franz-go could not be built. ${advice}.\n${String(error)}`, { cause: error });
  }
}

/** Returns the librdkafka version that Confluent's client is linked with, which can differ from the bundled version. */
function librdkafkaVersion(): string {
  return (createRequire(__filename)(CONFLUENT) as { librdkafkaVersion: string }).librdkafkaVersion;
}

/** Returns "NAME VERSION" for each package that is installed for the benchmark. */
export function peerVersions(): string[] {
  const [, franzGo = ''] = /franz-go v(\S+)/.exec(readFileSync(path.join(GO_FOLDER, 'go.mod'), 'utf8')) ?? [];
  const confluent =
    CONFLUENT_VERSION === null ? {} : { [CONFLUENT]: CONFLUENT_VERSION, librdkafka: librdkafkaVersion() };
  return Object.entries({ 'franz-go': franzGo, ...confluent, ...devDependencies }).map((entry) =>
    entry.join(' '),
  );
}
