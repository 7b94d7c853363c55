import { startCluster } from '../../support/cluster/startCluster';
import { addressOf, membershipOf, SETTINGS } from '../../support/group/everyKind';
import { TestGroup } from '../../support/group/TestGroup';

/** Longer than `addMessageStreams` waits for start positions. */
const IDLE_FETCH_MS = 20_000;

// These members keep fetching their other topics while a topic is added.
it.each(['cooperative', 'cooperative-sticky', 'groupless'] as const)(
  'a %s member with auto.offset.reset=largest finds the start of an added topic during an idle fetch',
  async (kind) => {
    await using cluster = await startCluster({ kafka: '3.9', topics: { added: 1 }, taps: true });
    await using group = await TestGroup.on(cluster, { membership: membershipOf(kind), partitions: 1 });
    const member = await group.join({
      properties: {
        ...SETTINGS[kind],
        ...addressOf(cluster),
        'auto.offset.reset': 'largest',
        'fetch.wait.max.ms': IDLE_FETCH_MS,
      },
    });
    const fetches = (): unknown[] => cluster.taps.of(1).requests('Fetch');
    // The first fetch only opens the fetch session.
    await group.until('the idle fetch', () => fetches().length > 1);

    member.consume((await member.connector.addMessageStreams({ added: 1 })).get('added') ?? []);
    expect([fetches().length, member.logged.warnings]).toEqual([2, []]);
    cluster.produce('added', ['after the call']);
    cluster.produce(group.topic, ['ends the idle fetch']);
    await member.untilReceived(2);
    expect(member.messages.map(({ value }) => value).sort()).toEqual([
      'after the call',
      'ends the idle fetch',
    ]);
  },
);
