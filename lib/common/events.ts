import type { ConnectorError } from './errors';
import type { Logger } from './logger';
import { shownValue } from './shownValue';
import type { NextOffset, TopicPartition } from './types';
import { rightNames, wrongArguments } from './wrongArguments';

/**
 * The steps of a rebalance, in order. A step that has nothing to do is skipped. A coordinator group has no step `claim`,
 * and its `assign` includes the wait for the other members to join. A cooperative rebalance there begins with `assign`,
 * and may report a step twice.
 */
export type RebalanceStep =
  'stop-fetchers' | 'commit' | 'release' | 'assign' | 'claim' | 'read-offsets' | 'start-fetchers';

/** Why a rebalance runs. */
export type RebalanceTrigger =
  | 'created' // The application has created its streams.
  | 'members-changed' // The children of /consumers/[group]/ids changed, or the coordinator has started a rebalance.
  | 'topic-changed' // A topic's partitions changed, a topic was recreated, or a filter's list of topics changed.
  | 'session-lost' // The session was lost, so the member must join the group again.
  | 'streams-changed' // The application stopped or started reading a stream (coordinator groups only).
  | 'subscription-changed' // The application added or removed streams.
  | 'migration' // The phase of a migration changed.
  | 'interval'; // The periodic check of the assignment, or a retry of a rebalance listener that failed late.

/** How far a group has moved from ZooKeeper to the coordinator. See docs/reference/migrating.md. */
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

/**
 * How a rebalance has changed the partitions of this member. An eager rebalance releases all partitions first, so a
 * partition can be in both `removed` and `added`.
 */
export interface MovedPartitions {
  /** The partitions that this member has started to read in this rebalance. */
  readonly added: readonly TopicPartition[];
  /** The partitions that were released or lost since the previous rebalance. */
  readonly removed: readonly TopicPartition[];
  /** The partitions that have been read without interruption since the previous rebalance. */
  readonly kept: readonly TopicPartition[];
}

/**
 * The events of a connector and their payloads. No event is named `error`, so it is safe to leave any event unhandled.
 */
export interface ConnectorEvents {
  /**
   * A session has been opened or has reconnected. In a coordinator group, the `session:…` events refer to the group
   * membership.
   */
  'session:connected': {
    /** The id of the ZooKeeper session, or the member id in a coordinator group. */
    readonly sessionId: string;
    /** The granted session timeout in milliseconds. */
    readonly timeoutMs: number;
  };
  /** ZooKeeper or the group coordinator does not respond. The session may still be alive. */
  'session:suspended': {
    /** The id of the ZooKeeper session, or the member id in a coordinator group. */
    readonly sessionId: string;
  };
  /**
   * The session has ended or may have expired. The member rejoins by itself: after an outage of ZooKeeper, normally
   * within a second of its return.
   *
   * The event can come after another member has taken over. If an operator ends the session, the member needs up to one
   * session timeout to find out. A ZooKeeper leader that has lost its quorum can confirm the session for `syncLimit`
   * more ticks, which are 10 s with `zoo_sample.cfg`.
   */
  'session:lost': {
    /** The id of the ZooKeeper session, or the member id in a coordinator group. */
    readonly sessionId: string;
    /** The reason for the loss, or null if the reason is unknown. */
    readonly error: ConnectorError | null;
  };
  /** A rebalance attempt has started. */
  'rebalance:started': {
    /** The number of the attempt, counted from 1. */
    readonly attempt: number;
    /** The reason for the rebalance. */
    readonly trigger: RebalanceTrigger;
  };
  /** A step of a rebalance has finished. */
  'rebalance:step': {
    /** The step that has finished. */
    readonly step: RebalanceStep;
    /** How long the step took, in milliseconds. */
    readonly durationMs: number;
  };
  /** A rebalance has succeeded. */
  'rebalance:finished': MovedPartitions & {
    /** The reason for the rebalance. */
    readonly trigger: RebalanceTrigger;
    /** How long the successful attempt took, in milliseconds. Earlier, failed attempts are not included. */
    readonly durationMs: number;
    /** The partitions that the member owns now. */
    readonly owned: readonly TopicPartition[];
    /** False only if a check found nothing to do. It can be true although the member has the same partitions. */
    readonly changed: boolean;
  };
  /** A rebalance attempt has failed. Another attempt follows. */
  'rebalance:failed': {
    /** The number of the attempt, counted from 1. */
    readonly attempt: number;
    /** The error that ended the attempt. */
    readonly error: ConnectorError;
    /** The delay before the next attempt, in milliseconds. A change in the group may end the delay early. */
    readonly retryInMs: number;
  };
  /**
   * The member has released these partitions in an orderly way, during a rebalance or a shutdown. The event can name a
   * partition that no other event has announced, as after a shutdown during a rebalance.
   */
  'partitions:released': {
    /** The partitions that were released. */
    readonly partitions: readonly TopicPartition[];
  };
  /**
   * The member has dropped these partitions before it could commit them. Usually its session was lost. Otherwise
   * someone has deleted a partition's owner znode, the cluster was replaced, the topic was recreated while a member
   * uses `group.protocol=consumer`, or the rebalance of `removeMessageStreams` has failed `rebalance.max.retries` times.
   *
   * After a lost session, a member that is alone in a ZooKeeper group gets the partitions back, and continues where it was.
   */
  'partitions:lost': {
    /** The partitions that were dropped. */
    readonly partitions: readonly TopicPartition[];
  };
  /**
   * These offsets have been stored by an automatic or a manual commit. The event is not emitted when a member only
   * renews an offset, so that Kafka does not expire it.
   *
   * It can follow `partitions:lost`. With automatic commits and `offsets.storage=zookeeper`, a member of a ZooKeeper
   * group still commits its finished work if ZooKeeper turns out to have kept its session. That commit is limited to
   * 3 s, or 1 s in a shutdown, and the member warns if it fails.
   */
  'offsets:committed': {
    /**
     * The stored offsets. Each is the offset of the next message to read. It is -1 if the connector has erased the
     * offset of a recreated topic, which it does with `auto.offset.reset=none`.
     */
    readonly offsets: readonly NextOffset[];
  };
  /**
   * The connector has chosen where to read a partition, because no offset was stored or the offset is not in the log.
   * It normally follows `auto.offset.reset`, whose description lists the exceptions.
   */
  'offset:reset': TopicPartition & {
    /** The offset that was out of range, or null if no offset was stored. */
    readonly from: number | null;
    /** The offset at which reading continues. */
    readonly to: number;
    /** `none` if no offset was stored, or `out-of-range` if the offset is not in the log. */
    readonly why: 'none' | 'out-of-range';
  };
  /**
   * The partition's log was truncated, for example by an unclean leader election. Some messages that this group has
   * already read no longer exist. The position moves back from the offset `from` to the offset `to`, where the old and
   * the new log diverge. With `auto.offset.reset=none`, the partition stops with `partition:failed` instead.
   * From then on, `commitOffsets` ignores the offsets of the lost messages, and one that is already stored is moved
   * back.
   */
  'partition:truncated': TopicPartition & {
    /** The position before the truncation was detected. */
    readonly from: number;
    /** The offset at which reading continues. */
    readonly to: number;
  };
  /**
   * The topic was deleted and created again. It is read from its first message, unless `auto.offset.reset` is `none`.
   * Calls that are already running for the old topic's messages still finish, and members emit this event at different
   * times. Before Kafka 3.1, some of the new topic's messages can be repeated. With `group.protocol=consumer`, one member
   * may still deliver the old topic's messages while another already reads the new one.
   */
  'topic:recreated': {
    /** The name of the topic. */
    readonly topic: string;
  };
  /**
   * The configured addresses now lead to a different Kafka cluster. The member discards its positions, and joins its
   * group in the new cluster.
   */
  'cluster:replaced': {
    /** The id of the previous cluster. */
    readonly from: string;
    /** The id of the new cluster. */
    readonly to: string;
  };
  /**
   * A fetch has failed, either completely or for some partitions. The leaders of the affected partitions are looked up
   * again.
   */
  'fetch:failed': {
    /** The broker that the fetch was sent to, or null if there was no broker to send it to. */
    readonly broker: string | null;
    /** The reason for the failure. */
    readonly error: ConnectorError;
    /** The delay before the next attempt, in milliseconds. */
    readonly retryInMs: number;
  };
  /**
   * A partition has stopped because of an error, and stays stopped until `seek` or the next rebalance. The loop over
   * its stream rejects with the same error.
   *
   * If the client is not authorized to read a topic, this event is emitted only once for the whole topic, and reading
   * resumes automatically when the permission is granted.
   */
  'partition:failed': TopicPartition & {
    /** The error that stopped the partition. */
    readonly error: ConnectorError;
  };
  /**
   * The member has learned that its group's migration between ZooKeeper and the coordinator is in a new phase, or that
   * a migration step was cancelled. This event is emitted only with `group.membership=migrating`.
   */
  'migration:changed': {
    /** The migration phase of the group. */
    readonly phase: MigrationPhase;
    /** The reason why a migration step was cancelled, or null if no step was cancelled. */
    readonly calledOff: string | null;
  };
  /**
   * The connector has closed. A connector closes with an error in only one case: if another process uses the same
   * `group.instance.id`.
   */
  'connector:closed': {
    /** The error that closed the connector, or null after `shutdown()`. */
    readonly error: ConnectorError | null;
  };
}

/**
 * The internal measurements from which the metrics are computed. Unlike events, they are not visible to applications.
 */
interface Measurements {
  fetch: { readonly durationMs: number; readonly bytes: number; readonly throttleMs: number };
  commit: { readonly durationMs: number; readonly hasFailed: boolean };
}

type Meters = { [Name in keyof Measurements]?: (measurement: Measurements[Name]) => void };

type Listener = (payload: never) => void;

/** The names of all events. The `satisfies` clause makes the compiler report a missing name. */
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

/** The connector's event emitter. If a listener throws or rejects, the error is logged and has no other effect. */
export class Events {
  /** The listeners of each event, in the order in which they were added. */
  readonly #listeners = new Map<keyof ConnectorEvents, Set<Listener>>();
  readonly #meters: Meters = {};
  /** The logger for errors that listeners throw. */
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
    // Iterate over a copy, so that a listener that is added during this loop receives only later events.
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

/**
 * Throws CONFIG_INVALID if the listener is not a function, or if the event name is unknown. A listener for a misspelt
 * event would otherwise silently never be called.
 */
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
