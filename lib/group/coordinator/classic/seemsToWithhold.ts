import type { Cluster } from '../../../cluster/Cluster';
import { ConnectorError } from '../../../common/errors';
import { keyOf } from '../../../common/partitionNames';
import type { Context } from '../../../config/Context';
import { decodeAssignment } from '../../../kafka/protocol/consumerProtocol';
import type { GroupSession } from './GroupSession';

/** Short, because this check is optional. */
const LIMIT_MS = 3_000;

/**
 * Whether the leader seems to have withheld partitions of these topics. An assignment does not say so, but the
 * coordinator shows those of all members. Never rejects.
 */
export async function seemsToWithhold(
  { logger, signal }: Context,
  { session, cluster }: { readonly session: GroupSession; readonly cluster: Cluster },
  topics: readonly string[],
): Promise<boolean> {
  if (topics.length === 0) return false;
  try {
    const response = (await session.describe({ limitMs: LIMIT_MS, signal }))?.response;
    if (response === undefined) return false;
    // The next round has begun.
    if (response.state !== 'Stable') return true;
    const assigned = new Set(
      response.members.flatMap(({ assignment }) => decodeAssignment(assignment).partitions.map(keyOf)),
    );
    return [...(await cluster.partitionsOf(topics, signal))].some(
      ([topic, ids]) =>
        !ConnectorError.is(ids) && ids.some((partition) => !assigned.has(keyOf({ topic, partition }))),
    );
  } catch (error) {
    logger.debug('the assignments of the group could not be read', { error });
    return false;
  }
}
