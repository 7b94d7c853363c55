import type { Events } from '../common/events';
import type { Logger } from '../common/logger';
import type { ResolvedConfig } from './configTable';

/** What the parts of one connector share. A part with a shorter life passes on a copy with its own signal. */
export interface Context {
  readonly config: ResolvedConfig;
  readonly logger: Logger;
  readonly events: Events;
  /** Aborted when the owner of this context ends. */
  readonly signal: AbortSignal;
}
