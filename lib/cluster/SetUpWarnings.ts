import type { Logger } from '../common/logger';

/** A setting that the user may have forgotten or changed, which would explain why a group's offsets are not found. */
type Suspect = 'chroot' | 'group.membership' | 'offsets.storage';

/** What a member may do if it starts without the group's offsets. It completes a sentence of a warning. */
export const REPEAT_OR_SKIP = 'repeat messages, or skip them with auto.offset.reset=latest';

/** Logs at most one warning about each setting, however many sessions and rebalances a member goes through. */
export class SetUpWarnings {
  readonly #logger: Logger;
  readonly #logged = new Set<Suspect>();

  constructor(logger: Logger) {
    this.#logger = logger;
  }

  /** Returns true if `warn` would log a warning about this setting. */
  isDue(suspect: Suspect): boolean {
    return !this.#logged.has(suspect);
  }

  warn(suspect: Suspect, text: string): void {
    if (!this.isDue(suspect)) return;
    this.#logged.add(suspect);
    this.#logger.warn(text);
  }
}
