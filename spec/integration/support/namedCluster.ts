import { committedBy } from '../../support/checker/excuses';
import type { ServerAddress } from '../../support/cluster/clusterFiles';
import { startCluster } from '../../support/cluster/startCluster';
import { joinAs, SETTINGS, untilEach, type Kind } from '../../support/group/everyKind';
import { TestGroup } from '../../support/group/TestGroup';
import type { LocalMember } from '../../support/members/LocalMember';
import { ADDRESSES, AddressProxies, type Behaviour } from '../../support/names/AddressProxies';
import { StandInResolver, type StandInName } from '../../support/names/StandInResolver';
import { advertising } from '../../support/proxy/BrokerTaps';

export interface NamedCluster extends AsyncDisposable {
  /** Has a steady load on one partition. */
  readonly group: TestGroup;
  /** For a connector or `GroupAdmin`. */
  readonly settings: { readonly 'zookeeper.connect': string; readonly 'bootstrap.servers': string };
  /** Those of ZooKeeper, of the bootstrap server, and of the advertised broker. */
  readonly names: readonly StandInName[];
  /** Cuts all connections, and changes what the addresses of all names do. */
  become(...behaviours: readonly Behaviour[]): void;
}

/**
 * A ZooKeeper server and a broker that clients know only by names with three addresses. The broker advertises "localhost",
 * because a real one must reach itself, which it does through the last address.
 */
export async function startNamedCluster(kafka: string): Promise<NamedCluster> {
  const proxies: AddressProxies[] = [];
  const proxyTo = async (server: ServerAddress): Promise<number> => {
    const proxy = await AddressProxies.to(server);
    proxies.push(proxy);
    return proxy.port;
  };
  let port = 0;
  const cluster = await startCluster({
    on: 'both',
    kafka,
    chroot: '',
    brokerProperties: async (broker) => {
      port = await proxyTo(broker);
      return advertising(kafka, { host: 'localhost', port });
    },
  });
  const zookeeperPorts = await Promise.all(cluster.zookeeperServers.map(proxyTo));
  const group = await TestGroup.on(cluster, { partitions: 1, load: true });
  group
    .defer(() => cluster.stop())
    .defer(() => Promise.all(proxies.map((one) => one[Symbol.asyncDispose]())));
  const resolver = new StandInResolver();
  return {
    group,
    names: ['zookeeper.test', 'bootstrap.test', 'localhost'].map((host) => resolver.add(host, ADDRESSES)),
    settings: {
      'zookeeper.connect': zookeeperPorts.map((one) => `zookeeper.test:${one}`).join(),
      'bootstrap.servers': `bootstrap.test:${port}`,
    },
    become: (...behaviours) => proxies.forEach((proxy) => proxy.become(...behaviours)),
    [Symbol.asyncDispose]: () => group[Symbol.asyncDispose]().finally(() => resolver[Symbol.dispose]()),
  };
}

/** One member of each kind, each alone in its group. Only those that need it get the bootstrap server. */
export function joinByName(
  { group, settings }: NamedCluster,
  kinds: readonly Kind[],
): Promise<LocalMember[]> {
  const join = (kind: Kind): Promise<LocalMember> =>
    joinAs(group, kind, 'named', {
      zookeeperConnect: settings['zookeeper.connect'],
      properties: {
        ...(SETTINGS[kind]['group.membership'] !== 'zookeeper' && settings),
        'auto.commit.interval.ms': 200,
      },
    });
  return Promise.all(kinds.map(join));
}

/** Resolves when each member has read and committed a message that is produced after this call. */
export async function untilCommittedAnew(
  { group }: NamedCluster,
  members: readonly LocalMember[],
): Promise<void> {
  const [[at, end] = ['', 0]] = await group.ends();
  await untilEach(
    members,
    `a commit after offset ${end}`,
    (member) => (committedBy(member).get(at) ?? 0) > end,
  );
}
