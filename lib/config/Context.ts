import type { Events } from '../common/events';
import type { Logger } from '../common/logger';
import type { ResolvedConfig } from './configTable';

/**
 * The objects that all components of a connector share. Some components can shut down before the connector does. Such a
 * component copies the context, puts its own abort signal into `signal`, and passes the copy to its subcomponents.
 */
export interface Context {
  readonly config: ResolvedConfig;
  readonly logger: Logger;
  readonly events: Events;
  /** Aborted when the connector or component that created this context shuts down. */
  readonly signal: AbortSignal;
}
