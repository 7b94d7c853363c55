import { spawn, type ChildProcess } from 'node:child_process';

import { errorText } from '../../common/errorText';

interface Waiting {
  readonly resolve: (result: KerberosResult) => void;
  readonly reject: (error: Error) => void;
}

/**
 * Runs the npm package `kerberos` in a child process, which appears as `kerberos-login` in the process list. The
 * process ends when the last connection that used it closes.
 *
 * A child process is needed for two reasons. First, the package takes its keytab and ticket cache only from environment
 * variables. In the application's process, all clients would have to share one keytab, and worker threads could not set
 * a keytab. Second, the package's calls cannot be cancelled. An unresponsive KDC would block the application's thread
 * pool, and delay its exit.
 */
export class KerberosProcess {
  readonly #child: ChildProcess;
  /** Maps each open connection, identified by its close signal, to the id of its Kerberos security context. */
  readonly #ids = new Map<AbortSignal, number>();
  /** The pending calls, by the id of their security context. Each context has at most one pending call. */
  readonly #waiting = new Map<number, Waiting>();
  #lastId = 0;
  #endedBy: Error | null = null;

  constructor(environment: Readonly<Record<string, string>>) {
    this.#child = spawn(process.execPath, ['--eval', KERBEROS_PROGRAM, __filename], {
      // Clear NODE_OPTIONS, so that the child does not inherit the application's debugger or preloaded modules.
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

  /**
   * Runs one Kerberos call in the child process.
   *
   * @param connection - the signal that is aborted when the connection closes. It also identifies the connection.
   */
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

  /**
   * Sends a message to the child process. If the IPC channel is closed, the message is dropped, and the child's 'error'
   * or 'exit' event rejects the pending call.
   */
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

/** Removes the generic "Unspecified GSS failure" prefix with which most errors of the Kerberos library start. */
function reasonIn(error: string): string {
  return error.replace(/^Unspecified GSS failure\.[^:]*: /, '');
}

function notLoaded(error: string): string {
  const firstLine = error.replace(/\n[^]*/, '');
  return `the npm package "kerberos" cannot be loaded (${firstLine}); add it to your application with "npm install kerberos"`;
}

/** A call to make to the `kerberos` package in the child process. Tokens are encoded in base64. */
export type KerberosCall =
  | { readonly method: 'start'; readonly service: string; readonly principal: string | undefined }
  | { readonly method: 'step' | 'unwrap' | 'wrap'; readonly token: string };

export interface KerberosResult {
  readonly token: string;
  /** True once the client and the server have authenticated each other. */
  readonly isEstablished: boolean;
}

/**
 * A message to the child process: a call for the security context `id`, or `drop`, which deletes the context and gets
 * no reply.
 */
type KerberosMessage = { readonly id: number } & (KerberosCall | { readonly method: 'drop' });

type KerberosReply = { readonly id: number } & (
  KerberosResult | { readonly error: string; readonly isLoaded: boolean }
);

/**
 * The source code of the Kerberos child process. Its argument is the path from which the `kerberos` package is
 * resolved. The code is a string rather than a file, so that it is also available in a bundled application.
 *
 * - It runs one call at a time, so that parallel logins fetch a single ticket instead of one each.
 * - It ignores SIGINT and SIGTERM to the process group, because a graceful shutdown may still need to log in.
 * - When the parent exits, it kills itself instead of exiting normally, because a normal exit could hang on a call to
 *   an unresponsive KDC.
 */
const KERBEROS_PROGRAM = `
const load = require('node:module').createRequire(process.argv[1]);
const contexts = new Map();
let kerberos;
let queue = Promise.resolve();

async function run({ id, method, service, principal, token }) {
  const context = contexts.get(id);
  if (context === undefined) return;
  try {
    kerberos ??= load('kerberos');
    context.client ??= await kerberos.initializeClient(service, {
      ...(principal && { principal }),
      mechOID: kerberos.GSS_MECH_OID_KRB5,
      flags: kerberos.GSS_C_MUTUAL_FLAG | kerberos.GSS_C_SEQUENCE_FLAG | kerberos.GSS_C_INTEG_FLAG,
    });
    const result = await (method === 'start' ? context.client.step('') : context.client[method](token));
    process.send({ id, token: result ?? '', isEstablished: context.client.contextComplete });
  } catch (error) {
    process.send({ id, error: String(error.message), isLoaded: kerberos !== undefined });
  }
}

process.title = 'kerberos-login';
for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => {});
process.on('disconnect', () => process.kill(process.pid, 'SIGKILL'));
process.on('message', (message) => {
  if (message.method === 'start') contexts.set(message.id, {});
  if (message.method === 'drop') contexts.delete(message.id);
  else queue = queue.then(() => run(message));
});
`;
