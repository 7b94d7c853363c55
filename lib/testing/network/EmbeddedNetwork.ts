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
  /** Number of the connection in the cluster, from 1. */
  readonly id: number;
  readonly remotePort: number;
  /** Resets the connection. */
  drop(): void;
}

/** What the network needs from a connection. */
export interface FaultyConnection extends EmbeddedConnection {
  /** Called when a fault that may affect the connection was added or healed. */
  rulesChanged(): void;
}

interface PlacedRule {
  readonly rule: FaultRule;
  readonly filter: ConnectionFilter;
}

/**
 * Network faults between clients and an embedded cluster. A filter selects existing and future connections; without
 * one, a fault affects all of them. Faults add up: with two delays, a frame waits for both.
 */
export class EmbeddedNetwork {
  readonly #random: RandomNumbers;
  readonly #servers: ServerCounts;
  readonly #open = new Set<FaultyConnection>();
  #rules: PlacedRule[] = [];
  #connectionCount = 0;
  #isEnded = false;

  /**
   * @param seed - for random delays; the same seed gives the same delays
   * @param servers - number of servers, to check filters
   */
  constructor(seed: number, servers: ServerCounts = { broker: Infinity, zookeeper: Infinity }) {
    this.#random = new RandomNumbers(seed);
    this.#servers = servers;
  }

  /**
   * All open connections that match the filter.
   *
   * @throws TypeError for an invalid filter
   */
  connections(filter: ConnectionFilter = {}): readonly EmbeddedConnection[] {
    this.#arguments('connections').filter(filter).refuse();
    return [...this.#open].filter((connection) => matches(filter, connection));
  }

  /**
   * Resets open connections. Clients can reconnect immediately.
   *
   * @throws TypeError for an invalid filter, Error if the cluster has been stopped
   */
  drop(filter: ConnectionFilter = {}): void {
    this.#arguments('drop').filter(filter).refuse();
    this.#assertRunning();
    for (const connection of this.connections(filter)) connection.drop();
  }

  /**
   * Delays all frames from now on. They keep their order.
   *
   * @param range - at most 2,147,483,647 ms, the limit of timers
   * @throws TypeError for invalid arguments, Error if the cluster has been stopped
   */
  delay(range: DelayRange, filter: ConnectionFilter = {}, direction: Direction = 'both'): NetworkFault {
    this.#arguments('delay').range(range).filter(filter).direction(direction).refuse();
    const { minMs, maxMs } = typeof range === 'number' ? { minMs: range, maxMs: range } : range;
    return this.#place({ kind: 'delay', direction, minMs, maxMs }, filter);
  }

  /**
   * Holds back all frames without an error. They arrive when the fault is healed. New connections are accepted.
   *
   * @throws TypeError for invalid arguments, Error if the cluster has been stopped
   */
  blackHole(filter: ConnectionFilter = {}, direction: Direction = 'both'): NetworkFault {
    this.#arguments('blackHole').filter(filter).direction(direction).refuse();
    return this.#place({ kind: 'black-hole', direction }, filter);
  }

  /**
   * Resets new connections immediately. Open ones are not affected. The filter cannot select a client, because a new
   * connection has not sent its name yet.
   *
   * @throws TypeError for an invalid filter, Error if the cluster has been stopped
   */
  refuse(filter: Omit<ConnectionFilter, 'client'> = {}): NetworkFault {
    this.#arguments('refuse').filterOfServers(filter).refuse();
    return this.#place({ kind: 'refuse' }, filter);
  }

  /**
   * Cuts the next responses: sends only the first bytes, including the length field, and then resets the connection. A
   * shorter response is sent completely before the reset. If more than about 100 KB are sent before the cut, the reset
   * may discard some of them.
   *
   * @param times - number of responses, default 1
   * @throws TypeError for invalid arguments, Error if the cluster has been stopped
   */
  cutNextAnswer(afterBytes: number, filter: ConnectionFilter = {}, times = 1): CountedFault {
    this.#arguments('cutNextAnswer').cut(afterBytes, times).filter(filter).refuse();
    const rule = { kind: 'cut' as const, afterBytes, timesLeft: times };
    return {
      ...this.#place(rule, filter),
      get timesLeft() {
        return rule.timesLeft;
      },
    };
  }

  /**
   * Ends all faults.
   *
   * @throws Error if the cluster has been stopped
   */
  heal(): void {
    this.#assertRunning();
    this.#rules = [];
    this.#changed();
  }

  /** @internal The cluster is being stopped: no more faults can be added. */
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

  /** @internal The delay of the next frame. */
  drawDelayMs(facts: ConnectionFacts, direction: 'requests' | 'answers'): number {
    if (this.#rules.length === 0) return 0;
    let totalMs = 0;
    for (const rule of this.#rulesFor(facts)) {
      if (rule.kind !== 'delay' || !covers(rule.direction, direction)) continue;
      totalMs += this.#random.between(rule.minMs, rule.maxMs);
    }
    return Math.min(totalMs, MAX_DELAY_MS);
  }

  /** @internal The number of bytes after which this response is cut, or null. Counts as one cut. */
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
