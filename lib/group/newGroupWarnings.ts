import type { Cluster } from '../cluster/Cluster';
import { excerpt } from '../common/excerpt';
import { without } from '../common/partitionNames';
import type { Context } from '../config/Context';
import type { Claim } from '../consumption/Claim';
import type { StoredPositions } from '../offsets/OffsetStore';
import type { StartEvidence } from '../stream/partition/startOf';

/**
 * Warns if a member of a coordinator group still has `zookeeper.connect`, and finds no offsets for its topics. Call it
 * before the member commits its start positions. Never rejects.
 */
export async function warnOfChangedMembership(
  { config, signal }: Context,
  { partitions, offsets, store, cluster }: Pick<Claim, 'partitions' | 'offsets' | 'store' | 'cluster'>,
): Promise<void> {
  if (!config.ignored.has('zookeeper.connect') || !areMissing(offsets)) return;
  // A group may never have committed its idle partitions, so the other members' partitions count too.
  const topics = [...new Set(partitions.map(({ topic }) => topic))];
  const all = topics.flatMap((topic) => cluster.metadata.partitionsOf(topic));
  const others = without(all, partitions);
  if (others.length > 0 && !(await store.read(others, signal).then(areMissing, () => !signal.aborted)))
    return;
  cluster.setUpWarnings.warn(
    'group.membership',
    `group ${excerpt(config['group.id'])} has no offsets in Kafka, and group.membership=coordinator ignores zookeeper.connect. ` +
      'If this was a ZooKeeper group, it now skips or repeats messages: stop it, and run "zkconsumer export-offsets ' +
      '--offsets-storage zookeeper" and "import-offsets --offsets-storage kafka" (see docs/reference/migrating.md). ' +
      'If the group is new, remove zookeeper.connect',
  );
}

/** Returns the function that warns when a new group starts after existing messages, unless the user has chosen that. */
export function skippedBacklogWarning(
  { config }: Context,
  { setUpWarnings }: Cluster,
): StartEvidence['onSkipping'] {
  const group = config['group.id'];
  if (group === '' || config.given.has('auto.offset.reset') || !setUpWarnings.isDue('auto.offset.reset'))
    return undefined;
  return (topic) =>
    setUpWarnings.warn(
      'auto.offset.reset',
      `group ${excerpt(group)} has no offsets, and auto.offset.reset is not set, so it starts after the existing messages of ` +
        `topic "${topic}". If you want them, stop the group and run "zkconsumer reset-offsets --topic ${topic} --to-earliest --execute", ` +
        'or use a new group.id with auto.offset.reset=earliest. That setting alone is not enough once this start is committed. ' +
        'If the group has run before, first see "Changed settings" in docs/reference/delivery.md',
    );
}

function areMissing(offsets: StoredPositions): boolean {
  return [...offsets.values()].every((stored) => stored === null);
}
