import dns from 'node:dns';

/**
 * Runs at most one DNS lookup per host name at a time. Node cannot cancel a lookup, and by default runs only two at a
 * time in the whole process, so duplicate lookups would delay the application's own lookups.
 */
export class NameLookUps {
  /** The instance that all clients use. It is shared because all DNS lookups in a process use the same thread pool. */
  static readonly shared = new NameLookUps();

  /** The DNS lookups in progress, by host name. */
  readonly #running = new Map<string, Promise<readonly string[]>>();

  /**
   * Resolves with the IP addresses of a host. If a lookup of that host is already in progress, its result is shared.
   */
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
