import type { EmbeddedCluster } from '../../../lib/testing';
import { startCluster } from '../../support/cluster/startCluster';
import { BOTH_MEMBERSHIPS, joinAs } from '../../support/group/everyKind';
import { TestGroup } from '../../support/group/TestGroup';
import type { LocalMember } from '../../support/members/LocalMember';
import { range } from '../../support/members/readOn';
import { ThreadProbe } from '../../support/threads/ThreadProbe';
import { committedTo, storedIn } from '../support/storedOffsets';

const SESSION_MS = 6_000;

let cluster: EmbeddedCluster;
let group: TestGroup;

beforeEach(async () => {
  cluster = await startCluster({ kafka: '3.9' });
  group = await TestGroup.on(cluster, { topics: { t: 1 } });
});

afterEach(async () => {
  await group[Symbol.asyncDispose]();
  await cluster.stop();
});

function committed(name: string): number {
  return committedTo(cluster, name)?.offset ?? Number(storedIn(cluster, name));
}

function lossesOf(member: LocalMember): unknown[] {
  return [...member.eventsOf('session:lost'), ...member.eventsOf('partitions:lost')];
}

describe('in a thread', () => {
  it.each(BOTH_MEMBERSHIPS)('a message may compute for longer than the session: %s', async (kind) => {
    using probe = new ThreadProbe();
    cluster.produce('t', ['ok', `compute ${1.5 * SESSION_MS}`, 'ok']);
    const properties = kind === 'coordinator' ? { 'session.timeout.ms': SESSION_MS } : {};
    const member = await joinAs(group, kind, 'g', { consume: false, properties });
    await probe.read(member.stream(), { until: 'end' });
    await member.stop();
    expect([probe.offsets, lossesOf(member), committed(`g-${kind}`)]).toEqual([[0, 1, 2], [], 3]);
  });

  const POLL_MS = 8_000;
  const properties = { 'max.poll.interval.ms': POLL_MS, 'rebalance.drain.timeout.ms': 500 };

  it('max.poll.interval.ms does not apply to messages that are only too slow together', async () => {
    using probe = new ThreadProbe();
    // The fast messages make the batches large.
    cluster.produce('t', ['ok', 'ok', ...Array<string>(12).fill(`compute ${POLL_MS / 8}`)]);
    const member = await joinAs(group, 'coordinator', 'g', { consume: false, properties });
    await probe.read(member.stream(), { until: 'end' });
    expect([probe.offsets, lossesOf(member)]).toEqual([range(0, 14), []]);
    expect(member.logged.warnings).toEqual([]);
  });

  it('a message that exceeds max.poll.interval.ms is stopped and repeated, and has not failed', async () => {
    using probe = new ThreadProbe();
    cluster.produce('t', ['ok', 'ok', 'block', 'ok']);
    const member = await joinAs(group, 'coordinator', 'g', { consume: false, properties });
    const onFailure = jest.fn();
    const loop = probe.read(member.stream(), { until: 'end', onFailure });
    await probe.untilCalls(4);
    probe.openGate();
    await loop;
    await member.stop();
    expect([probe.offsets, committed('g-coordinator')]).toEqual([[0, 1, 2, 2, 3], 4]);
    expect(member.logged.warnings).toContainEqual(expect.stringContaining('max.poll.interval.ms'));
    expect(onFailure).not.toHaveBeenCalled();
  });
});

describe('on the event loop', () => {
  it('batches are smaller after one has cost the session, and the next session commits them', async () => {
    cluster.produce('t', range(0, 2_000).map(String));
    const member = await joinAs(group, 'zookeeper', 'g', { consume: false });
    const sizes: number[] = [];
    for await (const { messages } of member.stream().batches({ maxMessages: 1_000, until: 'end' })) {
      sizes.push(messages.length);
      if (sizes.length === 1)
        Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, SESSION_MS + 1_000);
    }
    await member.stop();
    expect(member.eventsOf('session:lost')).toHaveLength(1);
    expect(sizes[0]).toBe(1_000);
    // As many messages as would have taken 375 ms.
    expect(sizes[1]).toBeLessThanOrEqual(53);
    expect(Math.max(...sizes.slice(2))).toBeGreaterThan(53);
    expect(member.logged.warnings.filter((text) => text.includes('Batches of this topic'))).toHaveLength(1);
    expect(committed('g-zookeeper')).toBe(2_000);
  });
});
