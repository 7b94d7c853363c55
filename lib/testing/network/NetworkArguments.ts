import { ArgumentProblems } from '../util/ArgumentProblems';

/** The number of brokers and of ZooKeeper servers in the cluster. */
export interface ServerCounts {
  readonly broker: number;
  readonly zookeeper: number;
}

/** The longest delay that setTimeout supports. */
export const MAX_DELAY_MS = 0x7fff_ffff;

const EXPECTED_FILTER = "an object such as { server: 'broker', number: 1 }";
const EXPECTED_RANGE = 'a number or an object such as { minMs: 5, maxMs: 50 }';

/** Validates the arguments of an EmbeddedNetwork method, and collects all errors so that they are reported together. */
export class NetworkArguments {
  readonly #problems: ArgumentProblems;
  readonly #servers: ServerCounts;

  constructor(call: string, servers: ServerCounts) {
    this.#problems = new ArgumentProblems(call);
    this.#servers = servers;
  }

  filter(given: unknown): this {
    const filter = this.#fieldsOf(given);
    if (filter?.client !== undefined) this.#problems.textOrPattern('filter.client', filter.client);
    return this;
  }

  /** Validates a connection filter in which the `client` field is not allowed. */
  filterOfServers(given: unknown): this {
    if (this.#fieldsOf(given)?.client !== undefined) {
      this.#problems.add('filter.client must be left out: a new connection has not sent its name yet');
    }
    return this;
  }

  direction(given: unknown): this {
    this.#problems.oneOf('direction', given, ['requests', 'answers', 'both']);
    return this;
  }

  range(given: unknown): this {
    if (typeof given === 'number') return this.#delay('range', given);
    const range = this.#problems.fields('range', given, ['minMs', 'maxMs'], EXPECTED_RANGE);
    if (range === null) return this;
    const { minMs, maxMs } = range;
    if (typeof minMs === 'number' && typeof maxMs === 'number' && minMs > maxMs) {
      this.#problems.check(false, 'range.maxMs', `minMs (${minMs}) or more`, maxMs);
    }
    return this.#delay('range.minMs', minMs).#delay('range.maxMs', maxMs);
  }

  cut(afterBytes: unknown, times: unknown): this {
    this.#problems.wholeNumber('afterBytes', afterBytes, 0).wholeNumber('times', times, 1);
    return this;
  }

  /** Throws a TypeError that lists all collected errors, if there are any. */
  throwIfAny(): void {
    this.#problems.throwIfAny();
  }

  #delay(name: string, ms: unknown): this {
    const isValid = typeof ms === 'number' && ms >= 0 && ms <= MAX_DELAY_MS;
    this.#problems.check(isValid, name, `milliseconds from 0 to ${MAX_DELAY_MS}`, ms);
    return this;
  }

  #fieldsOf(given: unknown): { readonly client?: unknown } | null {
    const filter = this.#problems.fields('filter', given, ['server', 'number', 'client'], EXPECTED_FILTER);
    if (filter === null) return null;
    const { server, number } = filter;
    if (server !== undefined) this.#problems.oneOf('filter.server', server, ['broker', 'zookeeper']);
    if (number !== undefined) this.#problems.wholeNumber('filter.number', number, 1, this.#maxOf(server));
    return filter;
  }

  #maxOf(server: unknown): number {
    const { broker, zookeeper } = this.#servers;
    const max =
      server === 'broker' ? broker : server === 'zookeeper' ? zookeeper : Math.max(broker, zookeeper);
    return Math.max(1, max);
  }
}
