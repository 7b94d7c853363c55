import { ConnectorError } from '../../../lib';
import { startCluster } from '../../support/cluster/startCluster';
import {
  generationOf,
  GROUP_G,
  memberIdsOf,
  numbered,
  untilReceived,
  valuesOf,
} from '../../support/group/embeddedGroup';
import { TestGroup, type JoinOptions } from '../../support/group/TestGroup';
import type { LocalMember } from '../../support/members/LocalMember';
import { holdUp } from '../../support/TurnMeter';
import { waitFor } from '../../support/waitFor';
import { useClocksWithoutStalls } from '../../support/withoutStalls';

const lostBy = (member: LocalMember): number => member.eventsOf('partitions:lost').length;

describe('members that join at once', () => {
  it.each([
    ['1.1', 20],
    ['3.9', 20],
  ] as const)('settle, and own each partition once (%s)', async (kafka, count) => {
    await using cluster = await startCluster({ kafka, taps: true });
    await using group = await TestGroup.on(cluster, { ...GROUP_G, topics: { t: 40 } });
    const members = await Promise.all(numbered(count, 'm').map((name) => group.join({ name })));
    await group.settle(...members);
    const generation = generationOf(group);
    cluster.produce('t', numbered(400));
    await untilReceived(members, numbered(400));
    expect(valuesOf(members)).toHaveLength(400);
    expect(generationOf(group)).toBe(generation);
    expect(members.map(({ owned }) => owned.length)).toEqual(members.map(() => 2));
    for (const { rebalanceTimeoutMs } of cluster.taps.of(1).requests('JoinGroup')) {
      expect(rebalanceTimeoutMs).toBe(300_000);
    }
  });
});

describe('a member that joins', () => {
  it('waits for a member that is still busy, without a ghost of its own', async () => {
    await using cluster = await startCluster({ kafka: '3.9' });
    await using group = await TestGroup.on(cluster, { ...GROUP_G, topics: { t: 2 } });
    cluster.produce('t', numbered(2));
    const busy = await group.join({
      name: 'busy',
      consume: false,
      properties: { 'rebalance.drain.timeout.ms': 60_000, 'socket.timeout.ms': 500 },
    });
    const loop = busy.stream('t').messages();
    await loop.next();
    const starting = group.join({ name: 'second', properties: { 'socket.timeout.ms': 500 } });
    await waitFor(() => memberIdsOf(group).length === 2, { description: 'the second member' });
    await new Promise((resolve) => setTimeout(resolve, 1_500)); // longer than the request timeout
    const generation = generationOf(group);
    const rest = loop.next();
    const second = await starting;
    await group.settle(busy, second);
    expect(memberIdsOf(group)).toHaveLength(2);
    expect(generationOf(group)).toBe(generation + 1);
    await busy.connector.shutdown();
    await rest;
  });

  it('keeps the id that the coordinator gives it, even from a late response', async () => {
    await using cluster = await startCluster({ kafka: '3.9', taps: true });
    await using group = await TestGroup.on(cluster, { ...GROUP_G, topics: { t: 2 } });
    const held = cluster.taps.of(1).hold('JoinGroup');
    const starting = group.join({ name: 'first' });
    await held.arrived;
    held.release();
    await starting;
    const ids = cluster.taps
      .of(1)
      .requests('JoinGroup')
      .map(({ memberId }) => memberId);
    expect(ids.filter((id) => id === '')).toHaveLength(1);
    expect(memberIdsOf(group)).toEqual([ids.at(-1)]);
  });

  it('replaces a leader that is gone before it has assigned the partitions', async () => {
    const short = { 'group.min.session.timeout.ms': '100' };
    await using cluster = await startCluster({ kafka: '3.9', brokerProperties: short, taps: true });
    await using group = await TestGroup.on(cluster, { ...GROUP_G, topics: { t: 4 } });
    const first = await group.join({ name: 'first', properties: { 'session.timeout.ms': 2_000 } });
    // The leader gets no response to its next join, so it assigns nothing. It is cut off then, because it would
    // repeat the join just when its session ends.
    const cutOff = cluster.taps
      .of(1)
      .hold('JoinGroup', 'first')
      .arrived.then(() => cluster.network.blackHole({ client: 'first' }));
    const second = await group.join({ name: 'second' });
    await group.settle(second);
    (await cutOff).heal();
    await group.settle(first, second);
    expect(memberIdsOf(group)).toHaveLength(2);
  });
});

describe('a member whose application is slow', () => {
  useClocksWithoutStalls();

  it('stays in the group while a message takes longer than the session timeout', async () => {
    const short = { 'group.min.session.timeout.ms': '100' };
    await using cluster = await startCluster({ kafka: '3.9', brokerProperties: short });
    await using group = await TestGroup.on(cluster, { ...GROUP_G, topics: { t: 1 } });
    cluster.produce('t', numbered(3));
    const member = await group.join({
      name: 'member',
      consume: false,
      properties: { 'session.timeout.ms': 2_000 },
    });
    const generation = generationOf(group);
    const seen: string[] = [];
    for await (const { value } of member.stream('t')) {
      seen.push(String(value));
      if (seen.length === 1) await new Promise((resolve) => setTimeout(resolve, 5_000));
      if (seen.length === 3) break;
    }
    expect(seen).toEqual(numbered(3));
    expect(generationOf(group)).toBe(generation);
  });

  it('joins again after its event loop was blocked for longer, and says why', async () => {
    const short = { 'group.min.session.timeout.ms': '100' };
    await using cluster = await startCluster({ kafka: '3.9', brokerProperties: short });
    await using group = await TestGroup.on(cluster, { ...GROUP_G, topics: { t: 1 } });
    cluster.produce('t', numbered(3));
    const member = await group.join({
      name: 'member',
      consume: false,
      properties: { 'session.timeout.ms': 1_000 },
    });
    const seen = new Set<string>();
    for await (const { value } of member.stream('t')) {
      if (seen.size === 0) holdUp(2_000);
      seen.add(String(value));
      if (seen.size === 3) break;
    }
    await waitFor(() => member.eventsOf('session:lost').length > 0, { description: 'the loss' });
    expect(member.eventsOf('session:lost')[0]?.error?.message).toContain('event loop');
  });

  it('keeps its place while its rebalance listener takes longer than the session timeout', async () => {
    const short = { 'group.min.session.timeout.ms': '100' };
    await using cluster = await startCluster({ kafka: '3.9', brokerProperties: short });
    await using group = await TestGroup.on(cluster, { ...GROUP_G, topics: { t: 2 } });
    const first = group.prepare({
      name: 'first',
      properties: { 'session.timeout.ms': 2_000, 'rebalance.drain.timeout.ms': 60_000 },
    });
    first.connector.setConsumerRebalanceListener({
      beforeReleasingPartitions: async () => {
        await new Promise((resolve) => setTimeout(resolve, 4_000));
      },
    });
    await first.connector.createMessageStreams({ t: 1 });
    const [[id], generation] = [memberIdsOf(group), generationOf(group)];
    const second = await group.join({ name: 'second' });
    await group.settle(first, second);
    expect(memberIdsOf(group)).toContain(id);
    expect(generationOf(group)).toBe(generation + 1);
    expect(lostBy(first)).toBe(0);
  });
});

describe('a stream that asks for no message within max.poll.interval.ms', () => {
  const properties = {
    'max.poll.interval.ms': 1_000,
    'rebalance.drain.timeout.ms': 50,
    'metadata.max.age.ms': 300_000, // no other reason for a rebalance
  };

  it('loses its partitions to the other streams of the topic', async () => {
    await using cluster = await startCluster({ kafka: '3.9' });
    await using group = await TestGroup.on(cluster, { ...GROUP_G, topics: { t: 2 } });
    const member = await group.join({ name: 'member', consume: false, topics: { t: 2 }, properties });
    const generation = generationOf(group);
    const seen: string[] = [];
    const reading = (async () => {
      for await (const { value } of member.stream('t', 1)) seen.push(String(value));
    })();
    cluster.produce('t', numbered(10));
    await waitFor(() => seen.length === 10, { description: 'all messages in one stream' });
    expect(generationOf(group)).toBe(generation);
    const other = member.stream('t', 0).messages();
    const asking = other.next();
    await waitFor(
      () => new Set(member.connector.ownedPartitions().map(({ threadId }) => threadId)).size === 2,
      {
        description: 'partitions for both streams',
      },
    );
    await member.connector.shutdown();
    await Promise.all([reading, asking]);
  });

  it('makes the member give up a topic that no other stream reads', async () => {
    await using cluster = await startCluster({ kafka: '3.9' });
    await using group = await TestGroup.on(cluster, { ...GROUP_G, topics: { t: 2, u: 2 } });
    const topics = { t: 1, u: 1 };
    const half = await group.join({ name: 'half', consume: false, topics, properties });
    const reading = half.stream('t').messages().next();
    const other = await group.join({ name: 'other', topics });
    await waitFor(() => half.owned.join() === 't/0' || half.owned.join() === 't/1', {
      description: 'only "t" for the member that does not read "u"',
      details: () => half.owned.join(),
    });
    cluster.produce('u', numbered(10));
    await untilReceived([other], numbered(10));
    const asking = half.stream('u').messages().next();
    await waitFor(() => half.owned.some((at) => at.startsWith('u')), { description: '"u" again' });
    await group.settle(half, other);
    expect(memberIdsOf(group)).toHaveLength(2);
    await half.connector.shutdown();
    await Promise.all([reading, asking]);
  });

  it('makes the member leave the group until it asks again, if no stream is read', async () => {
    await using cluster = await startCluster({ kafka: '3.9' });
    await using group = await TestGroup.on(cluster, { ...GROUP_G, topics: { t: 2 } });
    const other = await group.join({ name: 'other' });
    const hung = await group.join({ name: 'hung', consume: false, properties });
    cluster.produce('t', numbered(10));
    const loop = hung.stream('t').messages();
    await loop.next();
    await group.settle(other);
    await untilReceived([other], numbered(10));
    expect(memberIdsOf(group)).toHaveLength(1);
    const next = loop.next();
    await group.settle(hung, other);
    await hung.connector.shutdown();
    await next;
  });
});

describe('shutdown of a member', () => {
  it('gives its partitions to the others at once, at whatever moment', async () => {
    await using cluster = await startCluster({ kafka: '3.9' });
    await using group = await TestGroup.on(cluster, { ...GROUP_G, topics: { t: 4 } });
    const stays = await group.join({ name: 'stays', properties: { 'session.timeout.ms': 300_000 } });
    // This one has certainly joined. On a busy machine, none of the brief ones may get that far.
    await group.leave(await group.join({ name: 'joined', properties: { 'session.timeout.ms': 300_000 } }));
    expect(memberIdsOf(group)).toHaveLength(1);

    cluster.network.delay(2, { client: /^brief/ });
    for (let waitMs = 0; waitMs < 100; waitMs += 5) {
      const brief = group.prepare({ name: `brief${waitMs}`, properties: { 'session.timeout.ms': 300_000 } });
      const starting = brief.connector.createMessageStreams({ t: 1 }).catch((error: unknown) => error);
      await new Promise((resolve) => setTimeout(resolve, waitMs));
      await brief.connector.shutdown();
      await starting;
    }
    // Without LeaveGroup, the others would wait for the session timeout.
    await group.settle(stays);
    expect(memberIdsOf(group)).toHaveLength(1);
  });

  it('does not wait for a join that others hold up', async () => {
    await using cluster = await startCluster({ kafka: '3.9' });
    await using group = await TestGroup.on(cluster, { ...GROUP_G, topics: { t: 2 } });
    cluster.produce('t', numbered(2));
    const busy = await group.join({
      name: 'busy',
      consume: false,
      properties: { 'rebalance.drain.timeout.ms': 30_000 },
    });
    const loop = busy.stream('t').messages();
    await loop.next();
    const waiting = group.prepare({ name: 'waiting' });
    const starting = waiting.connector.createMessageStreams({ t: 1 });
    await waitFor(() => memberIdsOf(group).length === 2, { description: 'the waiting member' });
    await waiting.connector.shutdown();
    await starting;
    expect(memberIdsOf(group)).toHaveLength(1);
    const next = loop.next();
    await group.settle(busy);
    await busy.connector.shutdown();
    await next;
  });
});

describe('static members', () => {
  const asStatic = (id: string): JoinOptions => ({
    properties: { 'group.instance.id': id, 'metadata.max.age.ms': 1_000 },
  });

  it('keep their partitions when they restart, also the leader, which still notices new partitions', async () => {
    await using cluster = await startCluster({ kafka: '3.9' });
    await using group = await TestGroup.on(cluster, { ...GROUP_G, topics: { t: 4 } });
    const [one, two] = [
      await group.join({ name: 'one', ...asStatic('one') }),
      await group.join({ name: 'two', ...asStatic('two') }),
    ];
    await group.settle(one, two);
    const [generation, ofOne, ofTwo] = [generationOf(group), one.owned, two.owned];
    await Promise.all([one.stop(), two.stop()]);
    cluster.produce('t', numbered(10));
    const [one2, two2] = [
      await group.join({ name: 'one', ...asStatic('one') }),
      await group.join({ name: 'two', ...asStatic('two') }),
    ];
    await group.settle(one2, two2);
    expect([one2.owned, two2.owned]).toEqual([ofOne, ofTwo]);
    expect(generationOf(group)).toBe(generation);
    await untilReceived([one2, two2], numbered(10));
    await group.addPartitions(6);
    cluster.produce('t', [
      { value: 'added', partition: 4 },
      { value: 'too', partition: 5 },
    ]);
    await untilReceived([one2, two2], [...numbered(10), 'added', 'too']);
  });

  it('that leave the group while nobody reads them come back as the same member', async () => {
    await using cluster = await startCluster({ kafka: '3.9' });
    await using group = await TestGroup.on(cluster, { ...GROUP_G, topics: { t: 2 } });
    const member = await group.join({
      name: 'member',
      consume: false,
      properties: {
        'group.instance.id': 'same',
        'max.poll.interval.ms': 1_000,
        'rebalance.drain.timeout.ms': 50,
      },
    });
    const ids = memberIdsOf(group);
    await waitFor(() => member.owned.length === 0, { description: 'the release of the partitions' });
    member.consume();
    await group.settle(member);
    cluster.produce('t', numbered(10));
    await untilReceived([member], numbered(10));
    expect(memberIdsOf(group)).toEqual(ids);
    expect(member.errors).toEqual([]);
  });

  it('go on if a join that they had given up arrives after the next one', async () => {
    const brokerProperties = { 'group.min.session.timeout.ms': '1000' };
    await using cluster = await startCluster({ kafka: '3.9', brokerProperties, taps: true });
    await using group = await TestGroup.on(cluster, { ...GROUP_G, topics: { t: 2 } });
    const late = cluster.taps.of(1).delay('JoinGroup', 'member');
    const member = await group.join({
      name: 'member',
      properties: {
        'group.instance.id': 'same',
        'max.poll.interval.ms': 1_000,
        'rebalance.drain.timeout.ms': 50,
        'session.timeout.ms': 3_000, // the first join is given up five seconds after this
      },
    });
    await late.deliver();
    await waitFor(() => lostBy(member) > 0, { description: 'the loss of the partitions' });
    cluster.produce('t', numbered(10));
    await untilReceived([member], numbered(10));
    expect(member.errors).toEqual([]);
  });

  it('stop for good, with a clear error, when another process takes their group.instance.id', async () => {
    await using cluster = await startCluster({ kafka: '3.9' });
    await using group = await TestGroup.on(cluster, { ...GROUP_G, topics: { t: 2 } });
    const first = await group.join({ name: 'first', ...asStatic('same') });
    const second = await group.join({ name: 'second', ...asStatic('same') });
    await waitFor(() => first.eventsOf('connector:closed').length > 0, {
      description: 'the end of the first one',
    });
    await waitFor(() => first.errors.length > 0, { description: 'the error of the loop' });
    const [error] = first.errors;
    expect(ConnectorError.is(error) && error.message).toContain('group.instance.id');
    expect(first.eventsOf('connector:closed')).toEqual([{ error }]);
    cluster.produce('t', numbered(10));
    await untilReceived([second], numbered(10));
    expect(second.errors).toEqual([]);
  });
});
