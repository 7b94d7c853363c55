import type { NextOffset } from '../../../../lib/common/types';
import type { ConnectorConfig } from '../../../../lib/config/ConnectorConfig';
import { BrokerConnection } from '../../../../lib/kafka/connection/BrokerConnection';
import type { BrokerEndpoint } from '../../../../lib/kafka/connection/brokerVersions';
import { BrokerVersionsMemory } from '../../../../lib/kafka/connection/BrokerVersionsMemory';
import { KafkaOffsetStore, type KafkaOffsetStoreOptions } from '../../../../lib/offsets/KafkaOffsetStore';
import { configOf, contextOf, existingTopic } from '../../fetch/support/parts';

const SETTINGS = { 'offsets.channel.backoff.ms': 10, 'offsets.channel.socket.timeout.ms': 2000 } as const;

const CONNECTING = { clientId: 'spec', timeoutMs: 5000, maxFrameBytes: 2 ** 20 };

/** A store for group `g` with these brokers. Disposing closes it. */
export function kafkaStoreOf(
  brokers: readonly BrokerEndpoint[],
  settings: Partial<ConnectorConfig> = {},
  options: Partial<KafkaOffsetStoreOptions> = {},
): KafkaOffsetStore & Disposable {
  const memory = new BrokerVersionsMemory();
  // With 0.9 each first connection would have to wait.
  for (const broker of brokers) if (broker.registrationVersion === 2) memory.markNoApiVersions(broker);
  const store = new KafkaOffsetStore(contextOf({ config: configOf({ ...SETTINGS, ...settings }) }), {
    group: 'g',
    clusterBrokers: () => Promise.resolve(brokers),
    connect: (broker, signal) => BrokerConnection.connect(broker, { ...CONNECTING, memory, signal }),
    existingTopics: (topics) => Promise.resolve(Array.from(topics, existingTopic)),
    isValid: () => true,
    ...options,
  });
  return Object.assign(store, { [Symbol.dispose]: () => store.close() });
}

/** Never aborted. */
export const NO_END = new AbortController().signal;
export const ONCE = { retryOnFailure: false };
export const AGAIN = { retryOnFailure: true };

/** Positions, such as `['t/0', 5]`. */
export function positions(...ats: readonly (readonly [key: string, nextOffset: number])[]): NextOffset[] {
  return ats.map(([key, nextOffset]) => {
    const [topic = '', partition = ''] = key.split('/');
    return { topic, partition: Number(partition), nextOffset };
  });
}
