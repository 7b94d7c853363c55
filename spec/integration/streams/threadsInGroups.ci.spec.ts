import { execFileSync } from 'node:child_process';
import { mkdtemp, open, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { setImmediate as nextTurn } from 'node:timers/promises';

import { cluster, useCluster } from '../../support/cluster/useCluster';
import { joinAs } from '../../support/group/everyKind';
import { TestGroup } from '../../support/group/TestGroup';
import { range } from '../../support/members/readOn';
import { produceValues } from '../../support/produceValues';
import { ThreadProbe } from '../../support/threads/ThreadProbe';
import { WAIT_LIMIT_MS, withDeadline } from '../../support/waitFor';
import { KINDS_OF_TIER } from '../support/kindsOfTier';

useCluster({ kafka: '3.9.1', brokerProperties: { 'group.initial.rebalance.delay.ms': '0' } });

describe('forEachInThread', () => {
  const KINDS = KINDS_OF_TIER.filter((kind) => kind !== 'groupless');

  it.each(KINDS)('repeats and loses no message while a member joins and one leaves: %s', async (kind) => {
    await using group = await TestGroup.on(cluster, { partitions: 2 });
    using probe = new ThreadProbe();
    const produce = async (actions: readonly string[]): Promise<void> => {
      for (const partition of group.partitions) await produceValues(cluster, group.topic, actions, partition);
    };
    const computations = Array<string>(40).fill('compute 5');
    const options = { consume: false, properties: { 'rebalance.drain.timeout.ms': WAIT_LIMIT_MS } };
    await produce(['ok', 'ok', 'ok', 'block', ...computations]);
    const first = await joinAs(group, kind, group.name, options);
    const loops = [probe.read(first.stream())];
    await group.until('a blocked thread', () => probe.offsets.includes(3));

    // The rebalance begins in the middle of a batch.
    const rebalances = first.eventsOf('rebalance:started').length;
    const joining = joinAs(group, kind, group.name, options);
    await group.until('the rebalance', () => first.eventsOf('rebalance:started').length > rebalances);
    probe.openGate();
    const second = await joining;
    loops.push(probe.read(second.stream()));
    await group.until('a partition for each', () => first.owned.length === 1 && second.owned.length === 1);

    await produce(computations);
    await group.until('new messages in both threads', () => {
      const calls = probe.calls.filter(({ offset }) => offset >= 44);
      return new Set(calls.map(({ threadId }) => threadId)).size === 2;
    });
    await first.stop();
    await group.until('the last messages', () => probe.offsets.filter((offset) => offset === 83).length >= 2);
    await Promise.all([second.stop(), ...loops]);
    const offsets = group.partitions.map((n) =>
      probe.calls.filter(({ partition }) => partition === n).map(({ offset }) => offset),
    );
    expect(offsets).toEqual([range(0, 84), range(0, 84)]);
  });

  it.each(['subscribed', 'removed'])(
    'ends before shutdown() resolves, so that the program may exit then: a %s topic',
    async (how) => {
      await using group = await TestGroup.on(cluster, { partitions: 1 });
      using probe = new ThreadProbe();
      await produceValues(cluster, group.topic, ['leaveTimer']);
      const member = await group.join({ consume: false });
      const loop = probe.read(member.stream()).then(() => 'the thread');
      await probe.untilCalls(1);
      if (how === 'removed') await member.connector.removeMessageStreams([group.topic]);
      const shutdown = member.connector.shutdown().then(() => nextTurn('the shutdown'));
      expect(await Promise.race([loop, shutdown])).toBe('the thread');
      await shutdown;
    },
  );

  it('does not let a thread in a native call hold up a shutdown, which commits the messages before it', async () => {
    const folder = await mkdtemp(path.join(tmpdir(), 'threads-'));
    await using group = await TestGroup.on(cluster, { partitions: 1 });
    group.defer(() => rm(folder, { recursive: true }));
    using probe = new ThreadProbe();
    const fifo = path.join(folder, 'fifo');
    execFileSync('mkfifo', [fifo]);
    await produceValues(cluster, group.topic, ['ok', 'ok', `readFifo ${fifo}`, 'ok']);
    const member = await group.join({ consume: false, properties: { 'rebalance.drain.timeout.ms': 100 } });
    const onFailure = jest.fn();
    const loop = probe.read(member.stream(), { onFailure });
    await probe.untilCalls(3);
    // This resolves when the thread has opened the FIFO. The thread then reads until we close it.
    const writer = await open(fifo, 'w');
    try {
      await withDeadline(Promise.all([member.stop(), loop]), WAIT_LIMIT_MS, 'the shutdown');
    } finally {
      await writer.close();
    }
    expect([...(await group.stored()).values()]).toEqual([2]);
    expect(probe.offsets).toEqual([0, 1, 2]);
    expect(onFailure).not.toHaveBeenCalled();
  });
});
