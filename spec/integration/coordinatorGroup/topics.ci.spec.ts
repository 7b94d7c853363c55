import { silentLogger } from '../../../lib/common/logger';
import { decodeAssignment } from '../../../lib/kafka/protocol/consumerProtocol';
import { startCluster } from '../../support/cluster/startCluster';
import { GROUP_G, numbered, untilReceived, valuesOf } from '../../support/group/embeddedGroup';
import { TestGroup } from '../../support/group/TestGroup';
import { withKeywords } from '../../support/keywords';
import { waitFor } from '../../support/waitFor';

/** `metadata.max.age.ms` is how often members look for changes. */
const properties = { 'metadata.max.age.ms': 1_000 };

describe('a coordinated group', () => {
  it('reads partitions that are added to a topic which its leader does not read', async () => {
    await using cluster = await startCluster({ kafka: '3.9' });
    await using group = await TestGroup.on(cluster, { ...GROUP_G, topics: { t: 2, u: 2 } });
    const leader = await group.join({ name: 'leader', properties, topics: { t: 1 } });
    const other = await group.join({ name: 'other', properties, topics: { u: 1 } });
    await waitFor(() => leader.owned.length === 2 && other.owned.length === 2, {
      description: 'both topics',
    });
    await group.addPartitions(4, 'u');
    cluster.produce(
      'u',
      numbered(4).map((value, partition) => ({ value, partition })),
    );
    await untilReceived([other], numbered(4));
    expect(leader.owned).toEqual(['t/0', 't/1']);
    expect(valuesOf([leader])).toEqual([]);
  });

  it('with auto.offset.reset=largest, reads all of the added partitions that a new member gets', async () => {
    await using cluster = await startCluster({ kafka: '3.9' });
    await using group = await TestGroup.on(cluster, { ...GROUP_G, topics: { t: 1 } });
    cluster.produce('t', ['too early']);
    // Without commits, only the first member can tell the second one.
    const largest = { 'auto.offset.reset': 'largest', 'auto.commit.enable': false } as const;
    const first = await group.join({ name: 'first', properties: largest });
    await group.addPartitions(12);
    const values = numbered(11);
    cluster.produce(
      't',
      values.map((value, n) => ({ value, partition: n + 1 })),
    );
    const second = await group.join({ name: 'second', properties: largest });
    await group.settle(first, second);
    await untilReceived([first, second], values);
    expect(valuesOf([first, second])).toHaveLength(11);
  });

  it('with auto.offset.reset=largest, also reads one so that was added while its static leader restarted', async () => {
    await using cluster = await startCluster({ kafka: '3.9' });
    await using group = await TestGroup.on(cluster, { ...GROUP_G, topics: { t: 1 } });
    const asStatic = {
      ...properties,
      'auto.offset.reset': 'largest',
      'group.instance.id': 'one',
      'session.timeout.ms': 300_000,
    } as const;
    const first = await group.join({ name: 'first', properties: asStatic });
    await first.stop();
    await group.addPartitions(2);
    cluster.produce('t', [{ value: 'a', partition: 1 }]);
    const second = await group.join({ name: 'second', properties: asStatic });
    await untilReceived([second], ['a']);
    expect(second.owned).toEqual(['t/0', 't/1']);
  });

  it('has no user data in its assignments once the added partitions have offsets', async () => {
    await using cluster = await startCluster({ kafka: '3.9', taps: true });
    await using group = await TestGroup.on(cluster, { ...GROUP_G, topics: { t: 1 } });
    const largest = { ...properties, 'auto.offset.reset': 'largest' } as const;
    const first = await group.join({ name: 'first', properties: largest });
    await group.addPartitions(2);
    cluster.produce('t', [{ value: 'a', partition: 1 }]);
    await untilReceived([first], ['a']);
    await group.settle(first, await group.join({ name: 'second', properties: largest }));
    const sent = cluster.taps
      .of(1)
      .requests('SyncGroup')
      .flatMap(({ assignments }) => assignments);
    expect(new Set(sent.map(({ assignment }) => String(decodeAssignment(assignment).userData)))).toEqual(
      new Set(['']),
    );
  });

  it('logs one warning for a misspelt topic, and one for a filter that selects nothing', async () => {
    await using cluster = await startCluster({ kafka: '3.9' });
    await using group = await TestGroup.on(cluster, { ...GROUP_G, topics: { orders: 1 } });
    const warnings: string[] = [];
    const logger = { ...silentLogger, warn: (message: string) => void warnings.push(message) };
    const member = await group.join({ name: 'member', properties, logger, topics: { orders: 1, ordres: 1 } });
    await group.join({ name: 'filter', properties, logger, filter: { whitelist: 'logs*' } });
    await waitFor(() => member.eventsOf('rebalance:finished').some(({ trigger }) => trigger === 'interval'), {
      description: 'the periodic check',
    });
    expect(warnings).toEqual([
      'topic "ordres" does not exist (yet)',
      withKeywords('Whitelist "logs*" … no existing topic … Java regex'),
    ]);
  });
});
