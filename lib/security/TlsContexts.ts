import type { Socket } from 'node:net';
import type { SecureContext } from 'node:tls';

import { isHangUp } from '../common/errorText';
import { mayRejectKey } from './tlsAdvice';

/**
 * The TLS contexts of a client: one for each private key in its key store, or a single context if it has no key. Each
 * context also has the trusted certificates, TLS versions and ciphers.
 */
export type KeyContexts = readonly [SecureContext, ...SecureContext[]];

/**
 * Chooses the TLS context for each new connection, and thereby the client's private key. A key store may contain
 * several keys. A Java client picks a key during the handshake, after the server has said which certificate issuers it
 * accepts. Node cannot do that, because it needs the key before the handshake. So this class tries one key after
 * another, and keeps using the key that the server accepts.
 */
export class TlsContexts {
  readonly #renewed: () => KeyContexts | undefined;
  /** The available contexts. New connections use the first context in the list. */
  #contexts: KeyContexts;
  #isAccepted = false;
  #changes = 0;

  /** @param renewed - returns new contexts if the key store or trust store has changed, and undefined otherwise */
  constructor(contexts: KeyContexts, renewed: () => KeyContexts | undefined = () => undefined) {
    this.#contexts = contexts;
    this.#renewed = renewed;
  }

  current(): SecureContext {
    const renewed = this.#renewed();
    if (renewed) this.#use(renewed);
    return this.#contexts[0];
  }

  /**
   * Watches the handshake of a socket that was just created with `current()`. If the server rejects the client key,
   * later connections use the next key.
   */
  watch(socket: Socket): void {
    const contexts = this.#contexts;
    const [used, next, ...others] = contexts;
    if (next === undefined) return;
    const moveOn = (): void => {
      if (this.#contexts === contexts && socket.bytesRead === 0) this.#use([next, ...others, used]);
    };
    // True once the server has taken part in the TLS handshake. The 'keylog' event is used to detect this, because Node
    // emits it only after the server has responded.
    let hasResponded = false;
    // Some servers reject a client key by closing the connection, so switch to the next key in that case. Do not switch
    // if the current key has been accepted before, because a network glitch must not change the client's identity.
    const onHangUp = (): void => {
      if (hasResponded && !this.#isAccepted) moveOn();
    };
    socket.once('keylog', () => (hasResponded = true)).once('end', onHangUp);
    socket.once('error', (error) => {
      if (mayRejectKey(error)) moveOn();
      else if (isHangUp(error)) onHangUp();
    });
  }

  /**
   * Calls `connect`, and retries it with the next client key for as long as keys are rejected and untried keys remain.
   */
  async withEachKey<T>(connect: () => Promise<T>): Promise<T> {
    for (let attempts = 1; ; attempts++) {
      const before = this.#changes;
      try {
        const connection = await connect();
        this.#isAccepted = true;
        return connection;
      } catch (error) {
        if (this.#changes === before || attempts >= this.#contexts.length) throw error;
      }
    }
  }

  #use(contexts: KeyContexts): void {
    this.#contexts = contexts;
    this.#isAccepted = false;
    this.#changes++;
  }
}
