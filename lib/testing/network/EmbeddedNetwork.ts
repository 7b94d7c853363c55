import { RandomNumbers } from '../util/RandomNumbers';
import { stoppedError } from '../util/stoppedError';
import {
  type ConnectionFacts,
  type ConnectionFilter,
  type CountedFault,
  type DelayRange,
  type Direction,
  type FaultRule,
  matches,
  type NetworkFault,
} from './FaultRule';
import { MAX_DELAY_MS, NetworkArguments, type ServerCounts } from './NetworkArguments';

/** A client's connection to one of the cluster's servers. */
export interface EmbeddedConnection extends ConnectionFacts {
  /** Identifies the connection within the cluster. Connections are numbered from 1. */
  readonly id: number;
  /** The TCP port of the client's end of the connection. */
  readonly remotePort: number;
  /** Resets the connection. */
  drop(): void;
}

/** The interface through which EmbeddedNetwork controls a connection. */
export interface FaultyConnection extends EmbeddedConnection {
  /** Called when a network fault that may affect the connection has been added or removed. */
  rulesChanged(): void;
}

interface PlacedRule {
  readonly rule: FaultRule;
  readonly filter: ConnectionFilter;
}

/**
 * Injects network faults between clients and an embedded cluster. Each fault takes a filter, which applies to both
 * existing and future connections. Without a filter, a fault affects all connections. Faults are cumulative: if two
 * delays match a connection, each frame is delayed by their sum.
 */
export class EmbeddedNetwork {
  readonly #random: RandomNumbers;
  readonly #servers: ServerCounts;
  readonly #open = new Set<FaultyConnection>();
  #rules: PlacedRule[] = [];
  #connectionCount = 0;
  #isEnded = false;

  /**
   * @param seed - seeds the random delays; the same seed produces the same delays
   * @param servers - the number of servers of each kind, used to validate filters
   */
  constructor(seed: number, servers: ServerCounts = { broker: Infinity, zookeeper: Infinity }) {
    this.#random = new RandomNumbers(seed);
    this.#servers = servers;
  }

  /**
   * Returns all open connections that match the filter.
   * @throws TypeError for an invalid filter
   */
  connections(filter: ConnectionFilter = {}): readonly EmbeddedConnection[] {
    this.#arguments('connections').filter(filter).throwIfAny();
    return [...this.#open].filter((connection) => matches(filter, connection));
  }

  /**
   * Resets the open connections that match the filter. Clients can reconnect immediately.
   * @throws TypeError for an invalid filter, Error if the cluster has been stopped
   */
  drop(filter: ConnectionFilter = {}): void {
    this.#arguments('drop').filter(filter).throwIfAny();
    this.#assertRunning();
    for (const connection of this.connections(filter)) connection.drop();
  }

  /**
   * Delays each request or response on the matching connections, without changing their order. The delay applies until
   * you call `heal` on the returned fault.
   * @param range - the delay in milliseconds, at most 2,147,483,647 (the limit of setTimeout)
   * @throws TypeError for invalid arguments, Error if the cluster has been stopped
   */
  delay(range: DelayRange, filter: ConnectionFilter = {}, direction: Direction = 'both'): NetworkFault {
    this.#arguments('delay').range(range).filter(filter).direction(direction).throwIfAny();
    const { minMs, maxMs } = typeof range === 'number' ? { minMs: range, maxMs: range } : range;
    return this.#place({ kind: 'delay', direction, minMs, maxMs }, filter);
  }

  /**
   * Silently holds back all requests or responses on the matching connections. They are delivered when you call `heal`
   * on the returned fault. The connections stay open, and new connections are accepted as usual.
   * @throws TypeError for invalid arguments, Error if the cluster has been stopped
   */
  blackHole(filter: ConnectionFilter = {}, direction: Direction = 'both'): NetworkFault {
    this.#arguments('blackHole').filter(filter).direction(direction).throwIfAny();
    return this.#place({ kind: 'black-hole', direction }, filter);
  }

  /**
   * Resets new connections as soon as they are made. Connections that are already open are not affected. The filter
   * cannot select a client, because a new connection has not identified its client yet.
   * @throws TypeError for an invalid filter, Error if the cluster has been stopped
   */
  refuse(filter: Omit<ConnectionFilter, 'client'> = {}): NetworkFault {
    this.#arguments('refuse').filterOfServers(filter).throwIfAny();
    return this.#place({ kind: 'refuse' }, filter);
  }

  /**
   * Cuts off the next response on a matching connection. The server sends only the first `afterBytes` bytes, counting
   * the length prefix, and then resets the connection. A shorter response is sent in full before the reset. If more
   * than about 100 KB are sent, the reset may discard some of those bytes.
   * @param times - how many responses to cut off, default 1
   * @throws TypeError for invalid arguments, Error if the cluster has been stopped
   */
  cutNextAnswer(afterBytes: number, filter: ConnectionFilter = {}, times = 1): CountedFault {
    this.#arguments('cutNextAnswer').cut(afterBytes, times).filter(filter).throwIfAny();
    const rule = { kind: 'cut' as const, afterBytes, timesLeft: times };
    return {
      ...this.#place(rule, filter),
      get timesLeft() {
        return rule.timesLeft;
      },
    };
  }

  /**
   * Removes all network faults.
   * @throws Error if the cluster has been stopped
   */
  heal(): void {
    this.#assertRunning();
    this.#rules = [];
    this.#changed();
  }

  /** @internal Called when the cluster stops. Afterwards, adding a fault throws an error. */
  end(): void {
    this.#isEnded = true;
  }

  /** @internal */
  nextConnectionId(): number {
    this.#connectionCount += 1;
    return this.#connectionCount;
  }

  /** @internal */
  opened(connection: FaultyConnection): void {
    this.#open.add(connection);
  }

  /** @internal */
  closed(connection: FaultyConnection): void {
    this.#open.delete(connection);
  }

  /** @internal */
  isRefused(facts: ConnectionFacts): boolean {
    return this.#rulesFor(facts).some(({ kind }) => kind === 'refuse');
  }

  /** @internal */
  isBlackHole(facts: ConnectionFacts, direction: 'requests' | 'answers'): boolean {
    return this.#rulesFor(facts).some(
      (rule) => rule.kind === 'black-hole' && covers(rule.direction, direction),
    );
  }

  /** @internal Returns the delay in milliseconds for the next frame on a connection. */
  drawDelayMs(facts: ConnectionFacts, direction: 'requests' | 'answers'): number {
    if (this.#rules.length === 0) return 0;
    let totalMs = 0;
    for (const rule of this.#rulesFor(facts)) {
      if (rule.kind !== 'delay' || !covers(rule.direction, direction)) continue;
      totalMs += this.#random.between(rule.minMs, rule.maxMs);
    }
    return Math.min(totalMs, MAX_DELAY_MS);
  }

  /**
   * @internal If a `cutNextAnswer` fault matches the connection, decrements its remaining count and returns the number
   * of bytes after which to truncate the response. Otherwise returns null.
   */
  takeCut(facts: ConnectionFacts): number | null {
    if (this.#rules.length === 0) return null;
    for (const rule of this.#rulesFor(facts)) {
      if (rule.kind !== 'cut' || rule.timesLeft <= 0) continue;
      rule.timesLeft -= 1;
      return rule.afterBytes;
    }
    return null;
  }

  #rulesFor(facts: ConnectionFacts): readonly FaultRule[] {
    return this.#rules.filter(({ filter }) => matches(filter, facts)).map(({ rule }) => rule);
  }

  #arguments(call: string): NetworkArguments {
    return new NetworkArguments(`network.${call}`, this.#servers);
  }

  #assertRunning(): void {
    if (this.#isEnded) throw stoppedError();
  }

  #place(rule: FaultRule, filter: ConnectionFilter): NetworkFault {
    this.#assertRunning();
    const placed = { rule, filter: { ...filter } };
    this.#rules.push(placed);
    this.#changed();
    const heal = (): void => {
      this.#rules = this.#rules.filter((one) => one !== placed);
      this.#changed();
    };
    return { heal, [Symbol.dispose]: heal };
  }

  #changed(): void {
    for (const connection of [...this.#open]) connection.rulesChanged();
  }
}

function covers(rule: Direction, direction: 'requests' | 'answers'): boolean {
  return rule === 'both' || rule === direction;
}
