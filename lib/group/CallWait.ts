import { MAX_INT } from '../common/delay';
import type { ConnectorError } from '../common/errors';
import type { ResolvedConfig } from '../config/configTable';
import { isRoutine } from './attemptFailures';

/**
 * Limits how long the application's commit and seek calls wait for a rebalance whose attempts keep failing. The limit
 * depends on the cause:
 *
 * - A partition's previous owner has not released it yet. This is normal, so the calls wait as long as that owner may
 *   need to finish its messages and commit.
 * - The servers are down or refuse this member. The calls stop waiting at once.
 */
export class CallWait {
  readonly ended: Promise<void>;
  readonly #limitMs: number;
  #hasEnded = false;
  #resolve = (): void => undefined;
  /**
   * The timer that ends the wait of the application's commit and seek calls. It starts when a rebalance attempt first
   * fails, and is cancelled when an attempt succeeds.
   */
  #timer: NodeJS.Timeout | undefined;

  constructor(config: ResolvedConfig) {
    this.ended = new Promise((resolve) => (this.#resolve = resolve));
    this.#limitMs = config['rebalance.drain.timeout.ms'] + config['offsets.channel.socket.timeout.ms'];
  }

  get hasEnded(): boolean {
    return this.#hasEnded;
  }

  attemptFailed(error: ConnectorError): void {
    if (this.#hasEnded) return;
    if (isRoutine(error)) this.#timer ??= setTimeout(() => this.end(), Math.min(this.#limitMs, MAX_INT));
    else this.end();
  }

  attemptSucceeded(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
  }

  end(): void {
    this.#hasEnded = true;
    clearTimeout(this.#timer);
    this.#resolve();
  }
}
