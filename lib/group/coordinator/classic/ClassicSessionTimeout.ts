import type { Context } from '../../../config/Context';
import { INVALID_SESSION_TIMEOUT, NONE } from '../../../kafka/protocol/errorCodes';

/** The default of `group.max.session.timeout.ms` in Kafka 0.9. */
export const OLD_MAX_SESSION_MS = 30_000;
/** The timeout to try if the brokers refuse the default. Their response does not say what they allow. */
const FALLBACK_MS = 10_000;

/**
 * Chooses the session timeout that a classic member requests in JoinGroup. Brokers refuse a timeout above their
 * maximum, so the default of `session.timeout.ms` gives way to a shorter one. A value that the user has set never does.
 */
export class ClassicSessionTimeout {
  readonly #context: Pick<Context, 'config' | 'logger'>;
  readonly #isCoordinatorOld: () => boolean;
  #usesFallback = false;
  /** The timeout in the latest JoinGroup that the coordinator has accepted. */
  #acceptedMs = Infinity;

  /** @param isCoordinatorOld - returns true if the coordinator is older than Kafka 0.10.1 */
  constructor(context: Pick<Context, 'config' | 'logger'>, isCoordinatorOld: () => boolean) {
    this.#context = context;
    this.#isCoordinatorOld = isCoordinatorOld;
  }

  /** The timeout to send in JoinGroup. */
  get requestedMs(): number {
    if (this.#usesFallback) return FALLBACK_MS;
    if (this.#isCoordinatorOld() && this.#mayShortenTo(OLD_MAX_SESSION_MS)) return OLD_MAX_SESSION_MS;
    return this.#context.config['session.timeout.ms'];
  }

  /** The timeout that the member can rely on. A longer one counts only once the coordinator has accepted it. */
  get ms(): number {
    return Math.min(this.#acceptedMs, this.requestedMs);
  }

  /** Handles a JoinGroup response. Returns true if the join should be repeated with a shorter timeout. */
  joinAnswered(errorCode: number): boolean {
    const { requestedMs } = this;
    if (errorCode === NONE) this.#acceptedMs = requestedMs;
    if (errorCode !== INVALID_SESSION_TIMEOUT) return false;
    // If the fallback is refused too, the next attempt starts with the default, because the brokers' limits can change.
    this.#usesFallback = !this.#usesFallback && this.#mayShortenTo(FALLBACK_MS);
    if (this.#usesFallback)
      this.#context.logger.info(
        `the brokers refuse a session timeout of ${requestedMs} ms, so this member requests ${FALLBACK_MS} ms`,
      );
    return this.#usesFallback;
  }

  #mayShortenTo(ms: number): boolean {
    const { config } = this.#context;
    return !config.given.has('session.timeout.ms') && config['heartbeat.interval.ms'] < ms;
  }
}
