import type { MigrationPhase } from '../../common/events';
import { COORDINATOR_METADATA, FINISHED_METADATA } from '../../offsets/KafkaOffsetStore';
import { readOffer } from '../coordinator/classic/protocols';
import { isJsonObject, type JsonObject } from '../../zookeeper/znodeText';

/**
 * What migrating members store in Kafka: the phase in the metadata of their offsets, and an id in their subscriptions.
 */

type MovedPhase = Extract<MigrationPhase, 'coordinator' | 'finished'>;

/**
 * The phase metadata, which the manual calls the migration mark: the strings that members commit with each offset while
 * they consume through the coordinator. Brokers offer no other place to store a flag for a group. It is erased from all
 * offsets before a group moves back to ZooKeeper, so a single offset with it proves that the group is at the
 * coordinator.
 */
export const PHASE_METADATA: Readonly<Record<MovedPhase, string>> = {
  coordinator: COORDINATOR_METADATA,
  finished: FINISHED_METADATA,
};

/**
 * Dummy offset metadata, as long as the longest string in `PHASE_METADATA`. It is committed to test that the brokers
 * accept metadata of that length. The test cannot use real phase metadata: other members would conclude that the group
 * has already moved to the coordinator, and would start consuming.
 */
export const TRIAL_METADATA = 'migration:trial'.padEnd(COORDINATOR_METADATA.length, '.');

/** Returns the phase that the metadata of these offsets names, or null if none has phase metadata. */
export function phaseInMetadata(offsets: readonly { readonly metadata?: string }[]): MovedPhase | null {
  const phases = ['finished', 'coordinator'] as const;
  return phases.find((phase) => offsets.some(({ metadata }) => metadata === PHASE_METADATA[phase])) ?? null;
}

/**
 * Identifies a member as migrating, by adding its consumer id to the JSON in its subscription user data (`report`).
 * Members that are not migrating ignore the added field.
 */
export function withConsumerId(report: Buffer, consumerId: string): Buffer {
  return Buffer.from(JSON.stringify({ ...fieldsOf(report), migrating: consumerId }));
}

/** Returns the consumer id in a migrating member's subscription, or null for any other subscription. */
export function consumerIdIn(strategy: string, subscription: Buffer): string | null {
  try {
    const { migrating } = fieldsOf(readOffer(strategy, subscription).report);
    return typeof migrating === 'string' ? migrating : null;
  } catch {
    return null;
  }
}

function fieldsOf(report: Buffer): JsonObject {
  const fields: unknown = report.length === 0 ? {} : JSON.parse(report.toString());
  return isJsonObject(fields) ? fields : {};
}
