import type { ConnectorConfig } from '../../../lib';

/**
 * Returns a session timeout of 10 s if these settings make a member of the classic protocol, so that a spec does not
 * wait 45 s for a member to expire. To test the default, set `session.timeout.ms` to undefined.
 */
export function shortSession(properties: Partial<ConnectorConfig> = {}): Partial<ConnectorConfig> {
  const membership = properties['group.membership'];
  const hasCoordinator = membership === 'coordinator' || membership === 'migrating';
  return hasCoordinator && properties['group.protocol'] !== 'consumer'
    ? { 'session.timeout.ms': 10_000 }
    : {};
}
