import { problemOf } from '../../common/parseProblem';
import { parseConnectString } from '../../zookeeper/connectString';
import { WITH_ZOOKEEPER } from '../memberKinds';
import type { Settings } from '../settingTypes';
import { parseZookeeperAuth } from '../zookeeperAuth';
import { ZOOKEEPER_SECURITY_SETTINGS } from './zookeeperSecuritySettings';

/** The settings for the connection to ZooKeeper, and for access to its znodes. */
export const ZOOKEEPER_SETTINGS = {
  'zookeeper.connect': {
    type: 'string',
    default: 'required',
    secretWithAt: true,
    expected: 'host1:port1,host2:port2/chroot',
    // In a properties file, a trailing "# comment" is part of the value. Reject it, because it would become part of the
    // chroot.
    problem: (text) =>
      problemOf(parseConnectString)(text) ??
      (/\s#/.test(text) ? 'its chroot contains a "#" after a space' : undefined),
    kinds: WITH_ZOOKEEPER,
    // Coordinator groups do not use ZooKeeper, so they do not require this setting.
    inCoordinatorGroups: { default: { text: '' } },
    doc: 'The ZooKeeper servers, separated by commas. If Kafka uses a chroot, add it once, after the last server. The default port is 2181, and IPv6 addresses need brackets.',
    source: 'kafka.utils.ZKConfig',
  },
  'zookeeper.session.timeout.ms': {
    type: 'int',
    unit: 'ms',
    default: 6000,
    min: 1,
    kinds: WITH_ZOOKEEPER,
    doc: 'How long ZooKeeper waits for a heartbeat before it removes this member. The servers adjust the value to their own minimum and maximum. A longer timeout tolerates longer outages and pauses, but other members take longer to take over after a crash.',
    source: 'kafka.utils.ZKConfig',
  },
  'zookeeper.connection.timeout.ms': {
    type: 'int',
    unit: 'ms',
    default: { from: 'zookeeper.session.timeout.ms' },
    min: 1,
    kinds: WITH_ZOOKEEPER,
    doc: 'How long `createMessageStreams` tries to reach ZooKeeper. Raise it if the application may start before the servers.',
    source: 'kafka.utils.ZKConfig',
  },
  'zookeeper.sync.time.ms': {
    type: 'int',
    unit: 'ms',
    default: 2000,
    min: 0,
    kinds: WITH_ZOOKEEPER,
    doc: 'This setting only provides the default of `rebalance.backoff.ms`, and has no other effect.',
    source: 'kafka.utils.ZKConfig',
  },
  'zookeeper.auth': {
    type: 'string',
    default: 'none',
    secret: true,
    expected: 'digest:user:password',
    problem: problemOf(parseZookeeperAuth),
    kinds: WITH_ZOOKEEPER,
    doc: 'The credentials for znodes that have ACLs. The password may contain colons. It is sent unencrypted unless `zookeeper.ssl.client.enable` is true.',
    source: 'this package',
  },
  'zookeeper.set.acl': {
    type: 'boolean',
    default: false,
    kinds: WITH_ZOOKEEPER,
    doc: 'Whether the znodes that this member creates are read-only for other ZooKeeper users. If it is true, all members must log in as the same user, with SASL, a client certificate or `zookeeper.auth`.',
    source: 'kafka.server.KafkaConfig',
  },
  ...ZOOKEEPER_SECURITY_SETTINGS,
} as const satisfies Settings;
