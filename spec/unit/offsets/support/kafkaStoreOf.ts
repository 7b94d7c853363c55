import { BrokerHints } from '../../../../lib/cluster/BrokerHints';
import { BrokerPool } from '../../../../lib/cluster/BrokerPool';
import type { Cluster } from '../../../../lib/cluster/Cluster';
import type { Connect } from '../../../../lib/cluster/connectWith';
import { CoordinatorWatch } from '../../../../lib/cluster/CoordinatorWatch';
import { KnownBrokers } from '../../../../lib/cluster/KnownBrokers';
import type { ExistingTopic } from '../../../../lib/cluster/ZookeeperRegistry';
import type { NextOffset } from '../../../../lib/common/types';
import type { ConnectorConfig } from '../../../../lib/config/ConnectorConfig';
import { BrokerConnection } from '../../../../lib/kafka/connection/BrokerConnection';
import { loadSocketSource } from '../../../../lib/kafka/connection/brokerSocket';
import type { BrokerEndpoint } from '../../../../lib/kafka/connection/brokerVersions';
import { BrokerVersionsMemory } from '../../../../lib/kafka/connection/BrokerVersionsMemory';
import { KafkaOffsetStore } from '../../../../lib/offsets/KafkaOffsetStore';
import { configOf, contextOf } from '../../fetch/support/parts';

// As a connector does, before any time limit starts.
loadSocketSource();

const SETTINGS = { 'offsets.channel.backoff.ms': 10, 'offsets.channel.socket.timeout.ms': 2000 } as const;

const CONNECTING = { clientId: 'spec', timeoutMs: 5000, maxFrameBytes: 2 ** 20 };

/** What a spec replaces. */
interface Given extends Partial<Pick<Cluster, 'existingTopics' | 'confirmTopics'>> {
  readonly clusterBrokers?: KnownBrokers['all'];
  readonly connect?: Connect;
  readonly isValid?: () => boolean;
}

/** Topics that are not being deleted. */
export function lasting(topics: Iterable<string>): Promise<ExistingTopic[]> {
  return Promise.resolve(Array.from(topics, (name) => ({ name, state: 'lasting' })));
}

/** A store for group `g` with these brokers. Disposing closes it, and the connections of its look-ups. */
export function kafkaStoreOf(
  brokers: readonly BrokerEndpoint[],
  settings: Partial<ConnectorConfig> = {},
  given: Given = {},
): KafkaOffsetStore & Disposable {
  const memory = new BrokerVersionsMemory();
  // With 0.9 each first connection would have to wait.
  for (const broker of brokers) if (broker.registrationVersion === 2) memory.markNoApiVersions(broker);
  const connect: Connect =
    given.connect ??
    ((broker, signal) => BrokerConnection.connect(broker, { ...CONNECTING, memory, signal }));
  const { existingTopics = lasting, confirmTopics = () => Promise.resolve(), isValid = () => true } = given;
  const pool = new BrokerPool({ connect, timeoutMs: CONNECTING.timeoutMs, spareMs: 10_000 });
  const hints = new BrokerHints(contextOf().logger);
  const known = new KnownBrokers(pool, brokers, () => null);
  if (given.clusterBrokers !== undefined) known.all = given.clusterBrokers;
  const context = contextOf({ config: configOf({ ...SETTINGS, ...settings }) });
  const coordinatorWatch = new CoordinatorWatch({ pool, brokers: known, hints }, context.logger);
  const store = new KafkaOffsetStore(context, {
    group: 'g',
    cluster: { pool, brokers: known, hints, coordinatorWatch, existingTopics, confirmTopics },
    isValid,
  });
  return Object.assign(store, {
    [Symbol.dispose]: () => {
      store.close();
      pool.close(new Error('disposed'));
    },
  });
}

/** Never aborted. */
export const NO_END = new AbortController().signal;
export const ONCE = { retryOnFailure: false };
export const AGAIN = { retryOnFailure: true };

/** Positions, such as `['t/0', 5]`. */
export function toCommit(...ats: readonly (readonly [key: string, nextOffset: number])[]): NextOffset[] {
  return ats.map(([key, nextOffset]) => {
    const [topic = '', partition = ''] = key.split('/');
    return { topic, partition: Number(partition), nextOffset };
  });
}
