import type { Cluster } from '../cluster/Cluster';
import { ConnectorError } from '../common/errors';
import { inParallel } from '../common/inParallel';
import { keyOf } from '../common/partitionNames';
import { encodeOffset } from '../zookeeper/offsetText';
import { GroupPaths } from '../zookeeper/paths';
import type { LostSession } from '../zookeeper/SessionCloser';
import { identitiesOf, type OffsetToCommit } from './OffsetStore';
import { committedOffsetIn } from './ZookeeperOffsetStore';

interface LastOffsetToCommit extends OffsetToCommit {
  /** Returns false if somebody else, such as a tool, has stored this offset. */
  readonly mayReplace: (offset: number | null) => boolean;
}

/** Returns the errors of the offsets that were not stored, by {@link keyOf}. */
export type WriteAfterLoss = (
  offsets: readonly LastOffsetToCommit[],
) => Promise<ReadonlyMap<string, unknown>>;

/**
 * Returns a function that stores offsets in ZooKeeper through a lost session. Without a lease, nothing that the member
 * knew still counts, so every condition is checked again. In any doubt the offset is dropped, which only repeats messages.
 * The same goes for offsets that miss the caller's short time limit, as with hundreds of partitions on a slow network.
 */
export function writeAfterLoss(session: LostSession, group: string, cluster: Cluster): WriteAfterLoss {
  const paths = new GroupPaths(group);
  return async (offsets) => {
    const unchanged = await cluster.unchangedTopics([...identitiesOf(offsets).keys()], session);
    const errors = new Map<string, unknown>();
    await inParallel(offsets, async (at) => {
      try {
        if (!at.identity || !unchanged.has(at.identity)) throw dropped(at, 'its topic may have been deleted');
        await writeIfOwned(session, paths, at);
      } catch (error) {
        errors.set(keyOf(at), error);
      }
    });
    return errors;
  };
}

async function writeIfOwned(
  { id, requests }: LostSession,
  paths: GroupPaths,
  at: LastOffsetToCommit,
): Promise<void> {
  const path = paths.offset(at.topic, at.partition);
  // ZooKeeper processes these reads in order. If the owner znode is still ours at the second, no later owner can have
  // committed before the first. One that commits after it changes the version, so that our write fails.
  const [node, owner] = await Promise.all([
    requests.read(path, false),
    requests.exists(paths.owner(at.topic, at.partition), false),
  ]);
  if (owner?.ephemeralOwner !== id) throw dropped(at, 'its owner node was lost');
  if (node === null) throw dropped(at, 'it has no offset node');
  const stored = committedOffsetIn(node.data, path);
  const isWritten =
    !ConnectorError.is(stored) &&
    at.mayReplace(stored) &&
    (await requests.replace(path, encodeOffset(at.nextOffset), node.version)) === 'written';
  if (!isWritten) throw dropped(at, 'somebody else has changed its offset');
}

function dropped({ topic, partition }: LastOffsetToCommit, why: string): ConnectorError {
  return new ConnectorError('NOT_OWNED', `nothing is committed for ${topic}/${partition}: ${why}`, {
    topic,
    partition,
  });
}
