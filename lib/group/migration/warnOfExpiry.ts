import type { Cluster } from '../../cluster/Cluster';
import { delay } from '../../common/delay';
import { ConnectorError } from '../../common/errors';
import { excerpt } from '../../common/excerpt';
import type { Context } from '../../config/Context';
import { hasGroupExpiry, KafkaGroup } from './KafkaGroup';

/** Enough for a coordinator that is being elected. */
const MAX_TRIES = 3;
const PAUSE_MS = 10_000;

/**
 * Warns if this connector stores offsets in Kafka without being a member at the coordinator, under an id that once had such
 * members. Its commits then do not keep the offsets from expiring. Never rejects: the connector works without the answer.
 */
export async function warnOfExpiry(context: Context, cluster: Cluster): Promise<void> {
  const { config, logger, signal } = context;
  const group = config['group.id'];
  const { versions } = cluster.metadata;
  // A migration has its own warning, with another remedy.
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
    'offsets.retention.minutes have passed since the last one left, whatever this connector commits until then. To prevent ' +
    'that, stop the group, and run "zkconsumer export-offsets", "delete-group" and "import-offsets", each with --offsets-storage kafka'
  );
}
