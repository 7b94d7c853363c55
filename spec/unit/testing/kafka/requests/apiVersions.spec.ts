import { apiVersions } from '../../../../../lib/testing/kafka/requests/apiVersions';
import { TestBrokers } from '../support/TestBrokers';

describe('ApiVersions', () => {
  it.each(['0.10.2', '1.1', '3.9'] as const)(
    'returns the versions that Kafka %s supports, in order',
    async (generation) => {
      await using brokers = await TestBrokers.start({ generation });
      const client = await brokers.client();
      const { errorCode, apiKeys } = await client.request(apiVersions, 0, {});
      expect(errorCode).toBe(0);
      const keys = apiKeys.map(({ apiKey }) => apiKey);
      expect(keys).toEqual([...keys].sort((a, b) => a - b));
      const fetch = { '0.10.2': 3, '1.1': 7, '3.9': 17 }[generation];
      expect(apiKeys.find(({ apiKey }) => apiKey === 1)).toEqual({
        apiKey: 1,
        minVersion: 0,
        maxVersion: fetch,
      });
    },
  );

  it.each([
    ['0.10.2', [0]],
    ['1.1', [1]],
    ['3.9', [7]],
    ['4', []],
  ] as const)('lists LeaderAndIsr only in ZooKeeper mode (Kafka %s)', async (generation, newest) => {
    await using brokers = await TestBrokers.start({ generation });
    const client = await brokers.client();
    const { apiKeys } = await client.request(apiVersions, 0, {});
    expect(apiKeys.filter(({ apiKey }) => apiKey === 4).map(({ maxVersion }) => maxVersion)).toEqual(newest);
  });

  it('returns no features from version 3 on', async () => {
    await using brokers = await TestBrokers.start();
    const client = await brokers.client();
    const software = { clientSoftwareName: 'spec', clientSoftwareVersion: '1.0' };
    await expect(client.request(apiVersions, 3, software)).resolves.toMatchObject({
      errorCode: 0,
      supportedFeatures: [],
      finalizedFeaturesEpoch: 0,
    });
  });

  it.each(['', '-', 'a b'])('refuses the client software name %j', async (clientSoftwareName) => {
    await using brokers = await TestBrokers.start();
    const client = await brokers.client();
    const software = { clientSoftwareName, clientSoftwareVersion: '1.0' };
    await expect(client.request(apiVersions, 3, software)).resolves.toMatchObject({
      errorCode: 42,
      apiKeys: [],
    });
  });
});
