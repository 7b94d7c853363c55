import type { KafkaState } from './KafkaState';

const ASSIGNORS = ['uniform', 'range'] as const;

export type AssignorName = (typeof ASSIGNORS)[number];

/** The broker settings for groups that use the consumer protocol (KIP-848). */
export interface ConsumerSettings {
  readonly isEnabled: boolean;
  readonly sessionTimeoutMs: number;
  readonly heartbeatIntervalMs: number;
  readonly maxSize: number;
  /** The enabled server-side assignors. The first entry is the default assignor. */
  readonly assignors: readonly [AssignorName, ...AssignorName[]];
  /** True if a non-empty classic group is converted to the consumer protocol when a member joins with that protocol. */
  readonly canUpgrade: boolean;
  /** True if a group is converted back to a classic group when only classic members are left. */
  readonly canDowngrade: boolean;
}

type Property = (name: string) => string;

const PROTOCOLS = 'group.coordinator.rebalance.protocols';
const POLICY = 'group.consumer.migration.policy';
const POLICIES = ['bidirectional', 'upgrade', 'downgrade', 'disabled'];

/**
 * Reads the settings for KIP-848 groups from the broker properties.
 * @throws RangeError for values that would prevent a real broker from starting
 */
export function consumerSettings(cluster: Pick<KafkaState, 'property'>): ConsumerSettings {
  const property: Property = (name) => cluster.property(name);
  const protocols = listOf(property, PROTOCOLS, ['classic', 'consumer']);
  if (!protocols.includes('classic')) throw new RangeError(`${PROTOCOLS} must include classic`);
  const sessionTimeoutMs = withinBounds(property, 'session.timeout.ms');
  const heartbeatIntervalMs = withinBounds(property, 'heartbeat.interval.ms');
  if (heartbeatIntervalMs >= sessionTimeoutMs) {
    throw new RangeError(
      `group.consumer.heartbeat.interval.ms must be less than group.consumer.session.timeout.ms (${sessionTimeoutMs}), ` +
        `not ${heartbeatIntervalMs}`,
    );
  }
  const policy = property(POLICY).toLowerCase();
  if (!POLICIES.includes(policy)) {
    throw new RangeError(
      `${POLICY} must be one of ${POLICIES.join(', ')}, not ${JSON.stringify(property(POLICY))}`,
    );
  }
  return {
    isEnabled: protocols.includes('consumer'),
    sessionTimeoutMs,
    heartbeatIntervalMs,
    maxSize: Number(property('group.consumer.max.size')),
    assignors: listOf(property, 'group.consumer.assignors', ASSIGNORS),
    canUpgrade: policy === 'bidirectional' || policy === 'upgrade',
    canDowngrade: policy === 'bidirectional' || policy === 'downgrade',
  };
}

function withinBounds(property: Property, setting: string): number {
  const value = Number(property(`group.consumer.${setting}`));
  const min = Number(property(`group.consumer.min.${setting}`));
  const max = Number(property(`group.consumer.max.${setting}`));
  if (value >= min && value <= max) return value;
  throw new RangeError(
    `group.consumer.${setting} must be from group.consumer.min.${setting} (${min}) ` +
      `to group.consumer.max.${setting} (${max}), not ${value}`,
  );
}

function listOf<T extends string>(property: Property, name: string, known: readonly T[]): [T, ...T[]] {
  const knownAs = (text: string): T => {
    const found = known.find((one) => one === text.trim());
    if (found !== undefined) return found;
    throw new RangeError(
      `${name} must be a list of ${known.join(' and ')}, not ${JSON.stringify(property(name))}`,
    );
  };
  const [first = '', ...rest] = property(name).split(',');
  return [knownAs(first), ...rest.map(knownAs)];
}
