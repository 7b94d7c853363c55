import type { EmbeddedCluster } from '../../../lib/testing';
import type { GroupKind } from '../group/Member';
import { LocalMember, type LocalMemberOptions } from './LocalMember';

export interface MonitoredMember extends AsyncDisposable {
  readonly member: LocalMember;
  readonly connector: LocalMember['connector'];
}

/**
 * The options of a two-broker cluster in which each broker holds one partition of `orders`: partition 0 is on broker 1,
 * and partition 1 on broker 2. Broker 1 coordinates all groups.
 */
export const SPLIT_ORDERS = {
  brokers: 2,
  topics: { orders: { assignment: [[1], [2]] }, __consumer_offsets: { assignment: [[1]] } },
};

/**
 * Starts a member of the group `billing` that reads the topic `orders`. Disposing of the result removes all network
 * faults from `cluster`, and then shuts the member down.
 */
export async function monitoredMember(
  cluster: EmbeddedCluster,
  kind: GroupKind,
  options: Pick<LocalMemberOptions, 'properties' | 'consume' | 'handle' | 'streams'> = {},
): Promise<MonitoredMember> {
  const member = await LocalMember.start({
    zookeeperConnect: cluster.zookeeperConnect,
    group: 'billing',
    topics: { orders: 1 },
    ...options,
    properties: {
      'group.membership': kind,
      'bootstrap.servers': cluster.bootstrapServers,
      ...options.properties,
    },
  });
  const stop = async (): Promise<void> => {
    cluster.network.heal();
    await member.connector.shutdown();
  };
  return { member, connector: member.connector, [Symbol.asyncDispose]: stop };
}
