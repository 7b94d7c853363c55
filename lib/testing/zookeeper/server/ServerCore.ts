import type { Database } from '../database/Database';
import type { FailurePlan } from '../requests/FailurePlan';
import type { Session } from '../sessions/Session';
import type { Watches } from '../watches/Watches';
import type { ClientConversation } from './ClientConversation';
import type { ConnectRequest } from './frames';
import type { Traffic } from './Traffic';

/** The parts of a ZooKeeper server that its client connections use. */
export interface ServerCore {
  /** The server's number in the ensemble, starting at 1. */
  readonly number: number;
  readonly database: Database;
  readonly failures: FailurePlan;
  readonly watches: Watches;
  readonly traffic: Traffic;
  /** The handlers of the server's open client connections. */
  readonly conversations: Set<ClientConversation>;
  /** True if the ensemble has a quorum, so that the server can process requests. */
  readonly isServing: boolean;
  readonly isLeader: boolean;
  /**
   * Opens a new session or resumes the requested session. Returns null if that session has expired or the password is
   * wrong.
   */
  sessionFor(request: ConnectRequest): Session | null;
}
