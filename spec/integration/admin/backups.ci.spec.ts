import { Readable } from 'node:stream';

import { startCluster, type Started } from '../../support/cluster/startCluster';
import { ZookeeperAdmin } from '../../support/cluster/ZookeeperAdmin';
import { CommandedGroup } from '../../support/group/CommandedGroup';
import { withKeywords } from '../../support/keywords';
import { containing, exportedRows, zkconsumer } from '../../support/zkconsumer';

/* What an import makes of the log ids in an export. The topics t and u have one partition with nine messages. */

type Kafka = '0.8' | '0.9' | '1.1' | '3.9' | '4';
type Result = ReturnType<typeof zkconsumer>;

const NINE = Array<string>(9).fill('x');
const REFUSED = { code: 2, stderr: containing('created again') };

/** A cluster on which the group g is at offset 5 of both topics, and the commands for it. */
class Site implements AsyncDisposable {
  readonly cluster: Started;
  address: string;
  store = 'zookeeper';

  private constructor(cluster: Started) {
    this.cluster = cluster;
    this.address = `--zookeeper ${cluster.zookeeperConnect} -b ${cluster.bootstrapServers}`;
  }

  static async on(kafka: Kafka, store = 'zookeeper'): Promise<Site> {
    const site = Object.assign(new Site(await startCluster({ kafka, topics: { t: 1, u: 1 } })), { store });
    for (const topic of ['t', 'u']) site.cluster.produce(topic, NINE);
    await site.put(5);
    return site;
  }

  run(line: string, group = 'g', input = ''): Result {
    const stdin = Readable.from([Buffer.from(input)]);
    return zkconsumer(`${line} ${this.address} --offsets-storage ${this.store} -G ${group}`, { stdin });
  }

  async put(offset: number): Promise<void> {
    expect(await this.run(`reset-offsets -t t,u --to-offset ${offset} --execute`)).toMatchObject({ code: 0 });
  }

  async backup(options = ''): Promise<string> {
    return (await this.run(`export-offsets${options}`)).stdout;
  }

  restore(file: string, group = 'g', options = ''): Result {
    return this.run(`import-offsets --from-file - --execute${options}`, group, file);
  }

  async offsets(group = 'g'): Promise<string> {
    return exportedRows(await this.run('export-offsets', group));
  }

  recreate(partitions = 1): void {
    this.cluster.deleteTopic('t');
    this.cluster.createTopic('t', { partitions });
    this.cluster.produce(
      't',
      NINE.map((value) => ({ partition: 0, value })),
    );
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.cluster.stop();
  }
}

describe.each<[Kafka, string, RegExp]>([
  ['0.8', 'zookeeper', /^\/zk:\d+:\d+$/],
  ['1.1', 'kafka', /^[\w-]+\/zk:\d+:\d+$/],
  ['3.9', 'zookeeper', /^[\w-]+\/id:[\w-]{22}\+zk:\d+:\d+$/],
  ['4', 'kafka', /^[\w-]+\/id:[\w-]{22}$/],
])('on Kafka %s with offsets in %s, a backup', (kafka, store, form) => {
  it.each(['', ' --json'])(
    'moves a group forward in its log, but is refused for another (export%s)',
    async (format) => {
      await using site = await Site.on(kafka, store);
      const backup = await site.backup(format);
      expect(/(?:# log-id t |"logId": ?")([^"\n]*)/.exec(backup)?.[1]).toMatch(form);
      await site.put(2);
      expect(await site.restore(backup)).toMatchObject({ code: 0, stderr: containing('skip 6 unread') });

      site.recreate();
      await site.put(9);
      expect(await site.restore(backup)).toMatchObject(REFUSED);
      expect(await site.restore(backup, 'new')).toMatchObject(REFUSED);
      expect(await site.offsets()).toBe('t,0,9\nu,0,9\n');
      expect(await site.restore(backup, 'g', ' --skip-unread')).toMatchObject({
        code: 0,
        stdout: containing('recreated'),
      });
      expect(await site.offsets()).toBe('t,0,5\nu,0,5\n');
    },
  );
});

describe('a backup of a deleted topic', () => {
  it.each(['g', 'new'])(
    'is restored into the group %s by following the error word for word',
    async (group) => {
      await using site = await Site.on('3.9');
      const backup = await site.backup();
      await site.put(9);
      site.recreate(2);
      const { stderr } = await site.restore(backup, group);
      expect(stderr).not.toContain('export');
      await site.restore(backup, group, ` ${/select instead (.*)/.exec(stderr)?.[1]}`);
      await site.run(/reset-offsets .*/.exec(stderr)?.[0] ?? '', group);
      expect(await site.offsets(group)).toBe('t,0,0\nt,1,0\nu,0,5\n');
    },
  );

  it('gets the same advice if the new topic has fewer partitions', async () => {
    await using site = await Site.on('3.9');
    site.recreate(2);
    await site.run('reset-offsets -t t --to-latest --execute');
    const backup = await site.backup();
    site.recreate(1);
    const advice = withKeywords(
      'created again … select instead --topic u:0 … reset-offsets --topic t:0 --to-earliest',
    );
    expect(await site.restore(backup)).toMatchObject({ code: 2, stderr: advice });
    expect(await site.restore(backup, 'g', ' --skip-unread')).toMatchObject({
      code: 1,
      stderr: containing('t/1 does not exist'),
    });
  });

  it('is accepted if its offset lands on the first message', async () => {
    await using site = await Site.on('3.9');
    const backup = await site.backup();
    site.recreate();
    site.cluster.deleteRecords('t', 0, 6);
    expect(await site.restore(backup)).toMatchObject({ code: 0 });
    expect(await site.offsets()).toBe('t,0,6\nu,0,5\n');
  });

  it('is refused if it was exported after the recreation', async () => {
    await using site = await Site.on('1.1');
    site.recreate();
    const backup = await site.backup();
    expect(backup).toMatch(/^# log-id t [\w-]+\/deleted$/m);
    expect(await site.restore(backup, 'new')).toMatchObject(REFUSED);
  });

  it('is noticed without ZooKeeper from Kafka 2.8 on', async () => {
    await using site = await Site.on('3.9', 'kafka');
    site.address = `-b ${site.cluster.bootstrapServers}`;
    const backup = await site.backup();
    site.recreate();
    expect(await site.restore(backup, 'new')).toMatchObject(REFUSED);
  });
});

describe('no recreation is seen in', () => {
  it('a new topic id, if the znode is the same', async () => {
    await using site = await Site.on('3.9');
    const backup = (await site.backup()).replace(/\/id:[\w-]+/, '/id:PreZO890S7uZJlD5icjHIQ');
    await site.put(2);
    expect(await site.restore(backup)).toMatchObject({ code: 0 });
  });

  it("a copy of ZooKeeper's data, in which all creation times differ", async () => {
    await using site = await Site.on('1.1');
    const backup = (await site.backup()).replaceAll(/zk:\d+:\d+/g, 'zk:1:2');
    expect(await site.restore(backup, 'new')).toMatchObject({
      code: 0,
      stderr: containing('no log id shows'),
    });
  });

  it('another cluster, which may have a copy of the log', async () => {
    await using here = await Site.on('3.9');
    await using mirror = await Site.on('3.9');
    const backup = await here.backup();
    expect(await mirror.restore(backup, 'new')).toMatchObject({
      code: 0,
      stderr: containing('no log id shows'),
    });
    await mirror.put(2);
    expect(await mirror.restore(backup)).toMatchObject({ code: 2, stderr: containing('would skip 6') });
  });

  it("the other store's old offsets, if the backup is of this log", async () => {
    await using site = await Site.on('3.9');
    site.recreate();
    await site.run('reset-offsets -t t --to-offset 8 --execute', 'other');
    const { stdout } = await site.run('export-offsets', 'other');
    site.store = 'kafka';
    expect(await site.restore(stdout)).toMatchObject({ code: 0 });
  });
});

describe('an export', () => {
  it('gives no log id to offsets in Kafka before 0.10.2, which survive their topic', async () => {
    await using site = await Site.on('0.9', 'kafka');
    site.recreate();
    expect(await site.backup()).toBe('t,0,5\nu,0,5\n');
  });

  it('ignores the znodes that a migration to KRaft has left', async () => {
    await using site = await Site.on('4');
    await using zookeeper = await ZookeeperAdmin.connect(site.cluster.zookeeperConnect);
    await zookeeper.mkdirp('/brokers/topics/t');
    expect(await site.backup()).toMatch(/^# log-id t [\w-]+\/id:[\w-]+$/m);
  });

  it('warns if the other store is ahead', async () => {
    await using site = await Site.on('3.9', 'kafka');
    await using zookeeper = await ZookeeperAdmin.connect(site.cluster.zookeeperConnect);
    await zookeeper.mkdirp('/consumers/g/offsets/t');
    await zookeeper.create('/consumers/g/offsets/t/0', '2');
    expect(await site.run('export-offsets')).toMatchObject({ code: 0, stderr: '' });
    site.store = 'zookeeper';
    expect(await site.run('export-offsets')).toMatchObject({
      code: 0,
      stderr: withKeywords('kafka holds later offsets for t/0 … --offsets-storage'),
    });
  });

  it('does not recommend the offsets that old members have skipped to after a migration', async () => {
    await using cluster = await startCluster();
    await using group = await CommandedGroup.on(cluster);
    await group.joinAndSwitch();
    await group.inZookeeper((zookeeper) => zookeeper.set(group.offset(0), '7'));
    const printed = await group.run('export-offsets --offsets-storage kafka');
    expect([exportedRows(printed), printed.stderr]).toEqual(['t,0,5\nt,1,5\n', '']);
  });
});
