import type { ConnectorConfig } from '../../../lib';
import { startCluster } from '../../support/cluster/startCluster';
import { committedOf, GROUP_G, numbered } from '../../support/group/embeddedGroup';
import { TestGroup } from '../../support/group/TestGroup';
import { waitFor } from '../../support/waitFor';

const script = require.resolve('../../support/members/blockingProcess');
/** With 5.5 s each, they outlast the 30 s after which a member of Kafka 4's protocol reads its session timeout again. */
const MESSAGES = 9;
/** The test helpers have other defaults. */
const DEFAULTS = {
  'heartbeat.interval.ms': 3_000,
  'auto.commit.interval.ms': 5_000,
};
const CONSUMER = { 'group.protocol': 'consumer' } as const;

interface Kind {
  readonly name: string;
  readonly kafka: '3.9' | '4';
  readonly properties?: Partial<ConnectorConfig>;
  readonly brokerProperties?: Record<string, string>;
}

const KINDS: readonly Kind[] = [
  { name: 'eager', kafka: '3.9' },
  {
    name: 'cooperative',
    kafka: '3.9',
    properties: { 'partition.assignment.strategy': 'cooperative-sticky' as 'range' },
  },
  { name: "Kafka 4's protocol", kafka: '4', properties: CONSUMER },
  {
    name: "Kafka 4's protocol with a session of 10 s",
    kafka: '4',
    properties: CONSUMER,
    brokerProperties: {
      'group.consumer.session.timeout.ms': '10000',
      'group.consumer.min.session.timeout.ms': '10000',
    },
  },
];

describe('a member whose messages block the event loop, one after the other,', () => {
  it.concurrent.each(KINDS)(
    'keeps its session and commits with blocks of 5.5 s ($name)',
    async ({ kafka, properties, brokerProperties = {} }) => {
      await using cluster = await startCluster({ kafka, brokerProperties });
      await using group = await TestGroup.on(cluster, { ...GROUP_G, topics: { t: 1 } });
      // More than are waited for, so that no commit comes after the last block.
      cluster.produce('t', numbered(1_000));
      const member = await group.joinProcess({
        script,
        workMs: 5_500,
        properties: { ...DEFAULTS, ...properties },
      });
      const troubles = (): unknown[] => [
        ...member.eventsOf('session:suspended'),
        ...member.eventsOf('session:lost'),
      ];
      await waitFor(() => troubles().length > 0 || (committedOf(group)[0] ?? 0) >= MESSAGES, {
        timeoutMs: 300_000,
        description: `the commit of ${MESSAGES} messages`,
        details: () => member.log,
      });
      await member.kill();
      expect(troubles()).toEqual([]);
      expect(member.messages.map(({ offset }) => offset)).toEqual([...member.messages.keys()]);
    },
  );
});
