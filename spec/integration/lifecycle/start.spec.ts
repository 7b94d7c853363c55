import { ConnectorError, ZookeeperConsumerConnector } from '../../../lib';
import { freePorts } from '../../support/cluster/freePorts';
import { cluster } from '../../support/cluster/useCluster';
import { ZookeeperAdmin } from '../../support/cluster/ZookeeperAdmin';
import { LocalMember } from '../../support/members/LocalMember';
import { BUSY_MS, waitFor } from '../../support/waitFor';
import { useClocksWithoutStalls } from '../../support/withoutStalls';
import {
  configOf,
  firstMessages,
  leftNothing,
  local,
  newGroup,
  proxyToZookeeper,
  received,
  shutsDownWithin,
  SILENT,
  through,
  timed,
  useEvents,
} from '../support/events';

useEvents();
useClocksWithoutStalls();

describe('start', () => {
  it('rejects with CHROOT_MISSING, creates nothing, and can be called again when the chroot exists', async () => {
    const group = newGroup();
    const [hosts = ''] = cluster.zookeeperConnect.split('/');
    const missing = `/absent-${group}`;
    const config = configOf(group, {
      'zookeeper.connect': `${hosts}${missing}/below`,
      'zookeeper.connection.timeout.ms': 1000, // someone may be about to create it
    });
    await using connector = new ZookeeperConsumerConnector(config, SILENT);
    const { code, error } = await timed(connector.createMessageStreams({ events: 1 }));
    expect(code).toBe('CHROOT_MISSING');
    expect((error as ConnectorError).message).toMatch(/chroot .*does not exist.*zookeeper\.connect/i);
    expect((error as ConnectorError).message).toContain(`${missing}/below`);
    expect((error as ConnectorError).retriable).toBe(false);
    expect(connector.state).toBe('idle');
    await using root = await ZookeeperAdmin.connect(hosts);
    await expect(root.exists(missing)).resolves.toBe(false);
    await root.mkdirp(`${missing}/below`);
    await expect(connector.createMessageStreams({ events: 1 })).resolves.toBeInstanceOf(Map);
    await expect(root.children(`${missing}/below/consumers/${group}/ids`)).resolves.toEqual([
      connector.consumerId,
    ]);
    await shutsDownWithin(connector, BUSY_MS);
    await expect(root.children(`${missing}/below/consumers/${group}/ids`)).resolves.toEqual([]);
  });

  it('rejects in time with ZOOKEEPER_UNREACHABLE for a closed port, and can be called again', async () => {
    const group = newGroup();
    await using proxy = await proxyToZookeeper();
    await proxy.refuse();
    await using member = new LocalMember(
      local(group, { 'zookeeper.connect': through(proxy), 'zookeeper.connection.timeout.ms': 1000 }),
    );
    for (let n = 0; n < 2; n += 1) {
      const { code, tookMs, error } = await timed(member.connector.createMessageStreams({ events: 1 }));
      expect(code).toBe('ZOOKEEPER_UNREACHABLE');
      expect(tookMs).toBeLessThan(1000 + BUSY_MS);
      expect((error as ConnectorError).message).toContain(proxy.address);
      expect((error as ConnectorError).retriable).toBe(true);
      expect(member.connector.state).toBe('idle');
    }
    await proxy.accept();
    member.streams = await member.connector.createMessageStreams({ events: 1 });
    member.consume();
    await received(member, firstMessages());
    expect(member.messages).toHaveLength(20);
    await member.stop();
    await leftNothing(group);
  });

  it('rejects in time with ZOOKEEPER_UNREACHABLE when the server accepts the connection but does not respond', async () => {
    const group = newGroup();
    await using proxy = await proxyToZookeeper();
    proxy.blackHole();
    await using member = new LocalMember(
      local(group, { 'zookeeper.connect': through(proxy), 'zookeeper.connection.timeout.ms': 1500 }),
    );
    const { code, tookMs } = await timed(member.connector.createMessageStreams({ events: 1 }));
    expect(code).toBe('ZOOKEEPER_UNREACHABLE');
    expect(tookMs).toBeGreaterThan(1000);
    expect(tookMs).toBeLessThan(1500 + BUSY_MS);
    expect(proxy.acceptedAtMs).not.toEqual([]);
    proxy.heal();
    await waitFor(() => proxy.openCount === 0, { description: 'no socket left' });
    member.streams = await member.connector.createMessageStreams({ events: 1 });
    member.consume();
    await received(member, firstMessages());
    expect(member.messages).toHaveLength(20);
    await member.stop();
    await leftNothing(group);
  });

  it('finds the working server among several', async () => {
    const group = newGroup();
    const [closed] = await freePorts(1);
    await using mute = await proxyToZookeeper();
    mute.blackHole();
    const connect = `127.0.0.1:${closed ?? 1},${mute.address},${cluster.zookeeperConnect}`;
    await using member = await LocalMember.start(
      local(group, { 'zookeeper.connect': connect, 'zookeeper.session.timeout.ms': 6000 }),
    );
    await received(member, firstMessages());
    expect(member.eventsOf('session:connected')).toHaveLength(1);
    await member.stop();
    await leftNothing(group);
  });

  it('rejects a second call, a call while the first one is connecting, and a call after shutdown', async () => {
    const group = newGroup();
    const connector = new ZookeeperConsumerConnector(configOf(group), SILENT);
    expect(connector.state).toBe('idle');
    const first = connector.createMessageStreams({ events: 2 });
    expect(connector.state).toBe('connecting');
    await expect(connector.createMessageStreams({ events: 1 })).rejects.toMatchObject({
      code: 'STREAMS_EXIST',
    });
    const streams = await first;
    expect(streams.get('events')?.map(({ threadId }) => threadId)).toEqual([
      `${group}_one-0`,
      `${group}_one-1`,
    ]);
    expect(connector.state).toBe('running');
    await expect(connector.createMessageStreams({ events: 1 })).rejects.toMatchObject({
      code: 'STREAMS_EXIST',
    });
    expect(connector.ownedPartitions()).toHaveLength(4);
    await shutsDownWithin(connector, BUSY_MS);
    await expect(connector.createMessageStreams({ events: 1 })).rejects.toMatchObject({
      code: 'CONNECTOR_CLOSED',
    });
    await leftNothing(group);
  });

  it('rejects an invalid topicCountMap with all its errors, without connecting', async () => {
    await using connector = new ZookeeperConsumerConnector(
      configOf(newGroup(), { 'zookeeper.connect': '127.0.0.1:1' }),
      SILENT,
    );
    const wrong = { ok: 1, zero: 0, half: 1.5, text: '2', 'no/name': 1, 'neg.': -1, none: null };
    const { code, error } = await timed(connector.createMessageStreams(wrong as never));
    expect(code).toBe('CONFIG_INVALID');
    const faults = (error as ConnectorError).context.faults ?? [];
    expect(faults).toHaveLength(6);
    for (const name of Object.keys(wrong).slice(1)) {
      expect(faults.filter((fault) => fault.includes(name))).toHaveLength(1);
    }
    for (const map of [null, undefined, 'events', ['events'], 3]) {
      await expect(connector.createMessageStreams(map as never)).rejects.toMatchObject({
        code: 'CONFIG_INVALID',
      });
    }
    expect(connector.state).toBe('idle');
  });

  it('rejects with CONSUMER_ID_IN_USE when the consumer.id belongs to a running member, which continues', async () => {
    const group = newGroup();
    const properties = { 'consumer.id': 'same', 'zookeeper.session.timeout.ms': 1000 };
    await using first = await LocalMember.start(local(group, properties));
    await using second = new LocalMember(local(group, properties));
    const { code, error } = await timed(second.connector.createMessageStreams({ events: 1 }));
    expect(code).toBe('CONSUMER_ID_IN_USE');
    expect((error as ConnectorError).context.path).toBe(`/consumers/${group}/ids/${group}_same`);
    expect(second.connector.state).toBe('idle');
    await received(first, firstMessages());
    await first.stop();
    second.streams = await second.connector.createMessageStreams({ events: 1 });
    expect(second.owned).toHaveLength(4);
  });
});
