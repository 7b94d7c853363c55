import type { MigrationPhase } from '../../common/events';
import { COORDINATOR_MARK, FINISHED_MARK } from '../../offsets/KafkaOffsetStore';
import { readOffer } from '../coordinator/classic/protocols';
import { isJsonObject, type JsonObject } from '../../zookeeper/znodeText';

/* How migrating members can be recognised at the brokers. */

type MovedPhase = Extract<MigrationPhase, 'coordinator' | 'finished'>;

/**
 * The metadata of each offset that a member commits while it reads through the coordinator. Brokers keep no other mark for a
 * group. The group goes back only after all marks are erased, so one is enough to show that it has moved.
 */
export const MARKS: Readonly<Record<MovedPhase, string>> = {
  coordinator: COORDINATOR_MARK,
  finished: FINISHED_MARK,
};

/** As long as the longest mark. A real one would let members read before the group has moved. */
export const TRIAL_MARK = 'migration:trial'.padEnd(COORDINATOR_MARK.length, '.');

/** What the marks of these offsets show; null if there are none. */
export function markedPhase(offsets: readonly { readonly metadata?: string }[]): MovedPhase | null {
  const phases = ['finished', 'coordinator'] as const;
  return phases.find((phase) => offsets.some(({ metadata }) => metadata === MARKS[phase])) ?? null;
}

/** Adds the member's name to the report in its subscription. Other members ignore it. */
export function withConsumerId(report: Buffer, consumerId: string): Buffer {
  return Buffer.from(JSON.stringify({ ...fieldsOf(report), migrating: consumerId }));
}

/** Null if this is not the subscription of a migrating member. */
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
