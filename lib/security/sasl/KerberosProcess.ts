import { spawn, type ChildProcess } from 'node:child_process';

import { errorText } from '../../common/errorText';
import {
  KERBEROS_PROGRAM,
  type KerberosCall,
  type KerberosMessage,
  type KerberosReply,
  type KerberosResult,
} from './kerberosProgram';

interface Waiting {
  readonly resolve: (result: KerberosResult) => void;
  readonly reject: (error: Error) => void;
}

/**
 * Runs the package `kerberos` in a child process, which ends when the last connection that has used it closes.
 *
 * The package takes its keytab and ticket cache only from the environment, and its calls cannot be cancelled. In the
 * application's own process, all clients would share one keytab, worker threads could not set any, and a silent KDC
 * would block the thread pool and delay the exit.
 */
export class KerberosProcess {
  readonly #child: ChildProcess;
  /** The id of each open connection's security context. */
  readonly #ids = new Map<AbortSignal, number>();
  /** By id; a context has at most one call in progress. */
  readonly #waiting = new Map<number, Waiting>();
  #lastId = 0;
  #endedBy: Error | null = null;

  constructor(environment: Readonly<Record<string, string>>) {
    this.#child = spawn(process.execPath, ['--eval', KERBEROS_PROGRAM, __filename], {
      // The application's debugger and preloaded modules are not meant for this process.
      env: { ...process.env, ...environment, NODE_OPTIONS: '' },
      stdio: ['ignore', 'ignore', 'ignore', 'ipc'],
      windowsHide: true,
    });
    this.#child.on('message', (reply: KerberosReply) => this.#take(reply));
    this.#child.on('error', (error) => this.#end(`failed: ${errorText(error)}`));
    this.#child.on('exit', (code, signal) => this.#end(`ended with ${signal ?? `code ${String(code)}`}`));
  }

  get hasEnded(): boolean {
    return this.#endedBy !== null;
  }

  /** @param connection - identifies the connection, and is aborted when it closes */
  call(connection: AbortSignal, call: KerberosCall): Promise<KerberosResult> {
    return new Promise((resolve, reject) => {
      connection.throwIfAborted();
      if (this.#endedBy !== null) throw this.#endedBy;
      const id = this.#ids.get(connection) ?? this.#add(connection);
      this.#waiting.set(id, { resolve, reject });
      this.#send({ id, ...call });
    });
  }

  #add(connection: AbortSignal): number {
    const id = (this.#lastId += 1);
    this.#ids.set(connection, id);
    const drop = (): void => {
      this.#ids.delete(connection);
      this.#waiting.get(id)?.reject(new Error('the connection was closed'));
      this.#waiting.delete(id);
      if (this.#ids.size === 0) this.#end('is no longer needed');
      else this.#send({ id, method: 'drop' });
    };
    connection.addEventListener('abort', drop, { once: true });
    return id;
  }

  /** Without a channel, 'error' or 'exit' rejects the call. */
  #send(message: KerberosMessage): void {
    if (this.#child.connected) this.#child.send(message);
  }

  #take(reply: KerberosReply): void {
    const waiting = this.#waiting.get(reply.id);
    this.#waiting.delete(reply.id);
    if ('error' in reply)
      waiting?.reject(new Error(reply.isLoaded ? reasonIn(reply.error) : notLoaded(reply.error)));
    else waiting?.resolve(reply);
  }

  #end(why: string): void {
    if (this.#endedBy !== null) return;
    this.#endedBy = new Error(`the child process for Kerberos ${why}`);
    if (this.#child.pid !== undefined) this.#child.kill('SIGKILL');
    for (const { reject } of this.#waiting.values()) reject(this.#endedBy);
    this.#waiting.clear();
  }
}

/** Most errors of the Kerberos library start with two sentences that say nothing. */
function reasonIn(error: string): string {
  return error.replace(/^Unspecified GSS failure\.[^:]*: /, '');
}

function notLoaded(error: string): string {
  const firstLine = error.replace(/\n[^]*/, '');
  return `the npm package "kerberos" cannot be loaded (${firstLine}); add it to your application with "npm install kerberos"`;
}
