import { EmbeddedCluster } from '../../../lib/testing';
import type { GroupKind } from '../group/Member';
import { LocalMember, type LocalMemberOptions } from './LocalMember';

export interface MonitoredMember extends AsyncDisposable {
  readonly cluster: EmbeddedCluster;
  readonly member: LocalMember;
  readonly connector: LocalMember['connector'];
}

/**
 * A member of the group `billing` with a cluster of its own. Broker 1 coordinates the group, and partition n of `orders` is
 * only on broker n + 1.
 */
export async function monitoredMember(
  kind: GroupKind,
  options: Pick<LocalMemberOptions, 'properties' | 'consume' | 'handle' | 'streams'> = {},
): Promise<MonitoredMember> {
  const topics = { orders: { assignment: [[1], [2]] }, __consumer_offsets: { assignment: [[1]] } };
  const cluster = await EmbeddedCluster.start({ kafka: '3.9', brokers: 2, topics });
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
    await cluster.stop();
  };
  return { cluster, member, connector: member.connector, [Symbol.asyncDispose]: stop };
}
