import { BrokerLink } from '../../../lib/fetch/BrokerLink';
import type { FetchPosition } from '../../../lib/kafka/protocol/fetch';
import { ALL_ACCESSES, settingsFor } from '../../support/clientSecurity';
import type { RealCluster } from '../../support/cluster/RealCluster';
import { isFull } from '../../support/isFull';
import type { ProducedAt } from '../../support/produce/SteadyLoad';
import { waitFor } from '../../support/waitFor';
import {
  LIMIT_MS,
  named,
  newGroup,
  NO_FLAWS,
  produce,
  readAll,
  readByTwo,
  start,
  startMember,
  WITH_ALL,
} from '../support/securedReaders';

// OAUTHBEARER and client certificates are in javaSettings.ci.spec.ts.

describe.each(isFull() ? ['0.10.2.2', '3.9.1'] : ['3.9.1'])('with brokers of Kafka %s', (kafka) => {
  let cluster: RealCluster;
  let produced: ProducedAt[];

  beforeAll(async () => {
    cluster = await start(kafka, WITH_ALL);
    produced = await produce(cluster, 'first');
  });

  afterEach(() => jest.restoreAllMocks());
  afterAll(() => cluster.stop());

  it.each(named(ALL_ACCESSES))('two members read everything over $name', async ({ access }) => {
    const settings = await settingsFor(access);
    await expect(readByTwo(cluster, produced, settings)).resolves.toEqual(NO_FLAWS);
  });

  it('a seek over SASL_SSL cancels the idle fetch, and logs in again', async () => {
    const fetches = jest.spyOn(BrokerLink.prototype, 'fetch');
    await using member = await startMember(cluster, newGroup(), {
      ...(await settingsFor({ protocol: 'SASL_SSL', mechanism: 'SCRAM-SHA-512' })),
      // Longer than `readAll` waits.
      'fetch.wait.max.ms': 2 * LIMIT_MS,
      'socket.timeout.ms': 3 * LIMIT_MS,
    });
    await expect(readAll(produced, [member])).resolves.toEqual(NO_FLAWS);
    const first = produced.filter(({ partition }) => partition === 0);
    const isAtEnd = ({ partition, offset }: FetchPosition): boolean =>
      partition === 0 && offset === first.length;
    await waitFor(() => fetches.mock.calls.some(([{ partitions }]) => partitions.some(isAtEnd)), {
      description: 'the idle fetch',
    });
    const connections = (): number => new Set(fetches.mock.contexts).size;
    const before = connections();
    member.messages.length = 0;

    await member.connector.seek({ topic: 'orders', partition: 0, nextOffset: 0 });

    await expect(readAll(first, [member])).resolves.toEqual(NO_FLAWS);
    expect(connections()).toBe(before + 1);
    expect([member.logged.warnings, member.eventsOf('fetch:failed')]).toEqual([[], []]);
  });
});
