import dns, { type LookupAddress, type LookupOptions } from 'node:dns';
import { isIP } from 'node:net';

type Callback = (error: Error | null, found?: readonly LookupAddress[] | string, family?: number) => void;

/** A fake DNS entry: how `StandInResolver` answers look-ups of one host name. Specs may change it at any time. */
export class StandInName {
  /** The IP addresses that a look-up returns, or the error code with which it fails. */
  answer: readonly string[] | 'ENOTFOUND' | 'EAI_AGAIN';
  /** How long a look-up takes. With `Infinity`, it waits until `release` is called. */
  delayMs = 0;
  lookUps = 0;
  /** The most look-ups that have run at the same time. */
  mostAtOnce = 0;
  readonly #running = new Set<() => void>();

  constructor(answer: StandInName['answer']) {
    this.answer = answer;
  }

  lookUp(respond: (answer: StandInName['answer']) => void): void {
    const finish = (): void => {
      clearTimeout(timer);
      if (this.#running.delete(finish)) respond(this.answer);
    };
    const timer = this.delayMs > 0 && this.delayMs < Infinity ? setTimeout(finish, this.delayMs) : undefined;
    if (this.delayMs === 0) process.nextTick(finish);
    this.lookUps += 1;
    this.mostAtOnce = Math.max(this.mostAtOnce, this.#running.add(finish).size);
  }

  /** Answers the running look-ups now. */
  release(): void {
    for (const finish of this.#running) finish();
  }
}

/**
 * Replaces `dns.lookup` until it is disposed of. No look-up reaches the system's resolver, and names that were not
 * added fail with ENOTFOUND.
 */
export class StandInResolver implements Disposable {
  readonly #names = new Map<string, StandInName>();
  readonly #original = dns.lookup;

  constructor() {
    const lookup = (host: string, ...rest: [Callback] | [LookupOptions, Callback]): void => {
      const [{ all = false, hints }, callback]: [LookupOptions, Callback] =
        rest.length === 1 ? [{}, rest[0]] : rest;
      // The producer that writes the specs' messages cannot fall back to a second IP address, so it must always get
      // 127.0.0.1 for "localhost". Its look-ups come from Node's sockets, which pass the `hints` option. The connector
      // does its own look-ups, without `hints`.
      const plain = host === 'localhost' && hints !== undefined ? '127.0.0.1' : host;
      const name = isIP(plain) === 0 ? this.#names.get(plain) : new StandInName([plain]);
      (name ?? new StandInName('ENOTFOUND')).lookUp((answer) => {
        if (typeof answer === 'string') {
          callback(Object.assign(new Error(`getaddrinfo ${answer} ${host}`), { code: answer }));
          return;
        }
        const found = answer.map((address) => ({ address, family: isIP(address) }));
        if (all) callback(null, found);
        else callback(null, found[0]?.address, found[0]?.family);
      });
    };
    Object.assign(dns, { lookup });
  }

  add(host: string, answer: StandInName['answer']): StandInName {
    const name = new StandInName(answer);
    this.#names.set(host, name);
    return name;
  }

  [Symbol.dispose](): void {
    Object.assign(dns, { lookup: this.#original });
    for (const name of this.#names.values()) name.release();
  }
}
