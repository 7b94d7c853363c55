import type { Events } from '../common/events';
import type { Logger } from '../common/logger';
import type { ResolvedConfig } from './configTable';

/**
 * The objects that all components of a connector share. A component that can shut down before the connector does gives
 * its subcomponents a copy of the context, with its own abort signal in `signal`.
 */
export interface Context {
  readonly config: ResolvedConfig;
  readonly logger: Logger;
  readonly events: Events;
  /** Aborted when the connector or component that created this context shuts down. */
  readonly signal: AbortSignal;
}
