import type { IncomingMessage } from 'node:http';
import { BlockList, isIP } from 'node:net';

import { excerpt } from '../../common/excerpt';
import { plainReply, type Reply } from './ApiResponses';
import type { Password } from './password';

const LOOPBACK = new BlockList();
LOOPBACK.addSubnet('127.0.0.0', 8);
LOOPBACK.addAddress('::1', 'ipv6');

export function isLoopback(address: string): boolean {
  const family = isIP(address);
  return family !== 0 && LOOPBACK.check(address, family === 6 ? 'ipv6' : 'ipv4');
}

/** Checks the host, password and method of each HTTP request to the monitor. */
export class AccessCheck {
  readonly #isLocal: boolean;
  readonly #names: ReadonlySet<string>;
  readonly #password: Password | null;

  /**
   * @param address - the IP address that the server listens on
   * @param names - the allowed host names besides `localhost`, in lower case
   */
  constructor(address: string, names: readonly string[], password: Password | null) {
    this.#isLocal = isLoopback(address);
    this.#names = new Set(['localhost', ...names].map(withoutRoot));
    this.#password = password;
  }

  /** Returns the error response for a request that is not allowed, or null if it is allowed. */
  refusalOf({ method, headers }: Pick<IncomingMessage, 'method' | 'headers'>): Reply | null {
    const { host = '', authorization } = headers;
    if (!this.#isOwn(host))
      return plainReply(
        403,
        `The host ${excerpt(host)} is not allowed. If it is right, give its name with --allow-host.`,
      );
    if (this.#password?.isIn(authorization) === false) {
      return plainReply(401, 'This needs the password, with any user name.', {
        'WWW-Authenticate': 'Basic realm="zkconsumer", charset="UTF-8"',
      });
    }
    if (method === 'GET' || method === 'HEAD') return null;
    return plainReply(405, 'The monitor is read-only: it takes only GET and HEAD.', { Allow: 'GET, HEAD' });
  }

  /**
   * True if the Host header names this server. The check prevents DNS rebinding, in which a web site points its own
   * host name at this server and reads the responses in a visitor's browser. That attack needs a host name, so IP
   * addresses do not have to be on the list of allowed names. A server on a loopback address accepts only loopback
   * addresses in this way. The port is not checked, because tunnels and containers change it.
   */
  #isOwn(header: string): boolean {
    const [, inBrackets, plain = ''] = /^(?:\[([^\]]+)]|([^:]+))(?::\d*)?$/.exec(header.toLowerCase()) ?? [];
    const host = inBrackets ?? withoutRoot(plain);
    return this.#names.has(host) || (this.#isLocal ? isLoopback(host) : isIP(host) !== 0);
  }
}

function withoutRoot(name: string): string {
  return name.replace(/\.$/, '');
}
