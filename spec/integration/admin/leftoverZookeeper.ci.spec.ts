import type { EmbeddedCluster } from '../../../lib/testing';
import { startCluster } from '../../support/cluster/startCluster';
import { GroupOffsets } from '../../support/GroupOffsets';
import { containing, zkconsumer, zkconsumerWith } from '../../support/zkconsumer';

/* The commands with the properties file of a coordinator group that still has `zookeeper.connect`. */

const ADVICE = 'If ZooKeeper is gone, remove zookeeper.connect';

let cluster: EmbeddedCluster;
let file: Readonly<Record<'group.membership' | 'bootstrap.servers' | 'zookeeper.connect', string>>;

beforeEach(async () => {
  cluster = await startCluster({ kafka: '3.9', topics: { t: 1 } });
  cluster.produce('t', ['a', 'b', 'c']);
  file = {
    'group.membership': 'coordinator',
    'bootstrap.servers': cluster.bootstrapServers,
    'zookeeper.connect': cluster.zookeeperConnect,
  };
});
afterEach(() => cluster.stop());

describe('if ZooKeeper is gone', () => {
  beforeEach(async () => {
    await new GroupOffsets(cluster.brokers, 'g').store('t', 0, 1);
    await cluster.stopZookeeper();
  });

  it.each([
    ['', 'a\nb\nc\n'],
    [' -G g --dry-run', 'b\nc\n'],
    [' -G g --execute', 'b\nc\n'],
  ])('consume%s works', async (options, stdout) => {
    expect(await zkconsumerWith(file, `consume -t t -e${options}`)).toMatchObject({ code: 0, stdout });
  });

  it('consume also ignores a leftover offsets.storage', async () => {
    const result = await zkconsumerWith(
      { ...file, 'offsets.storage': 'zookeeper' },
      'consume -t t -e -G g --dry-run',
    );
    expect(result).toMatchObject({ code: 0, stdout: 'b\nc\n' });
  });

  it('an error says to remove the address, which helps', async () => {
    const line = 'export-offsets -G g';
    const refused = await zkconsumerWith(file, `${line} --timeout 4500`);
    expect(refused).toMatchObject({ code: 1, stderr: containing(ADVICE) });
    const { 'zookeeper.connect': _, ...cleaned } = file;
    expect(await zkconsumerWith(cleaned, line)).toMatchObject({ code: 0, stdout: containing('t,0,1') });
  });

  it('a group that may need ZooKeeper gets no such advice', async () => {
    const migrating = { ...file, 'group.membership': 'migrating' };
    const { stderr } = await zkconsumerWith(migrating, 'export-offsets -G g --timeout 4500');
    expect(stderr).toContain('opened a ZooKeeper session');
    expect(stderr).not.toContain(ADVICE);
  });
});

describe('if ZooKeeper is still there, consume', () => {
  beforeEach(async () => {
    const address = `--zookeeper ${cluster.zookeeperConnect} --offsets-storage zookeeper`;
    await zkconsumer(`reset-offsets ${address} -G g -t t --to-offset 2 --execute`);
  });

  it('finds the brokers through it if the file names none', async () => {
    const { 'bootstrap.servers': _, ...rest } = file;
    expect(await zkconsumerWith(rest, 'consume -t t -e')).toMatchObject({ code: 0, stdout: 'a\nb\nc\n' });
  });

  it('prints from the offsets there only if an option asks for ZooKeeper', async () => {
    const printed = async (option: string): Promise<string> =>
      (await zkconsumerWith(file, `consume -t t -e -G g --dry-run${option}`)).stdout;
    expect(await printed('')).toBe('a\nb\nc\n');
    expect(await printed(' --offsets-storage zookeeper')).toBe('c\n');
    expect(await printed(` --zookeeper ${cluster.zookeeperConnect}`)).toBe('c\n');
  });

  it('warns as a member that it ignores the offsets there', async () => {
    const { stderr } = await zkconsumerWith(file, 'consume -t t -e -G g --execute');
    expect(stderr).toContain('ignores zookeeper.connect');
  });
});
