import { ALL_ACCESSES, settingsFor } from '../../support/clientSecurity';
import type { RealCluster } from '../../support/cluster/RealCluster';
import { isFull } from '../../support/isFull';
import type { ProducedAt } from '../../support/produce/SteadyLoad';
import { named, NO_FLAWS, produce, readByTwo, start, WITH_ALL } from '../support/securedReaders';

// OAUTHBEARER and client certificates are in javaSettings.ci.spec.ts.

describe.each(isFull() ? ['0.10.2.2', '3.9.1'] : ['3.9.1'])('with brokers of Kafka %s', (kafka) => {
  let cluster: RealCluster;
  let produced: ProducedAt[];

  beforeAll(async () => {
    cluster = await start(kafka, WITH_ALL);
    produced = await produce(cluster, 'first');
  });

  afterAll(() => cluster.stop());

  it.each(named(ALL_ACCESSES))('two members read everything over $name', async ({ access }) => {
    const settings = await settingsFor(access);
    await expect(readByTwo(cluster, produced, settings)).resolves.toEqual(NO_FLAWS);
  });
});
