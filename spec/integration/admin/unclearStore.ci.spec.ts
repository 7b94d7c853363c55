import { Readable } from 'node:stream';

import { GroupAdmin } from '../../../lib/admin';
import { errorCode } from '../../../lib/common/errorText';
import { startCluster } from '../../support/cluster/startCluster';
import { AdminGroup } from '../../support/group/AdminGroup';
import { keywords } from '../../support/keywords';
import { LONG_TIMEOUT, zkconsumer } from '../../support/zkconsumer';

const REWIND = { topics: ['t'], to: 'earliest', execute: true } as const;

it.each([
  ['reset-offsets -t TOPIC --to-earliest --execute', 'zookeeper'],
  ['reset-offsets -t TOPIC --to-earliest --execute', 'kafka'],
  ['import-offsets --from-file -', 'zookeeper'],
  ['delete-offsets -t TOPIC --execute', 'kafka'],
] as const)(
  '%s is refused with -b alone for a ZooKeeper group with offsets in %s',
  async (command, store) => {
    await using cluster = await startCluster({ kafka: '3.9' });
    await using group = await AdminGroup.on(cluster);
    await group.commit([4, 4, 4], store);
    const inKafka = await group.offsets('kafka');
    const { code, stderr } = await zkconsumer(
      `${command.replace('TOPIC', group.topic)} -b ${cluster.bootstrapServers} -G ${group.name}`,
      { stdin: Readable.from([Buffer.from(`${group.topic},0,0`)]) },
    );
    expect(stderr).toMatch(keywords('may be a ZooKeeper group … --zookeeper … --offsets-storage'));
    expect(stderr).not.toContain('Warning');
    expect([code, await group.offsets('kafka')]).toEqual([2, inKafka]);
  },
);

it.each([
  ['3.9', 'brokers', {}, 'CONFIG_INVALID'],
  ['3.9', 'brokers', { 'offsets.storage': 'kafka' }, 'kafka'],
  ['3.9', 'brokers', { 'group.membership': 'coordinator' }, 'kafka'],
  ['3.9', 'brokers', { 'group.membership': 'none' }, 'kafka'],
  ['3.9', 'ZooKeeper', {}, 'CONFIG_INVALID'],
  ['3.9', 'ZooKeeper', { 'offsets.storage': 'zookeeper' }, 'zookeeper'],
  ['3.9', 'ZooKeeper', { 'group.membership': 'coordinator' }, 'kafka'],
  ['0.8', 'ZooKeeper', {}, 'zookeeper'],
  ['4', 'brokers', {}, 'kafka'],
] as const)(
  'on Kafka %s, with the address of %s and %j, the first offsets of a group give %s',
  async (kafka, address, settings, outcome) => {
    await using cluster = await startCluster({ kafka, topics: { t: 1 } });
    const where =
      address === 'brokers'
        ? { 'bootstrap.servers': cluster.bootstrapServers }
        : { 'zookeeper.connect': cluster.zookeeperConnect };
    const admin = new GroupAdmin({ ...where, ...settings }, LONG_TIMEOUT);
    const reset = (): Promise<unknown> =>
      admin.resetOffsets('g', REWIND).then(({ stores }) => stores.join(), errorCode);
    // The second reset finds the offsets of the first, but still no members.
    expect([await reset(), await reset()]).toEqual([outcome, outcome]);
  },
);
