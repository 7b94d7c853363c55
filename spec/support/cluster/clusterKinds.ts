/** Where the servers of a cluster run: in the process of the specs, or in a JVM. */
export const CLUSTER_KINDS = ['embedded', 'real'] as const;
export type ClusterKind = (typeof CLUSTER_KINDS)[number];

/** The kind in CLUSTERS: in this process (`embedded`, the default) or in a JVM (`real`). */
export function clusterKind(): ClusterKind {
  const name = process.env['CLUSTERS'] ?? 'embedded';
  const kind = CLUSTER_KINDS.find((one) => one === name);
  if (kind !== undefined) return kind;
  throw new Error(`Unknown value "${name}" of CLUSTERS. Valid values: ${CLUSTER_KINDS.join(', ')}`);
}

/** The releases of Kafka 4 that this kind of cluster can start. */
export const KAFKA_4: readonly string[] = clusterKind() === 'real' ? ['4.0.0', '4.4.0'] : ['4.0.0'];
