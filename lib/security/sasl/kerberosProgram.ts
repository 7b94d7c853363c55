/** A call of the package `kerberos` for the security context with this id. Tokens are in base64. */
export type KerberosCall =
  | { readonly method: 'start'; readonly service: string; readonly principal: string | undefined }
  | { readonly method: 'step' | 'unwrap' | 'wrap'; readonly token: string };

export interface KerberosResult {
  readonly token: string;
  /** Both sides are authenticated. */
  readonly isEstablished: boolean;
}

/** `drop` gets no reply. */
export type KerberosMessage = { readonly id: number } & (KerberosCall | { readonly method: 'drop' });

export type KerberosReply = { readonly id: number } & (
  KerberosResult | { readonly error: string; readonly isLoaded: boolean }
);

/**
 * What a KerberosProcess runs. Its argument is the file from which `kerberos` is resolved. It is a text, so that it also
 * exists in a bundled application.
 *
 * - Calls run one at a time, so that parallel logins fetch one ticket, not one each.
 * - It ignores signals to the process group, because a graceful shutdown may still have to log in.
 * - It kills itself when the parent is gone, because a normal exit would wait for a KDC that does not respond.
 */
export const KERBEROS_PROGRAM = `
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
