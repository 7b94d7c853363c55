import { ConnectorError } from '../common/errors';
import { withinTime } from '../common/withinTime';
import type { ResolvedConfig } from '../config/configTable';
import type { Consumption } from './Consumption';

/**
 * Commits what has been processed. With offsets in Kafka this is bounded: commits of the application that wait for a coordinator
 * without a response come first. What is not committed in time is refused after the release.
 */
export function commitBeforeRelease(consumption: Consumption, config: ResolvedConfig): Promise<void> {
  const limitMs = config['offsets.channel.socket.timeout.ms'];
  const late = (): ConnectorError =>
    new ConnectorError(
      'COMMIT_FAILED',
      `not committed within offsets.channel.socket.timeout.ms (${limitMs})`,
    );
  const commit = (): Promise<void> =>
    consumption.commitProcessed(consumption.partitions, { retryOnFailure: true });
  return config['offsets.storage'] === 'zookeeper' ? commit() : withinTime({ limitMs, late }, commit);
}
