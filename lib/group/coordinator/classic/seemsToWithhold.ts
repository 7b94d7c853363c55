import type { Cluster } from '../../../cluster/Cluster';
import { ConnectorError } from '../../../common/errors';
import { keyOf } from '../../../common/partitionNames';
import type { Context } from '../../../config/Context';
import { decodeAssignment } from '../../../kafka/protocol/consumerProtocol';
import { describeGroupRequest } from '../../../kafka/protocol/describeGroups';
import type { GroupSession } from './GroupSession';

/** The answer only saves the application from starting without its partitions. */
const LIMIT_MS = 3_000;

/**
 * Whether the leader seems to have withheld partitions of these topics. An assignment does not say so, but the
 * coordinator shows those of all members. Never rejects.
 */
export async function seemsToWithhold(
  { config, logger, signal }: Context,
  { session, cluster }: { readonly session: GroupSession; readonly cluster: Cluster },
  topics: readonly string[],
): Promise<boolean> {
  if (topics.length === 0) return false;
  try {
    const request = describeGroupRequest(config['group.id']);
    const { response } = await session.request('DescribeGroups', () => request, {
      limitMs: LIMIT_MS,
      signal,
    });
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
