import type { MonotonicMs } from '../common/delay';
import { ConnectorError } from '../common/errors';
import type { Logger } from '../common/logger';

/** A hint explains errors once its problem has lasted this long. A broker that is only starting needs less time. */
const EXPLAIN_AFTER_MS = 5_000;
/** After this time it also gets a warning of its own, because a request to a silent address fails much later. */
const WARN_AFTER_MS = 8_000;
/** A problem that has not been seen for this long is over, or no longer holds anything up. */
const FORGET_AFTER_MS = 10_000;

/** A problem that a wrong setting of the brokers would explain. */
export interface Hint {
  /** What the client sees. It also identifies the hint. */
  readonly problem: string;
  readonly advice: string;
  /** Returns true if this problem can have caused an error that names a broker. */
  readonly causes: (error: ConnectorError) => boolean;
}

interface Sighting {
  readonly hint: Hint;
  readonly firstMs: MonotonicMs;
  readonly lastMs: MonotonicMs;
}

/**
 * Tracks the problems that point to a wrong setting of the brokers. Errors alone cannot carry these hints: whoever
 * waits for a broker usually reports only its own timeout.
 */
export class BrokerHints {
  readonly #logger: Logger;
  readonly #sightings = new Map<string, Sighting>();
  readonly #logged = new Set<string>();
  readonly #ruledOut: Set<string>;

  /** @param ruledOut - what `ruleOut` has recorded, if the client has talked to this cluster before */
  constructor(logger: Logger, ruledOut = new Set<string>()) {
    this.#logger = logger;
    this.#ruledOut = ruledOut;
  }

  /** Call this again and again while the problem lasts. */
  see(hint: Hint): void {
    if (this.isRuledOut(hint)) return;
    this.#forgetOld();
    const lastMs = performance.now();
    const firstMs = this.#sightings.get(hint.problem)?.firstMs ?? lastMs;
    this.#sightings.set(hint.problem, { hint, firstMs, lastMs });
    if (lastMs - firstMs < WARN_AFTER_MS || this.#logged.has(hint.problem)) return;
    this.#logged.add(hint.problem);
    this.#logger.warn(`${hint.problem}; ${hint.advice}`);
  }

  /** Records that the setting is not to blame, so that a later outage gets no hint. */
  ruleOut({ problem }: Hint): void {
    this.#ruledOut.add(problem);
    this.#sightings.delete(problem);
  }

  isRuledOut({ problem }: Hint): boolean {
    return this.#ruledOut.has(problem);
  }

  /** Returns the lasting problem that explains an error or, with null, a wait that has not failed yet. */
  explaining(error: ConnectorError | null): Hint | undefined {
    if (error !== null && error.code !== 'BROKER_UNREACHABLE') return undefined;
    this.#forgetOld();
    return [...this.#sightings.values()].find(
      ({ hint, firstMs, lastMs }) =>
        lastMs - firstMs >= EXPLAIN_AFTER_MS && (error?.context.broker === undefined || hint.causes(error)),
    )?.hint;
  }

  /** Adds advice to an error with which a call gives up, if a problem has caused it or has lasted. */
  addTo(error: unknown): unknown {
    if (!ConnectorError.is(error) || error.code !== 'BROKER_UNREACHABLE') return error;
    const hint =
      this.explaining(error) ?? [...this.#sightings.values()].find((one) => one.hint.causes(error))?.hint;
    return hint === undefined ? error : withAdvice(error, hint);
  }

  #forgetOld(): void {
    for (const [problem, { lastMs }] of this.#sightings)
      if (performance.now() - lastMs > FORGET_AFTER_MS) this.#sightings.delete(problem);
  }
}

export function withAdvice(error: ConnectorError, { advice }: Pick<Hint, 'advice'>): ConnectorError {
  const { code, message, context, cause } = error;
  return message.includes(advice)
    ? error
    : new ConnectorError(code, `${message}; ${advice}`, { ...context, cause });
}
