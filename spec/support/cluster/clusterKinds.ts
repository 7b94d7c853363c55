/** The kinds of test cluster: `embedded` imitates Kafka inside the test process, and `real` runs Kafka in a JVM. */
export const CLUSTER_KINDS = ['embedded', 'real'] as const;
export type ClusterKind = (typeof CLUSTER_KINDS)[number];

/** Returns the kind of cluster that the environment variable CLUSTERS selects. The default is `embedded`. */
export function clusterKind(): ClusterKind {
  const name = process.env['CLUSTERS'] ?? 'embedded';
  const kind = CLUSTER_KINDS.find((one) => one === name);
  if (kind !== undefined) return kind;
  throw new Error(`Unknown value "${name}" of CLUSTERS. Valid values: ${CLUSTER_KINDS.join(', ')}`);
}

/** The Kafka 4 releases that specs can run against. Real clusters support two, but embedded ones imitate only 4.0.0. */
export const KAFKA_4: readonly string[] = clusterKind() === 'real' ? ['4.0.0', '4.4.0'] : ['4.0.0'];
