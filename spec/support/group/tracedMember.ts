import type { TestCluster } from '../cluster/TestCluster';
import type { LocalMember } from '../members/LocalMember';
import { ZookeeperTap } from '../proxy/ZookeeperTap';
import type { JoinOptions, TestGroup } from './TestGroup';

const DEFAULTS = { 'zookeeper.session.timeout.ms': 10_000, 'rebalance.backoff.ms': 300 } as const;

/**
 * A member whose ZooKeeper requests are recorded by a proxy. Its requests and events get sequence numbers from the same
 * counter, so that a spec can compare their order.
 */
export type TracedMember = LocalMember & { readonly name: string; readonly zookeeper: ZookeeperTap };

/** Creates a member of `group` whose ZooKeeper requests are recorded by a proxy. Does not start the member. */
export async function tracedMember(
  group: TestGroup<TestCluster>,
  name: string,
  options: JoinOptions = {},
): Promise<TracedMember> {
  const zookeeper = await ZookeeperTap.start(group.cluster);
  group.defer(() => zookeeper[Symbol.asyncDispose]());
  const properties = { ...DEFAULTS, ...options.properties };
  const member = group.prepare({ ...options, name, zookeeperConnect: zookeeper.connectString, properties });
  return Object.assign(member, { name, zookeeper });
}

/** Starts a member whose ZooKeeper requests are recorded by a proxy, and resolves when it has its streams. */
export async function joinTraced(...args: Parameters<typeof tracedMember>): Promise<TracedMember> {
  return (await tracedMember(...args)).start();
}
