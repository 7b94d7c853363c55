import type { ConnectorError } from './errors';
import type { Logger } from './logger';
import { shownValue } from './shownValue';
import type { NextOffset, TopicPartition } from './types';
import { rightNames, wrongArguments } from './wrongArguments';

/** The steps of a rebalance, in order. */
export type RebalanceStep =
  'stop-fetchers' | 'commit' | 'release' | 'assign' | 'claim' | 'read-offsets' | 'start-fetchers';

/** Why a rebalance runs. */
export type RebalanceTrigger =
  | 'created' // streams were created
  | 'members-changed' // the children of /consumers/[group]/ids changed, or the coordinator has started a rebalance
  | 'topic-changed' // the data of /brokers/topics/[topic] changed, or with a topic filter the list of topics
  | 'session-lost' // the member must join the group again
  | 'streams-changed' // in a coordinator group: the application stopped or started reading a stream
  | 'subscription-changed' // the application added or removed streams
  | 'migration' // the phase of a migration has changed
  | 'interval'; // the periodic check whether this member still owns what it should

/** How far a group has moved from ZooKeeper to the coordinator. docs/reference/migrating.md explains each phase. */
export type MigrationPhase =
  | 'zookeeper'
  | 'preparing'
  | 'joining'
  | 'switching'
  | 'coordinator'
  | 'finished'
  | 'returning'
  | 'unlocking'
  | 'leaving'
  | 'restoring';

/** What a rebalance has done with the partitions of a member. An eager one removes all, and adds many of them again. */
export interface MovedPartitions {
  /** Started by this rebalance. */
  readonly added: readonly TopicPartition[];
  /** Released or lost since the last one. */
  readonly removed: readonly TopicPartition[];
  /** Read without a break since the last one. */
  readonly kept: readonly TopicPartition[];
}

/** The events of a connector and their payloads. None is named `error`, so events without a listener do no harm. */
export interface ConnectorEvents {
  /** In a coordinator group, the `session:…` events report the membership, and `sessionId` is the member id. */
  'session:connected': { readonly sessionId: string; readonly timeoutMs: number };
  /** ZooKeeper or the group coordinator does not respond. The session may still be alive. */
  'session:suspended': { readonly sessionId: string };
  'session:lost': { readonly sessionId: string; readonly error: ConnectorError | null };
  'rebalance:started': { readonly attempt: number; readonly trigger: RebalanceTrigger };
  'rebalance:step': { readonly step: RebalanceStep; readonly durationMs: number };
  /** `changed` is false if everything was already as it should be. */
  'rebalance:finished': MovedPartitions & {
    readonly trigger: RebalanceTrigger;
    readonly durationMs: number;
    readonly owned: readonly TopicPartition[];
    readonly changed: boolean;
  };
  'rebalance:failed': {
    readonly attempt: number;
    readonly error: ConnectorError;
    readonly retryInMs: number;
  };
  /** The partitions were released in order, during a rebalance or a shutdown. */
  'partitions:released': { readonly partitions: readonly TopicPartition[] };
  /** The partitions were dropped without a commit, for example because the session is lost or the topic replaced. */
  'partitions:lost': { readonly partitions: readonly TopicPartition[] };
  'offsets:committed': { readonly offsets: readonly NextOffset[] };
  /**
   * A position was set by `auto.offset.reset`, because no offset was stored or the stored offset is no longer in the
   * log.
   */
  'offset:reset': TopicPartition & {
    readonly from: number | null;
    readonly to: number;
    readonly why: 'none' | 'out-of-range';
  };
  /**
   * The log has lost the messages from `to` up to `from`, which this group has read, for example in an unclean leader
   * election. Reading continues at `to`, where the old and the new log diverge.
   */
  'partition:truncated': TopicPartition & { readonly from: number; readonly to: number };
  /** The topic was deleted and created again. It is read from its first message, unless `auto.offset.reset` is `none`. */
  'topic:recreated': { readonly topic: string };
  /** Another cluster has taken the place of this member's. It forgets its positions, and joins its group there. */
  'cluster:replaced': { readonly from: string; readonly to: string };
  /**
   * Fetching from a broker failed, as a whole or for some partitions. Their leaders are looked up again. `broker` is
   * null if no broker could be asked.
   */
  'fetch:failed': {
    readonly broker: string | null;
    readonly error: ConnectorError;
    readonly retryInMs: number;
  };
  /**
   * A partition has stopped until `seek` or the next rebalance. Its stream rejects with the same error.
   *
   * If the client is not authorized to read a topic, this event comes once for all its partitions, and reading
   * continues by itself once the permission is granted.
   */
  'partition:failed': TopicPartition & { readonly error: ConnectorError };
  /**
   * With `group.membership=migrating`: this member has learned the phase of its group, or that a switch in either
   * direction was called off, for this reason.
   */
  'migration:changed': { readonly phase: MigrationPhase; readonly calledOff: string | null };
  /** `error` is null after `shutdown()`. Only one error ends a connector: another process uses its `group.instance.id`. */
  'connector:closed': { readonly error: ConnectorError | null };
}

/** Measurements for the metrics. Applications cannot listen to them. */
interface Measurements {
  fetch: { readonly durationMs: number; readonly bytes: number; readonly throttleMs: number };
  commit: { readonly durationMs: number; readonly hasFailed: boolean };
}

type Meters = { [Name in keyof Measurements]?: (measurement: Measurements[Name]) => void };

type Listener = (payload: never) => void;

/** All event names. A missing one does not compile. */
export const EVENT_NAMES = Object.keys({
  'session:connected': true,
  'session:suspended': true,
  'session:lost': true,
  'rebalance:started': true,
  'rebalance:step': true,
  'rebalance:finished': true,
  'rebalance:failed': true,
  'partitions:released': true,
  'partitions:lost': true,
  'offsets:committed': true,
  'offset:reset': true,
  'partition:truncated': true,
  'topic:recreated': true,
  'cluster:replaced': true,
  'fetch:failed': true,
  'partition:failed': true,
  'migration:changed': true,
  'connector:closed': true,
} satisfies Record<keyof ConnectorEvents, true>) as (keyof ConnectorEvents)[];

/** Calls the listeners of events. If a listener throws or rejects, this is only logged. */
export class Events {
  /** The listeners of each event, in the order in which they were added. */
  readonly #listeners = new Map<keyof ConnectorEvents, Set<Listener>>();
  readonly #meters: Meters = {};
  /** Receives the errors of listeners. */
  readonly #logger: Logger;

  constructor(logger: Logger) {
    this.#logger = logger;
  }

  /**
   * Adds a listener, and returns a function that removes it.
   *
   * @throws ConnectorError CONFIG_INVALID for an unknown event, or a listener that is not a function
   */
  on<E extends keyof ConnectorEvents>(event: E, listener: (payload: ConnectorEvents[E]) => void): () => void {
    assertListening(event, listener);
    const listeners = this.#listeners.get(event) ?? new Set();
    this.#listeners.set(event, listeners.add(listener));
    return () => void listeners.delete(listener);
  }

  onMeasured<Name extends keyof Measurements>(name: Name, meter: Meters[Name]): void {
    this.#meters[name] = meter;
  }

  measured<Name extends keyof Measurements>(name: Name, measurement: Measurements[Name]): void {
    this.#meters[name]?.(measurement);
  }

  emit<E extends keyof ConnectorEvents>(event: E, payload: ConnectorEvents[E]): void {
    const failed = (error: unknown): void => this.#logger.error(`a listener of ${event} threw`, { error });
    // Iterate over a copy: a listener that is added meanwhile gets only later events.
    for (const listener of [...(this.#listeners.get(event) ?? [])]) {
      try {
        const result: unknown = (listener as (payload: ConnectorEvents[E]) => unknown)(payload);
        Promise.resolve(result).catch(failed);
      } catch (error) {
        failed(error);
      }
    }
  }
}

/** A listener for a misspelt event would never be called. */
function assertListening(event: unknown, listener: unknown): void {
  const problems: string[] = [];
  if (typeof event !== 'string' || !(EVENT_NAMES as readonly string[]).includes(event)) {
    const name = typeof event === 'string' ? event : '';
    problems.push(`Unknown event ${shownValue(event)}${rightNames(name, EVENT_NAMES)}`);
  }
  if (typeof listener !== 'function') {
    problems.push(`the listener of an event must be a function, not ${shownValue(listener)}`);
  }
  if (problems.length > 0) throw wrongArguments(problems);
}
