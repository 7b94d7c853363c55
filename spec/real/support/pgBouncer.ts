import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';

import { freePorts, startOnFreePorts } from '../../support/cluster/freePorts';
import { findInPath } from '../../support/cluster/javaTools';
import { LineProcess } from '../../support/LineProcess';
import { waitFor } from '../../support/waitFor';
import type { Postgres } from './Postgres';

const MISSING =
  '"pgbouncer" is neither in PATH nor in /usr/sbin. Install it, e.g. "apt-get install pgbouncer".';
const UNTIL_END_OF_INPUT = '"$@" & read line; kill -KILL $!; wait';

const findProgram = (): string | undefined =>
  findInPath('pgbouncer') ?? findInPath('pgbouncer', { PATH: '/usr/sbin' });

/** What to install; null if nothing is missing. */
export function whatPgBouncerLacks(): string | null {
  return findProgram() === undefined ? MISSING : null;
}

/** Starts a real PgBouncer in transaction mode, for all databases of the server. */
export function startPgBouncer(server: Postgres): Promise<AsyncDisposable & { host: string; port: number }> {
  const program = findProgram();
  if (program === undefined) throw new Error(MISSING);
  const { host, user } = server;
  return startOnFreePorts(async () => {
    const [port = 0] = await freePorts(1);
    const directory = await mkdtemp(path.join(tmpdir(), 'pgbouncer-'));
    const file = path.join(directory, 'pgbouncer.ini');
    const lines = [
      '[databases]',
      `* = host=${host} port=${server.port} user=${user}`,
      '[pgbouncer]',
      `listen_addr = ${host}`,
      `listen_port = ${port}`,
      'unix_socket_dir =',
      'auth_type = any',
      'pool_mode = transaction',
      ...(process.getuid?.() === 0 ? ['user = nobody'] : []), // it refuses to run as root
    ];
    await writeFile(file, lines.join('\n'));
    const args = ['-c', UNTIL_END_OF_INPUT, 'sh', program, file];
    const child = new LineProcess({ command: '/bin/sh', args, onLine: () => false });
    try {
      await waitFor(() => child.logTail().includes('process up'), {
        description: 'the start of PgBouncer',
        details: () => child.logTail(),
      });
      return { host, port, [Symbol.asyncDispose]: () => child.stop() };
    } catch (error) {
      await child.stop();
      throw error;
    } finally {
      await rm(directory, { recursive: true });
    }
  });
}
