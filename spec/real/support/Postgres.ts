import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readdirSync } from 'node:fs';
import { chown, mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { promisify } from 'node:util';

import { HOST } from '../../support/cluster/clusterFiles';
import { freePorts, startOnFreePorts } from '../../support/cluster/freePorts';
import { findInPath } from '../../support/cluster/javaTools';
import { waitFor } from '../../support/waitFor';

/** Debian keeps the server's programs out of PATH, in a folder for each version. */
const DEBIAN = '/usr/lib/postgresql';
const MISSING = `"initdb" is neither in PATH nor below ${DEBIAN}. Install PostgreSQL, e.g. "apt-get install postgresql".`;
/** PostgreSQL refuses to run as root, so root runs it as "nobody". */
const OWNER = process.getuid?.() === 0 ? { uid: 65_534, gid: 65_534 } : undefined;
/** Stops the server without a checkpoint when stdin ends, so that it cannot outlive this process. */
const UNTIL_END_OF_INPUT = '"$@" & read line; kill -QUIT $!; wait';

function findInitdb(): string | undefined {
  const versions = existsSync(DEBIAN) ? readdirSync(DEBIAN) : [];
  const installed = versions.map((version) => path.join(DEBIAN, version, 'bin', 'initdb'));
  return installed.findLast((file) => existsSync(file)) ?? findInPath('initdb');
}

/** What to install; null if nothing is missing. */
export function whatPostgresLacks(): string | null {
  return findInitdb() === undefined ? MISSING : null;
}

/** A real PostgreSQL server with its data in a temporary folder. Its user needs no password. */
export class Postgres {
  readonly host = HOST;
  readonly user = 'spec';
  port = 0;
  readonly #program: string;
  readonly #directory: string;
  #end: () => Promise<unknown> = () => Promise.resolve();

  private constructor(program: string, directory: string) {
    this.#program = program;
    this.#directory = directory;
  }

  static async start(): Promise<Postgres> {
    const initdb = findInitdb();
    if (initdb === undefined) throw new Error(MISSING);
    const directory = await mkdtemp(path.join(tmpdir(), 'postgres-'));
    const server = new Postgres(path.join(path.dirname(initdb), 'postgres'), directory);
    try {
      if (OWNER !== undefined) await chown(directory, OWNER.uid, OWNER.gid);
      const args = [
        '-D',
        directory,
        '-U',
        server.user,
        '-A',
        'trust',
        '-E',
        'UTF8',
        '--no-locale',
        '--no-sync',
      ];
      await promisify(execFile)(initdb, args, { cwd: directory, ...OWNER });
      await startOnFreePorts(async () => {
        [server.port = 0] = await freePorts(1);
        await server.restart();
      });
      return server;
    } catch (error) {
      await server.stop();
      throw error;
    }
  }

  /** Ends the server abruptly, and keeps its data. */
  async crash(): Promise<void> {
    await this.#end();
  }

  /** Starts the server on its port, and resolves when it has recovered. */
  async restart(): Promise<void> {
    await this.#end();
    const args = ['-D', this.#directory, '-h', this.host, '-p', String(this.port), '-k', '', '-F'];
    const child = spawn('/bin/sh', ['-c', UNTIL_END_OF_INPUT, 'sh', this.#program, ...args], {
      cwd: this.#directory,
      stdio: ['pipe', 'ignore', 'pipe'],
      ...OWNER,
    });
    const closed = once(child, 'close');
    this.#end = () => {
      child.stdin.destroy();
      return closed;
    };
    let log = '';
    child.stderr.on('data', (chunk) => (log += String(chunk)));
    await waitFor(() => log.includes('ready to accept connections'), {
      description: 'the start of PostgreSQL',
      details: () => log,
    });
  }

  async stop(): Promise<void> {
    await this.#end();
    await rm(this.#directory, { recursive: true, force: true });
  }
}
