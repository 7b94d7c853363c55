import type { Cluster } from '../cluster/Cluster';
import type { TopicIdentity } from '../cluster/TopicIdentity';
import { Deadline } from '../common/Deadline';
import { MAX_INT } from '../common/delay';
import { brokerAddress, type BrokerEndpoint } from '../kafka/connection/brokerVersions';
import {
  FETCH_SESSION_ID_NOT_FOUND,
  FETCH_SESSION_TOPIC_ID_ERROR,
  INVALID_FETCH_SESSION_EPOCH,
  NONE,
} from '../kafka/protocol/errorCodes';
import {
  fetchRequest,
  type FetchArguments,
  type FetchPosition,
  type FetchResponse,
} from '../kafka/protocol/fetch';
import type { AssignedPartition, RequestedPartition } from './FetcherPartitions';

const NO_SESSION = 0;
/** A fetch with this epoch has all partitions. It closes the session that it names, and asks for a new one. */
const FULL = 0;
/** A fetch with this epoch only closes its session. */
const FINAL = -1;
/** A shutdown waits this long for brokers to close sessions. */
const CLOSE_LIMIT_MS = 1_000;
const FIRST_WITH_SESSIONS = 7;
const FIRST_WITH_TOPIC_IDS = 13;
const SESSION_ERRORS = [
  FETCH_SESSION_ID_NOT_FOUND,
  INVALID_FETCH_SESSION_EPOCH,
  FETCH_SESSION_TOPIC_ID_ERROR,
];

/** By cluster, because they outlive the fetchers of a claim, and then by the address of the broker. */
const ABANDONED = new WeakMap<Cluster, Map<string, LeftSessions>>();

interface LeftSessions {
  readonly broker: BrokerEndpoint;
  readonly ids: number[];
}

/** The ids of the sessions that fetchers have left at a broker. */
export function abandonedSessionsAt(cluster: Cluster, broker: BrokerEndpoint): number[] {
  const byBroker = ABANDONED.get(cluster) ?? new Map<string, LeftSessions>();
  const left = byBroker.get(brokerAddress(broker)) ?? { broker, ids: [] };
  ABANDONED.set(cluster, byBroker.set(brokerAddress(broker), left));
  return left.ids;
}

/** Frees their slots for other clients. A broker reuses the slot of an idle session only after two minutes. Never rejects. */
export async function closeAbandonedSessions(cluster: Cluster): Promise<void> {
  const left = [...(ABANDONED.get(cluster)?.values() ?? [])];
  const nothing = { maxWaitMs: 0, minBytes: 0, maxBytes: 0, partitions: [] };
  const close = (broker: BrokerEndpoint, id: number, signal: AbortSignal): Promise<unknown> => {
    const session = { id, epoch: FINAL, forgotten: [] };
    const request = fetchRequest({ ...nothing, isolationLevel: 'read_uncommitted', session });
    return cluster.pool.request(broker, request, { signal });
  };
  const deadline = new Deadline(CLOSE_LIMIT_MS);
  await Promise.allSettled(
    left.flatMap(({ broker, ids }) =>
      ids.splice(0).map((id) => deadline.run((signal) => close(broker, id, signal))),
    ),
  );
}

/** How a fetch names its partitions. */
export type FetchContent = Pick<FetchArguments, 'partitions' | 'session' | 'topicNames' | 'maxVersion'>;

/**
 * What a broker remembers of one fetcher's partitions (KIP-227). After a full fetch, a request has only the partitions
 * that have changed, and a response only those with messages, an error or new watermarks. A broker without a free slot
 * refuses the session, so each fetch is a full one and asks again.
 */
export class FetchSession {
  /** The ids of the sessions that earlier fetchers have left at this broker. */
  readonly #abandoned: number[];
  #id = NO_SESSION;
  #epoch = FULL;
  #version = -1;
  /** By key. */
  readonly #sent = new Map<string, RequestedPartition>();
  /** Those of them that the next request takes out of the session. */
  readonly #leaving = new Set<RequestedPartition>();
  readonly #topicNames = new Map<string, string>();
  /** Null after a partition has come or gone. */
  #topics: ReadonlyMap<string, TopicIdentity> | null = null;

  constructor(abandoned: number[]) {
    this.#abandoned = abandoned;
  }

  /** Whether the broker keeps the partitions. */
  get isOpen(): boolean {
    return this.#epoch !== FULL;
  }

  /** The number of partitions that the broker keeps. */
  get size(): number {
    return this.isOpen ? this.#sent.size : 0;
  }

  /** Those of the last fetch, by name. */
  get topics(): ReadonlyMap<string, TopicIdentity> {
    return (this.#topics ??= new Map(
      Array.from(this.#sent.values(), ({ assigned }) => [assigned.partition.topic, assigned.leader.topic]),
    ));
  }

  /** The broker would not repeat the watermarks of a partition that has been assigned again, and its id may be another. */
  restartIfOutdated(active: readonly AssignedPartition[], version: number): void {
    const isReassigned = (one: AssignedPartition): boolean =>
      (this.#sent.get(one.key)?.assigned ?? one) !== one;
    if (version !== this.#version || active.some(isReassigned)) this.#epoch = FULL;
    this.#version = version;
  }

  /** The next request takes the partition with this key out of the session. */
  forget(key: string): void {
    const sent = this.#sent.get(key);
    if (sent !== undefined) this.#leaving.add(sent);
  }

  /**
   * What to send, so that the broker fetches the requested partitions, and no other active one. Unless the session is open,
   * all partitions must be active.
   */
  contentFor(active: readonly AssignedPartition[], requested: readonly RequestedPartition[]): FetchContent {
    if (this.#version < FIRST_WITH_SESSIONS) return withoutSession(requested, this.#version);
    const sent = this.#sent;
    if (this.#epoch === FULL) {
      if (this.#id === NO_SESSION) this.#id = this.#abandoned.pop() ?? NO_SESSION;
      this.#topicNames.clear();
      this.#leaving.clear();
      sent.clear();
    }
    const sizeBefore = sent.size;
    const changed = requested.filter((one) => sent.get(one.assigned.key) !== one);
    for (const one of changed) sent.set(one.assigned.key, one);
    for (const one of active) if (one.requested === null) this.forget(one.key);
    const forgotten = [...this.#leaving];
    if (sent.size > sizeBefore || forgotten.length > 0) this.#topics = null;
    for (const one of forgotten) {
      sent.delete(one.assigned.key);
      this.#leaving.delete(one);
    }
    const session = { id: this.#id, epoch: this.#epoch, forgotten: forgotten.map(positionOf) };
    const { partitions, maxVersion, topicNames } = withoutSession(changed, this.#version, this.#topicNames);
    return { partitions, maxVersion, topicNames, session };
  }

  /** Follows the response to the last request. Returns true if it has an error that a full fetch will repair. */
  advance({ errorCode, sessionId, isCut }: FetchResponse): boolean {
    const wasOpen = this.isOpen;
    if (errorCode === NONE) this.#id = sessionId;
    // The broker takes the watermarks in the rest of a response that was cut for known.
    const continues = errorCode === NONE && sessionId !== NO_SESSION && !isCut;
    this.#epoch = continues ? (this.#epoch % MAX_INT) + 1 : FULL;
    return wasOpen && SESSION_ERRORS.includes(errorCode);
  }

  /**
   * Leaves the session for the next fetcher of this broker, or the shutdown, to close. A fetcher that is stopped
   * cannot close it: its connection is waiting for a response.
   */
  abandon(): void {
    if (this.#id !== NO_SESSION) this.#abandoned.push(this.#id);
  }
}

/** A fetch of these partitions that neither uses nor disturbs a session. Adds their topics to `topicNames`. */
export function withoutSession(
  requested: readonly RequestedPartition[],
  version: number,
  topicNames = new Map<string, string>(),
): FetchContent {
  const partitions = requested.map(positionOf);
  if (version < FIRST_WITH_TOPIC_IDS) return { partitions, maxVersion: version };
  for (const { topic, topicId } of partitions) if (topicId !== null) topicNames.set(topicId, topic);
  return { partitions, maxVersion: version, topicNames };
}

function positionOf({ assigned, offset, maxBytes }: RequestedPartition): Required<FetchPosition> {
  const { topic, partition } = assigned.partition;
  const { leader } = assigned;
  return { topic, partition, offset, maxBytes, currentLeaderEpoch: leader.epoch, topicId: leader.topic.id };
}
