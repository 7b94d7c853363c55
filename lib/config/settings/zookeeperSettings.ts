import { problemOf } from '../../common/parseProblem';
import { parseConnectString } from '../../zookeeper/connectString';
import { WITH_ZOOKEEPER } from '../memberKinds';
import type { Settings } from '../settingTypes';
import { parseZookeeperAuth } from '../zookeeperAuth';
import { ZOOKEEPER_SECURITY_SETTINGS } from './zookeeperSecuritySettings';

/** The connection to ZooKeeper, and access to its nodes. */
export const ZOOKEEPER_SETTINGS = {
  'zookeeper.connect': {
    type: 'string',
    default: 'required',
    secretWithAt: true,
    expected: 'host1:port1,host2:port2/chroot',
    // ZooKeeper would treat a comment after the value as part of the chroot.
    problem: (text) =>
      problemOf(parseConnectString)(text) ??
      (/\s#/.test(text) ? 'its chroot contains a "#" after a space' : undefined),
    kinds: WITH_ZOOKEEPER,
    // It is not used there.
    inCoordinatorGroups: { default: { text: '' } },
    doc: 'The ZooKeeper servers, separated by commas, as host names, IPv4 addresses, or IPv6 addresses in brackets. The default port is 2181. If Kafka uses a chroot, append it once, after the last server.',
    source: 'kafka.utils.ZKConfig',
  },
  'zookeeper.session.timeout.ms': {
    type: 'int',
    unit: 'ms',
    default: 6000,
    min: 1,
    kinds: WITH_ZOOKEEPER,
    doc: 'How long ZooKeeper waits for a heartbeat from this member before it removes the member from the group. With a shorter timeout, other members take over the partitions of a crashed member sooner. A longer one tolerates longer network outages and pauses of the process. ZooKeeper may adjust the value to its own limits.',
    source: 'kafka.utils.ZKConfig',
  },
  'zookeeper.connection.timeout.ms': {
    type: 'int',
    unit: 'ms',
    default: { from: 'zookeeper.session.timeout.ms' },
    min: 1,
    kinds: WITH_ZOOKEEPER,
    doc: 'How long `createMessageStreams` tries to reach ZooKeeper before it rejects. Increase it if the application may start before ZooKeeper and the brokers do.',
    source: 'kafka.utils.ZKConfig',
  },
  'zookeeper.sync.time.ms': {
    type: 'int',
    unit: 'ms',
    default: 2000,
    min: 0,
    kinds: WITH_ZOOKEEPER,
    doc: 'How far a ZooKeeper follower may lag behind the leader. It is used only as the default of `rebalance.backoff.ms`.',
    source: 'kafka.utils.ZKConfig',
  },
  'zookeeper.auth': {
    type: 'string',
    default: 'none',
    secret: true,
    expected: 'digest:user:password',
    problem: problemOf(parseZookeeperAuth),
    kinds: WITH_ZOOKEEPER,
    doc: 'Credentials for ZooKeeper nodes that are protected by ACLs. The only supported scheme is `digest`. The password may contain colons. The credentials are sent unencrypted unless `zookeeper.ssl.client.enable` is true.',
    source: 'this package',
  },
  'zookeeper.set.acl': {
    type: 'boolean',
    default: false,
    kinds: WITH_ZOOKEEPER,
    doc: 'Whether the ZooKeeper nodes that this member creates can be changed only with one of its identities: its SASL login, its client certificate, or the credentials in `zookeeper.auth`. Everyone can still read them. Brokers with this property set the same ACL. All members of the group then need an identity in common.',
    source: 'kafka.server.KafkaConfig',
  },
  ...ZOOKEEPER_SECURITY_SETTINGS,
} as const satisfies Settings;
