import dns from 'node:dns';

/**
 * Runs at most one look-up per name at a time. Node cannot cancel a look-up, and by default runs only two at a time for the
 * whole process, so more would delay those of the application.
 */
export class NameLookUps {
  /** All clients use this instance, because they share Node's threads. */
  static readonly shared = new NameLookUps();

  /** By name. */
  readonly #running = new Map<string, Promise<readonly string[]>>();

  /** Starts or joins a look-up. */
  addressesOf(host: string): Promise<readonly string[]> {
    const answer = this.#running.get(host) ?? resolve(host).finally(() => this.#running.delete(host));
    this.#running.set(host, answer);
    return answer;
  }
}

function resolve(host: string): Promise<readonly string[]> {
  return new Promise((answer, reject) => {
    dns.lookup(host, { all: true }, (error, found) => {
      if (error) reject(error);
      else if (found.length === 0) reject(new Error(`the name "${host}" has no address`));
      else answer([...new Set(found.map(({ address }) => address))]);
    });
  });
}
