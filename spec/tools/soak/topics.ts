import type { EmbeddedCluster } from '../../../lib/testing';

export const LARGE = { name: 'large', partitions: 20, bytes: 500_000_000 } as const;
/** The highly compressed topic. Each partition has one gzip message set, which decompresses to `setBytes`. */
export const COMPRESSED = { name: 'compressed', partitions: 30, setBytes: 40_000_000 } as const;

export function createLargeTopic(cluster: EmbeddedCluster): void {
  const { name, partitions, bytes } = LARGE;
  cluster.createTopic(name, { partitions, replicas: cluster.brokers.length });
  const value = Buffer.alloc(1000, 'x');
  const messages = Array.from({ length: 100 * partitions }, () => ({ value }));
  for (let sent = 0; sent < bytes; sent += messages.length * value.length) cluster.produce(name, messages);
}

export function createCompressedTopic(
  cluster: EmbeddedCluster,
  setBytes: number,
  { name, partitions }: { readonly name: string; readonly partitions: number } = COMPRESSED,
): void {
  // `produce` fills each message set up to `max.message.bytes` before it compresses the set.
  const config = { 'max.message.bytes': String(2 * setBytes) };
  cluster.createTopic(name, { partitions, replicas: cluster.brokers.length, config });
  const value = Buffer.alloc(40_000, 'x');
  const messages = Array.from({ length: (partitions * setBytes) / value.length }, () => ({ value }));
  cluster.produce(name, messages, { compression: 'gzip' });
}
