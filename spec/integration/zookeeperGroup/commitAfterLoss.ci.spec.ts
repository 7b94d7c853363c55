import { setTimeout as delay } from 'node:timers/promises';

import type { EmbeddedCluster, EmbeddedClusterOptions } from '../../../lib/testing';
import { connectResponse } from '../../../lib/testing/zookeeper/server/frames';
import { ABSENT_PATH } from '../../../lib/zookeeper/ZookeeperHeartbeat';
import { startCluster } from '../../support/cluster/startCluster';
import { ZookeeperAdmin } from '../../support/cluster/ZookeeperAdmin';
import { TestGroup, type JoinOptions } from '../../support/group/TestGroup';
import { sessionOf, type LocalMember } from '../../support/members/LocalMember';
import { FaultProxy } from '../../support/proxy/FaultProxy';
import { withLength } from '../../support/proxy/frames';
import { ZookeeperTap } from '../../support/proxy/ZookeeperTap';
import { report } from '../../support/report';
import { useClocksWithoutStalls } from '../../support/withoutStalls';

const EACH = 3;

/** A group that reaches ZooKeeper through a tap, and has stored the offset 0 for each partition. */
class Scene implements AsyncDisposable {
  readonly cluster: EmbeddedCluster;
  readonly tap: ZookeeperTap;
  readonly group: TestGroup;
  readonly #members: LocalMember[] = [];
  /** The members' sessions before the outage. */
  oldSessions: string[] = [];

  constructor(cluster: EmbeddedCluster, tap: ZookeeperTap, group: TestGroup) {
    this.cluster = cluster;
    this.tap = tap;
    this.group = group;
  }

  static async start(options: EmbeddedClusterOptions = {}, partitions = 2): Promise<Scene> {
    const cluster = await startCluster(options);
    const group = await TestGroup.on(cluster, { partitions, startAt: 0 });
    return new Scene(cluster, await ZookeeperTap.start(cluster), group);
  }

  get offsets(): number[] {
    const nodes = this.cluster.znodes();
    return this.group.partitions.map((partition) => Number(nodes.get(this.group.offset(partition))));
  }

  get received(): (string | null)[] {
    return this.#members.flatMap(({ messages }) => messages.map(({ value }) => value));
  }

  get commitWarnings(): string[] {
    return this.#members.flatMap(({ logged }) => logged.warnings).filter((text) => text.includes('commit'));
  }

  async join({ properties, ...options }: JoinOptions = {}): Promise<LocalMember> {
    const { kafka, bootstrapServers } = this.cluster;
    const member = await this.group.join({
      zookeeperConnect: this.tap.connectString,
      properties: { ...(kafka === '4' && { 'bootstrap.servers': bootstrapServers }), ...properties },
      ...options,
    });
    this.#members.push(member);
    await this.group.settle();
    return member;
  }

  async deliver(prefix: string): Promise<void> {
    const messages = this.group.partitions.flatMap((partition) =>
      Array.from({ length: EACH }, (_, n) => ({ partition, value: `${prefix} ${partition}/${n}` })),
    );
    this.cluster.produce(this.group.topic, messages);
    await this.group.until('the messages', () => {
      const received = new Set(this.received);
      return messages.every(({ value }) => received.has(value));
    });
  }

  /** Stops ZooKeeper until all leases are over. It returns with all sessions, but the members cannot reach it yet. */
  async interrupt(): Promise<void> {
    this.oldSessions = this.#members.map(sessionOf);
    await this.tap.proxy.refuse();
    await this.cluster.stopZookeeper();
    await this.group.until('lost partitions', () =>
      this.#members.every((member) => member.eventsOf('partitions:lost').length > 0),
    );
    await this.cluster.startZookeeper();
  }

  async recover(): Promise<void> {
    await this.tap.proxy.accept();
    await this.untilRejoined();
  }

  /** Also checks that no member has waited for its old session to expire. */
  async untilRejoined(): Promise<void> {
    await this.group.settle();
    expect(this.cluster.sessions().filter(({ id }) => this.oldSessions.includes(id))).toEqual([]);
    expect(this.#members.flatMap(({ logged }) => logged.warnings).join()).not.toContain('another session');
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const part of [this.group, this.tap, this.cluster]) await part[Symbol.asyncDispose]();
  }
}

/** A lone member has finished the messages of two partitions, and has then lost its session. */
async function afterLoss(options?: EmbeddedClusterOptions, joining?: JoinOptions): Promise<Scene> {
  const scene = await Scene.start(options);
  await scene.join(joining);
  await scene.deliver('before');
  await scene.interrupt();
  return scene;
}

useClocksWithoutStalls();

describe('a ZooKeeper session that outlives its lease', () => {
  it.concurrent.each([
    ['eager', '0.8'],
    ['cooperative', '3.9'],
    ['eager', '4'],
  ] as const)(
    'stores the finished work, so that a group repeats nothing (%s, Kafka %s)',
    async (protocol, kafka) => {
      await using scene = await Scene.start({ kafka }, 4);
      const properties = { 'rebalance.protocol': protocol };
      await scene.join({ properties });
      await scene.join({ properties });
      await scene.deliver('before');
      await scene.interrupt();
      expect(scene.offsets).toEqual([0, 0, 0, 0]);
      await scene.recover();
      expect(scene.offsets).toEqual([EACH, EACH, EACH, EACH]);
      await scene.deliver('after');
      expect(scene.received).toHaveLength(2 * 4 * EACH);
    },
  );

  it.concurrent.each(['arrives', 'is lost'])(
    'leaves out work that ends after the loss, and a lone member continues where it was (the response %s)',
    async (response) => {
      await using scene = await Scene.start({}, 1);
      let finish = (): void => undefined;
      const slow = new Promise<void>((resolve) => (finish = resolve));
      await scene.join({ handle: ({ offset }) => offset === EACH - 1 && slow });
      await scene.deliver('before');
      await scene.interrupt();
      finish();
      const hold = scene.tap.hold(({ op, path }) => op === 'setData' && path === scene.group.offset(0));
      if (response === 'arrives') hold.release();
      await scene.recover();
      hold.release();
      expect(scene.offsets).toEqual([EACH - 1]);
      await scene.deliver('after');
      expect(scene.received).toHaveLength(2 * EACH);
    },
  );

  it.concurrent('stores nothing without automatic commits', async () => {
    await using scene = await afterLoss({}, { properties: { 'auto.commit.enable': false } });
    await scene.recover();
    expect(scene.offsets).toEqual([0, 0]);
  });

  it.concurrent('stores nothing if it expires during the outage', async () => {
    await using scene = await afterLoss();
    for (const id of scene.oldSessions) scene.cluster.expireSession(id);
    await scene.recover();
    expect(scene.offsets).toEqual([0, 0]);
  });

  it.concurrent.each(['0.8', '3.9', '4'] as const)(
    'stores nothing for a topic that was recreated (Kafka %s)',
    async (kafka) => {
      await using scene = await afterLoss({ kafka });
      const { cluster, group, tap } = scene;
      cluster.deleteTopic(group.topic);
      cluster.createTopic(group.topic, { partitions: 2 });
      await scene.recover();
      expect(tap.of('setData', group.offset(0)).map(({ data }) => data)).not.toContain(String(EACH));
      await scene.deliver('after');
    },
  );

  it.concurrent('stores nothing if no broker in KRaft mode confirms the topic', async () => {
    await using scene = await afterLoss({ kafka: '4' });
    const { cluster, group, tap } = scene;
    cluster.network.blackHole({ server: 'broker' });
    await tap.proxy.accept();
    await group.until('the close request', () => tap.records.some(({ op }) => op === 'closeSession'));
    cluster.network.heal();
    await scene.untilRejoined();
    expect(scene.offsets).toEqual([0, 0]);
  });

  it.concurrent('stores no position in a part of the log that is known to be truncated', async () => {
    await using scene = await Scene.start({ kafka: '3.9' }, 1);
    const { cluster, group, tap } = scene;
    let finish = (): void => undefined;
    const slow = new Promise<void>((resolve) => (finish = resolve));
    const member = await scene.join({ handle: ({ offset }) => offset === EACH - 1 && slow });
    await scene.deliver('before');
    cluster.electUncleanLeader(group.topic, 0, 1, 0);
    await group.until('the truncation', () => member.eventsOf('partition:truncated').length > 0);
    await scene.interrupt();
    finish();
    await scene.recover();
    expect(tap.of('setData', group.offset(0)).map(({ data }) => data)).not.toContain(String(EACH - 1));
    await scene.deliver('after');
  });

  it.concurrent('does not hide a truncation below the offset that it stores', async () => {
    await using scene = await Scene.start({ kafka: '3.9' });
    const { cluster, group, tap } = scene;
    const member = await scene.join();
    await scene.deliver('before');
    await scene.interrupt();
    // Another owner in the topic makes the member start at the stored offsets, and not at its positions in memory.
    await using admin = await ZookeeperAdmin.connect(cluster.zookeeperConnect);
    await admin.create(group.owner(2), 'another');
    await admin.remove(group.owner(2));
    cluster.electUncleanLeader(group.topic, 0, 1, 0);
    const values = ['new 0', 'new 1', 'new 2', 'new 3'];
    cluster.produce(
      group.topic,
      values.map((value) => ({ partition: 0, value })),
    );
    await scene.recover();
    await group.until('the last message', () => scene.received.includes('new 3'));
    expect(tap.of('setData', group.offset(0))[0]).toMatchObject({ data: String(EACH), error: 0 });
    expect(scene.received.slice(2 * EACH)).toEqual(values);
    expect(member.eventsOf('partition:truncated')).toHaveLength(1);
  });

  it.concurrent(
    'leaves a cooperative member its leader epoch while it waits for the previous owner',
    async () => {
      await using scene = await Scene.start({ kafka: '3.9' });
      const { cluster, group, tap } = scene;
      const member = await scene.join({ properties: { 'rebalance.protocol': 'cooperative' } });
      await scene.deliver('before');
      await member.connector.commitOffsets();
      await scene.interrupt();
      await using admin = await ZookeeperAdmin.connect(cluster.zookeeperConnect);
      await admin.remove(group.owner(0));
      await admin.create(group.owner(0), 'another', { ephemeral: true });
      cluster.electUncleanLeader(group.topic, 0, 1, 0);
      const values = ['new 0', 'new 1', 'new 2', 'new 3'];
      cluster.produce(
        group.topic,
        values.map((value) => ({ partition: 0, value })),
      );
      await tap.proxy.accept();
      await group.untilOwned(member, [1]);
      await admin.remove(group.owner(0));
      await group.until('the last message', () => scene.received.includes('new 3'));
      expect(scene.received.slice(2 * EACH)).toEqual(values);
    },
  );

  it.concurrent('stores nothing for a partition whose owner node was deleted', async () => {
    await using scene = await afterLoss();
    await using admin = await ZookeeperAdmin.connect(scene.cluster.zookeeperConnect);
    await admin.remove(scene.group.owner(0));
    await scene.recover();
    expect(scene.offsets).toEqual([0, EACH]);
  });

  it.concurrent('stores nothing for a partition whose owner node belongs to another session', async () => {
    await using scene = await afterLoss();
    const { cluster, group, tap } = scene;
    await using admin = await ZookeeperAdmin.connect(cluster.zookeeperConnect);
    const threadId = String((await admin.get(group.owner(0)))?.data);
    await admin.remove(group.owner(0));
    await admin.create(group.owner(0), threadId, { ephemeral: true });
    await tap.proxy.accept();
    await group.until('the close request', () => tap.records.some(({ op }) => op === 'closeSession'));
    expect(scene.offsets).toEqual([0, EACH]);
  });

  it.concurrent('keeps an offset that a tool has stored during the outage', async () => {
    await using scene = await afterLoss();
    await using admin = await ZookeeperAdmin.connect(scene.cluster.zookeeperConnect);
    await admin.set(scene.group.offset(0), '1');
    await scene.recover();
    expect(scene.offsets).toEqual([1, EACH]);
  });

  it.concurrent('keeps an offset that is stored between its read and its write', async () => {
    await using scene = await afterLoss();
    const { cluster, group, tap } = scene;
    await using admin = await ZookeeperAdmin.connect(cluster.zookeeperConnect);
    const hold = tap.hold(({ op, path }) => op === 'getData' && path === group.offset(0));
    await tap.proxy.accept();
    await hold.held;
    await admin.set(group.offset(0), '1');
    hold.release();
    await scene.untilRejoined();
    expect(scene.offsets).toEqual([1, EACH]);
  });

  it.concurrent('is closed without the commit if that takes too long', async () => {
    await using scene = await afterLoss();
    const { group, tap } = scene;
    const hold = tap.hold(({ op, path }) => op === 'getData' && path === group.offset(0));
    await tap.proxy.accept();
    await group.until('the close request', () => tap.records.some(({ op }) => op === 'closeSession'));
    hold.release();
    await scene.untilRejoined();
    expect(scene.offsets).toEqual([0, 0]);
    expect(scene.commitWarnings).toEqual([expect.stringContaining('may be repeated')]);
  });

  it.concurrent('commits although ZooKeeper needs more than a second for it', async () => {
    await using scene = await afterLoss();
    const { group, tap } = scene;
    const hold = tap.hold(({ op, path }) => op === 'getData' && path === group.offset(0));
    await tap.proxy.accept();
    await hold.held;
    await delay(1_200);
    hold.release();
    await scene.untilRejoined();
    expect(scene.offsets).toEqual([EACH, EACH]);
    expect(scene.commitWarnings).toEqual([]);
  });

  it.concurrent('commits without a warning if only the first attempt fails', async () => {
    await using scene = await afterLoss();
    const { group, tap } = scene;
    const hold = tap.hold(({ op, path }) => op === 'getData' && path === group.offset(0));
    await tap.proxy.accept();
    await hold.held;
    tap.proxy.cut();
    hold.release();
    await scene.untilRejoined();
    expect(scene.offsets).toEqual([EACH, EACH]);
    expect(scene.commitWarnings).toEqual([]);
  });

  it.concurrent('commits and is closed even if a deposed leader has reported it as expired', async () => {
    await using scene = await afterLoss();
    const { proxy } = scene.tap;
    const quorum = proxy.target;
    let hasReported = false;
    await using deposed = await FaultProxy.to(quorum, (link) => {
      link.passEnds();
      link.onFrames('requests', (connect) => {
        // Without a quorum, it cannot open a session.
        const isNew = connect.readBigInt64BE(16) === 0n;
        if (isNew) link.reset();
        else link.client.end(withLength(connectResponse(null, false)));
        hasReported ||= !isNew;
      });
    });
    proxy.target = deposed;
    await proxy.accept();
    await scene.group.until('the report', () => hasReported);
    proxy.target = quorum;
    await scene.untilRejoined();
    expect(scene.offsets).toEqual([EACH, EACH]);
  });
});

describe('a lost ZooKeeper session with 1,000 partitions', () => {
  it('stores what it has time for, and is closed', async () => {
    await using scene = await Scene.start({}, 1000);
    await scene.join();
    await scene.deliver('before');
    await scene.interrupt();
    await scene.recover();
    const stored = scene.offsets.filter((offset) => offset !== 0);
    report(`${stored.length} of 1000 offsets were stored`);
    expect(scene.tap.of('setData', ABSENT_PATH)).not.toEqual([]);
    expect(stored.filter((offset) => offset !== EACH)).toEqual([]);
    await scene.deliver('after');
    expect(scene.received).toHaveLength(2 * 1000 * EACH);
  });
});
