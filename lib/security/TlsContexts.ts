import type { Socket } from 'node:net';
import type { SecureContext } from 'node:tls';

import { isHangUp } from '../common/errorText';
import { mayRejectKey } from './tlsAdvice';

/** Trusted certificates, TLS versions and ciphers: once for each key of the client, or once without a key. */
export type KeyContexts = readonly [SecureContext, ...SecureContext[]];

/**
 * Chooses the context for each new connection. Java picks one of several keys during the handshake, by the issuers that the
 * server names. Node needs the key before, so this tries one after the other, and stays with the one that is accepted.
 */
export class TlsContexts {
  readonly #renewed: () => KeyContexts | undefined;
  /** The first one is in use. */
  #contexts: KeyContexts;
  #isAccepted = false;
  #changes = 0;

  /** @param renewed - returns new contexts if the stores have changed */
  constructor(contexts: KeyContexts, renewed: () => KeyContexts | undefined = () => undefined) {
    this.#contexts = contexts;
    this.#renewed = renewed;
  }

  current(): SecureContext {
    const renewed = this.#renewed();
    if (renewed) this.#use(renewed);
    return this.#contexts[0];
  }

  /** Moves on to the next key if the server rejects this socket, which has just been created with `current()`. */
  watch(socket: Socket): void {
    const contexts = this.#contexts;
    const [used, next, ...others] = contexts;
    if (next === undefined) return;
    const moveOn = (): void => {
      if (this.#contexts === contexts && socket.bytesRead === 0) this.#use([next, ...others, used]);
    };
    // The secrets of a session exist only once the server has taken part in the handshake.
    let hasResponded = false;
    // Some servers reject a key by closing the connection. A glitch must not change an identity that works, though.
    const onHangUp = (): void => {
      if (hasResponded && !this.#isAccepted) moveOn();
    };
    socket.once('keylog', () => (hasResponded = true)).once('end', onHangUp);
    socket.once('error', (error) => {
      if (mayRejectKey(error)) moveOn();
      else if (isHangUp(error)) onHangUp();
    });
  }

  /** Connects again as long as the key is rejected and there is another one to try. */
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
