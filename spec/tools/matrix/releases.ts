import type { GroupKind } from '../../support/group/Member';

/** Compression codecs, in the order of their numbers in the protocol. */
export const CODECS = ['none', 'gzip', 'snappy', 'lz4', 'zstd'] as const;

export type Codec = (typeof CODECS)[number];

/** The Kafka versions that the compatibility tests must cover. */
export const WANTED_KAFKAS: readonly string[] = [
  ...['0.8.1.1', '0.8.2.2', '0.9.0.1', '0.10.2.2', '0.11.0.3', '1.1.1', '2.8.2', '3.9.1'],
];

/**
 * The ZooKeeper versions that the compatibility tests must cover. '3.5' stands for any 3.5.x. If an inner list has
 * several versions, one of them is enough.
 */
export const WANTED_ZOOKEEPERS: readonly (readonly string[])[] = [
  ...[['3.4.6'], ['3.5'], ['3.6', '3.7'], ['3.8'], ['3.9'], ['3.10']],
];

/** For each codec, the first Kafka release whose producer supports it. */
const SINCE: Readonly<Record<Codec, string>> = {
  none: '0.8',
  gzip: '0.8',
  snappy: '0.8',
  lz4: '0.8.2',
  zstd: '2.1',
};

/**
 * Splits a release name of the form "KAFKA" or "KAFKA-zookeeper-ZOOKEEPER" into its two versions. For the first form,
 * `zookeeper` is null, which stands for the ZooKeeper that is bundled with that Kafka release.
 */
export function versionsIn(release: string): { readonly kafka: string; readonly zookeeper: string | null } {
  const [kafka = '', zookeeper = null] = release.split('-zookeeper-');
  return { kafka, zookeeper };
}

/** Returns the codecs that the producer of the given Kafka version supports. */
export function codecsOf(kafka: string): readonly Codec[] {
  return CODECS.filter((codec) => isSince(kafka, SINCE[codec]));
}

/** Returns the message format that brokers of the given Kafka version store, and so can serve without conversion. */
export function formatOf(kafka: string): 0 | 1 | 2 {
  if (isSince(kafka, '0.11')) return 2;
  return isSince(kafka, '0.10') ? 1 : 0;
}

/**
 * Returns the kinds of group that `runGroup` tests on a release. It tests coordinator groups on Kafka 0.9 and later,
 * and ZooKeeper groups on Kafka 4 and later. ZooKeeper groups on older releases are tested by `runCell` instead.
 */
export function membershipsOn(release: string): readonly GroupKind[] {
  const { kafka, zookeeper } = versionsIn(release);
  if (zookeeper !== null || !isSince(kafka, '0.9')) return [];
  return isSince(kafka, '4') ? ['coordinator', 'zookeeper'] : ['coordinator'];
}

/** Whether `version` is `first` or later. */
export function isSince(version: string, first: string): boolean {
  return version.localeCompare(first, 'en', { numeric: true }) >= 0;
}
