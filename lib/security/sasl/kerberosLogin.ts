import { errorText } from '../../common/errorText';
import { KerberosProcess, type KerberosCall, type KerberosResult } from './KerberosProcess';
import { SaslError, type SaslExchange, type SaslLogin } from './SaslExchange';

/**
 * The Kerberos principal and the source of its tickets. For each omitted field, the Kerberos library uses its default.
 */
export interface KerberosCredentials {
  readonly principal?: string | undefined;
  /** The path of a keytab file. The Kerberos library uses it to get tickets, and renews them before they expire. */
  readonly keytab?: string | undefined;
  /** The ticket cache to use if there is no keytab. Another program, such as `kinit`, must renew the tickets in it. */
  readonly ticketCache?: string | undefined;
}

/**
 * The GSSAPI flag for "no security layer". Kafka and ZooKeeper use Kerberos only to authenticate, and TLS to encrypt.
 */
const NO_SECURITY_LAYER = 1;
/** The client's choice of security layer: one byte for the layer, then three bytes for a maximum buffer size of 0. */
const LAYER_CHOICE = Buffer.from([NO_SECURITY_LAYER, 0, 0, 0]);

/**
 * Returns a Kerberos login for servers whose principal is `serviceName/host`. All connections that use the returned
 * login share their tickets.
 */
export function kerberosLogin(serviceName: string, credentials: KerberosCredentials): SaslLogin {
  let shared: KerberosProcess | undefined;
  const running = (): KerberosProcess => {
    if (shared === undefined || shared.hasEnded) shared = new KerberosProcess(environmentFor(credentials));
    return shared;
  };
  return {
    mechanism: 'GSSAPI',
    exchange: ({ host, signal }) => {
      const service = `${serviceName}${process.platform === 'win32' ? '/' : '@'}${host}`;
      // All steps of one login must use the same child process, because that process holds the security context.
      let own: KerberosProcess | undefined;
      return new GssapiExchange({ method: 'start', service, principal: credentials.principal }, (call) => {
        signal.throwIfAborted();
        own ??= running();
        return own.call(signal, call);
      });
    },
  };
}

function environmentFor({ keytab, ticketCache }: KerberosCredentials): Record<string, string> {
  // With a keytab, store the tickets in a private in-memory cache. If the Kerberos library used the user's default
  // ticket cache, it would overwrite the user's own tickets, or log in with those tickets instead of the keytab.
  if (keytab !== undefined) return { KRB5_CLIENT_KTNAME: `FILE:${keytab}`, KRB5CCNAME: 'MEMORY:tickets' };
  return ticketCache === undefined ? {} : { KRB5CCNAME: ticketCache };
}

/** SASL GSSAPI (RFC 4752): both sides authenticate, then they agree on a security layer. */
class GssapiExchange implements SaslExchange {
  readonly #start: KerberosCall;
  readonly #call: (call: KerberosCall) => Promise<KerberosResult>;
  #state: 'new' | 'authenticating' | 'choosing layer' | 'complete' = 'new';

  constructor(start: KerberosCall, call: (call: KerberosCall) => Promise<KerberosResult>) {
    this.#start = start;
    this.#call = call;
  }

  get isComplete(): boolean {
    return this.#state === 'complete';
  }

  async next(challenge: Buffer | null): Promise<Buffer | null> {
    switch (this.#state) {
      case 'new':
        return this.#advance(await this.#call(this.#start));
      case 'authenticating':
        return this.#advance(await this.#verify('step', challenge));
      case 'choosing layer':
        return this.#chooseLayer(tokenOf(await this.#verify('unwrap', challenge)));
      case 'complete':
        return null;
    }
  }

  #advance(result: KerberosResult): Buffer {
    this.#state = result.isEstablished ? 'choosing layer' : 'authenticating';
    return tokenOf(result);
  }

  async #chooseLayer(offer: Buffer): Promise<Buffer> {
    if (offer.length !== LAYER_CHOICE.length || (offer.readUInt8(0) & NO_SECURITY_LAYER) === 0)
      throw new SaslError(
        'it requires a SASL security layer, but only the quality of protection "auth" is supported',
      );
    const choice = await this.#call({ method: 'wrap', token: LAYER_CHOICE.toString('base64') });
    this.#state = 'complete';
    return tokenOf(choice);
  }

  async #verify(method: 'step' | 'unwrap', challenge: Buffer | null): Promise<KerberosResult> {
    try {
      return await this.#call({ method, token: challenge?.toString('base64') ?? '' });
    } catch (error) {
      throw new Error(`the server's Kerberos token could not be verified: ${errorText(error)}`, {
        cause: error,
      });
    }
  }
}

function tokenOf({ token }: KerberosResult): Buffer {
  return Buffer.from(token, 'base64');
}
