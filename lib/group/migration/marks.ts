import type { MigrationPhase } from '../../common/events';
import { COORDINATOR_MARK, FINISHED_MARK } from '../../offsets/KafkaOffsetStore';
import { readOffer } from '../coordinator/classic/protocols';
import { isJsonObject, type JsonObject } from '../../zookeeper/znodeText';

/**
 * The markers by which migrating members can be recognised in Kafka: in offset metadata, and in their subscriptions.
 */

type MovedPhase = Extract<MigrationPhase, 'coordinator' | 'finished'>;

/**
 * The migration marks: the metadata strings that members commit with each offset while they consume through the
 * coordinator. Brokers offer no other place to store a flag for a group. All marks are erased before a group moves back
 * to ZooKeeper, so a single mark proves that the group is at the coordinator.
 */
export const MARKS: Readonly<Record<MovedPhase, string>> = {
  coordinator: COORDINATOR_MARK,
  finished: FINISHED_MARK,
};

/**
 * Dummy offset metadata, as long as the longest string in `MARKS`. It is committed to test that the brokers accept
 * metadata of that length. The test cannot use a real mark: other members would conclude that the group has already
 * moved to the coordinator, and would start consuming.
 */
export const TRIAL_MARK = 'migration:trial'.padEnd(COORDINATOR_MARK.length, '.');

/** Returns the phase that the migration marks in these offsets' metadata indicate, or null if there are no marks. */
export function markedPhase(offsets: readonly { readonly metadata?: string }[]): MovedPhase | null {
  const phases = ['finished', 'coordinator'] as const;
  return phases.find((phase) => offsets.some(({ metadata }) => metadata === MARKS[phase])) ?? null;
}

/**
 * Marks a member as migrating, by adding its consumer id to the JSON in its subscription user data (`report`). Members
 * that are not migrating ignore the added field.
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
