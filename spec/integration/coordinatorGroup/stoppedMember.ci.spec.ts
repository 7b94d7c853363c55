import { startCluster } from '../../support/cluster/startCluster';
import { committedOf, GROUP_G, numbered, untilReceived, valuesOf } from '../../support/group/embeddedGroup';
import { TestGroup } from '../../support/group/TestGroup';
import { waitFor } from '../../support/waitFor';

const short = { 'group.min.session.timeout.ms': '100' };
const properties = { 'session.timeout.ms': 2_000, 'auto.commit.interval.ms': 200 };

describe('a member of a coordinated group whose process', () => {
  it.each(['in the loop body', 'between two turns'] as const)(
    'stands still for longer than its session (%s) delivers and commits nothing until it has joined again',
    async (place) => {
      await using cluster = await startCluster({ kafka: '3.9', brokerProperties: short });
      await using group = await TestGroup.on(cluster, { ...GROUP_G, topics: { t: 4 } });
      const other = await group.join({ name: 'other', properties });
      const still = await group.joinProcess({ name: 'still', properties, workMs: 5 });
      await waitFor(() => still.owned.size === 2 && other.owned.length === 2, { description: 'two members' });
      const first = numbered(1_000, 'first');
      cluster.produce('t', first);
      await waitFor(() => still.messages.length > 20, { description: 'messages', details: () => still.log });
      await still.pauseAt(place);
      const [lines, before] = [still.lineCount, still.messages.length];
      await group.settle(other);
      const received = (): (string | null)[] => [
        ...valuesOf([other]),
        ...still.messages.map(({ value }) => value),
      ];
      await waitFor(() => new Set(received()).size === first.length, { description: 'all messages' });
      expect(still.lineCount).toBe(lines);
      const committed = committedOf(group);
      still.resume();
      await waitFor(() => still.owned.size === 2 && other.owned.length === 2, {
        description: 'two members again',
        details: () => still.log,
      });
      const second = numbered(100, 'second');
      cluster.produce('t', second);
      await waitFor(() => new Set(received()).size === first.length + second.length, {
        description: 'the rest',
      });
      const afterwards = still.messages.slice(before).map(({ value }) => value);
      expect(afterwards.filter((value) => value?.startsWith('first') === true)).toEqual([]);
      for (const [partition, offset] of committed.entries()) {
        expect(committedOf(group)[partition] ?? -1).toBeGreaterThanOrEqual(offset ?? 0);
      }
    },
  );

  it('is killed loses its partitions to the others after its session timeout', async () => {
    await using cluster = await startCluster({ kafka: '1.1', brokerProperties: short });
    await using group = await TestGroup.on(cluster, { ...GROUP_G, topics: { t: 4 } });
    const killed = await group.joinProcess({ name: 'killed', properties });
    const other = await group.join({ name: 'other', properties });
    await waitFor(() => killed.owned.size === 2 && other.owned.length === 2, { description: 'two members' });
    await killed.kill();
    cluster.produce('t', numbered(100));
    await untilReceived([other], numbered(100));
    expect(valuesOf([other])).toHaveLength(100);
  });
});
