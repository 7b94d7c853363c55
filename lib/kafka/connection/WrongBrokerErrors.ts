import type { MonotonicMs } from '../../common/delay';
import type { Doubt, HostAddresses, Server } from '../../common/HostAddresses';
import {
  INCONSISTENT_TOPIC_ID,
  NOT_COORDINATOR,
  NOT_LEADER_OR_FOLLOWER,
  REPLICA_NOT_AVAILABLE,
  UNKNOWN_LEADER_EPOCH,
  UNKNOWN_TOPIC_ID,
  UNKNOWN_TOPIC_OR_PARTITION,
} from '../protocol/errorCodes';
import { FETCH } from '../protocol/fetch';
import { LIST_OFFSETS } from '../protocol/listOffsets';
import { OFFSET_FOR_LEADER_EPOCH } from '../protocol/offsetForLeaderEpoch';
import type { Api } from '../protocol/wire';

/**
 * How long a broker may answer that it is not the leader or coordinator. The news of an election usually reaches all
 * brokers much sooner.
 */
const PATIENCE_MS = 1_000;
/**
 * If reconnecting to a leader does not help, the patience doubles up to this limit. It does not grow for a coordinator,
 * because the member's session is running out.
 */
const MAX_PATIENCE_MS = 4_000;

const FOR_LEADERS = new Set([FETCH.key, LIST_OFFSETS.key, OFFSET_FOR_LEADER_EPOCH.key]);
/**
 * What a broker says about a partition that it does not lead. That depends on its release, and on whether it belongs to
 * the same cluster. FENCED_LEADER_EPOCH is missing, because it shows that the client's metadata is stale.
 */
const NOT_LEADER = new Set([
  NOT_LEADER_OR_FOLLOWER,
  REPLICA_NOT_AVAILABLE,
  UNKNOWN_TOPIC_OR_PARTITION,
  UNKNOWN_TOPIC_ID,
  INCONSISTENT_TOPIC_ID,
  UNKNOWN_LEADER_EPOCH,
]);

/** A response, or its entry for one partition or group. */
interface Answer {
  readonly errorCode: number;
  readonly group?: string;
  readonly topic?: string;
  readonly partition?: number;
  readonly partitions?: unknown;
}

/**
 * Tracks repeated NOT_LEADER and NOT_COORDINATOR errors, to notice that a connection may lead to the wrong broker, as
 * happens when brokers exchange their IP addresses.
 *
 * A broker does not tell a client its id, so these errors are the only sign. One of them means little, because every
 * election causes some. But callers look the role up again after each, so if errors for the same partition or group go
 * on, fresh metadata contradicts the broker.
 */
export class WrongBrokerErrors {
  readonly #server: Server;
  readonly #addresses: HostAddresses;
  readonly #doubtAtStart: Doubt | undefined;
  /**
   * When the errors began, by API and partition or group. The API matters because a follower serves fetches, but not
   * offset look-ups.
   */
  readonly #sinceMs = new Map<string, MonotonicMs>();
  #arePersistent = false;

  constructor(server: Server, addresses: HostAddresses) {
    this.#server = server;
    this.#addresses = addresses;
    this.#doubtAtStart = addresses.lastDoubt(server);
  }

  /** True once the connection should be replaced. */
  get arePersistent(): boolean {
    return this.#arePersistent;
  }

  /** Takes note of a decoded response of any API. */
  note(api: Api, response: unknown): void {
    if (Array.isArray(response)) for (const entry of response) this.note(api, entry);
    if (!isAnswer(response)) return;
    this.note(api, response.partitions);
    const { errorCode, group, topic, partition } = response;
    const isForLeader = FOR_LEADERS.has(api.key);
    const isWrongBroker = isForLeader ? NOT_LEADER.has(errorCode) : errorCode === NOT_COORDINATOR;
    if (!isWrongBroker && this.#sinceMs.size === 0) return;
    const role = `${api.key}/${group ?? topic}/${partition}`;
    if (isWrongBroker) this.#noteError(role, isForLeader);
    else this.#sinceMs.delete(role);
  }

  #noteError(role: string, isForLeader: boolean): void {
    const nowMs = performance.now();
    const sinceMs = this.#sinceMs.get(role) ?? nowMs;
    this.#sinceMs.set(role, sinceMs);
    const doubt = this.#addresses.lastDoubt(this.#server);
    // If another connection to this broker has been given up during this one's life, there is no need to wait again.
    if (doubt === this.#doubtAtStart) {
      const doublings = isForLeader && doubt !== undefined && nowMs < doubt.untilMs ? doubt.count : 0;
      if (nowMs - sinceMs < Math.min(PATIENCE_MS * 2 ** doublings, MAX_PATIENCE_MS)) return;
      this.#addresses.doubt(this.#server);
    }
    this.#arePersistent = true;
  }
}

function isAnswer(value: unknown): value is Answer {
  return typeof value === 'object' && value !== null && 'errorCode' in value;
}
