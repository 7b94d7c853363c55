import type { Draw } from '../../../support/Draw';
import type { WireFact } from '../check/History';

export type Journey = Pick<Extract<WireFact, { type: 'commit' }>, 'sentMs' | 'arrivedMs' | 'isAbandoned'>;

/** What a `FaultyConnection` needs to know about a wire protocol. Frames are passed without their length prefix. */
export interface Protocol {
  readonly server: 'zookeeper' | 'kafka';
  /** Whether a connection begins with a request and a response that have no id. */
  readonly hasHandshake: boolean;
  /**
   * Returns the request's correlation id or xid, which is also the first field of the response. Returns null if the
   * response may arrive out of order.
   */
  idOf(request: Buffer): number | null;
  /** The ZooKeeper session or member id that this response hands out, if any. The request is null for a handshake. */
  sessionIn(request: Buffer | null, response: Buffer): string | null;
  /** Whether this request sets a ZooKeeper watch on the group's `migration` znode. */
  watchesPhase(request: Buffer): boolean;
  /** Whether a server must write this request to its disk. */
  isWrite(request: Buffer): boolean;
  /** Whether a healthy server may hold back its response, to wait for messages or for other members. */
  mayWait(request: Buffer): boolean;
  /**
   * Builds a response that fails this request with a temporary error. Returns null if errors are never injected for
   * this type of request.
   */
  refusalOf(request: Buffer, draw: Draw): Buffer | null;
  /** Returns the facts to record for a request and its response. `response` is null if the server has hung up. */
  factsOf(request: Buffer, response: Buffer | null, journey: Journey): WireFact[];
}
