import type { Draw } from '../../../support/Draw';
import type { WireFact } from '../check/History';

export type Journey = Pick<Extract<WireFact, { type: 'commit' }>, 'sentMs' | 'arrivedMs' | 'isAbandoned'>;

/** What a faulty connection must understand of its frames, which come without their lengths. */
export interface Protocol {
  readonly server: 'zookeeper' | 'kafka';
  /** Whether a connection begins with a request and a response that have no id. */
  readonly hasHandshake: boolean;
  /** The number at the start of the response to this request; null if that may come out of turn. */
  idOf(request: Buffer): number | null;
  /** The ZooKeeper session or member id that this response hands out, if any. The request is null for a handshake. */
  sessionIn(request: Buffer | null, response: Buffer): string | null;
  /** Whether this request sets a watch on the state of a migration. */
  watchesPhase(request: Buffer): boolean;
  /** Whether a server must write this request to its disk. */
  isWrite(request: Buffer): boolean;
  /** Whether a healthy server may hold back its response, to wait for messages or for other members. */
  mayWait(request: Buffer): boolean;
  /** A response with a temporary error; null if there is none for this request. */
  refusalOf(request: Buffer, draw: Draw): Buffer | null;
  /** @param response - null if the server has hung up */
  factsOf(request: Buffer, response: Buffer | null, journey: Journey): WireFact[];
}
