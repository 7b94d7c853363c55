import type { Cluster } from '../../cluster/Cluster';
import { delay } from '../../common/delay';
import { ConnectorError } from '../../common/errors';
import { excerpt } from '../../common/excerpt';
import type { Context } from '../../config/Context';
import { hasGroupExpiry, KafkaGroup } from './KafkaGroup';

/** How many times the check is tried. This is enough to outlast the election of a coordinator. */
const MAX_TRIES = 3;
const PAUSE_MS = 10_000;

/**
 * Warns if Kafka will expire this connector's offsets even though it keeps committing them. That happens if the
 * connector commits to Kafka without joining at the coordinator, and its group once had members there. Never rejects,
 * because the check is optional.
 */
export async function warnOfExpiry(context: Context, cluster: Cluster): Promise<void> {
  const { config, logger, signal } = context;
  const group = config['group.id'];
  const { versions } = cluster.metadata;
  // Check only connectors that never join at the coordinator. Migrating members get a separate warning with different
  // advice.
  const isOutside = config['group.membership'] === 'zookeeper' || config['group.membership'] === 'none';
  if (!isOutside || group === '' || config['offsets.storage'] !== 'kafka') return;
  if (versions && !hasGroupExpiry(versions)) return;
  for (let tries = 0; tries < MAX_TRIES && !signal.aborted; tries += 1) {
    const kafka = new KafkaGroup(cluster, group, signal);
    try {
      if (await kafka.isExpiring()) logger.warn(warningFor(group));
      return;
    } catch (error) {
      logger.debug("it is unknown whether Kafka will delete the group's offsets", { error });
      if (!ConnectorError.is(error) || error.code !== 'BROKER_UNREACHABLE') return;
    } finally {
      kafka.close();
    }
    await delay(PAUSE_MS, signal);
  }
}

function warningFor(group: string): string {
  return (
    `group ${excerpt(group)} once had members at the coordinator, so Kafka will delete its offsets when ` +
    'offsets.retention.minutes have passed since the last one left, even if this connector keeps committing. To prevent ' +
    'that, stop the group, and run "zkconsumer export-offsets", "delete-group --execute" and "import-offsets --execute", ' +
    'each with --offsets-storage kafka'
  );
}
