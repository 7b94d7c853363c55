import { initProducerId } from '../../../../../lib/testing/kafka/requests/initProducerId';
import { TestBrokers } from '../support/TestBrokers';

describe('InitProducerId', () => {
  it("returns a different id to each producer, from the broker's block of 1000", async () => {
    await using brokers = await TestBrokers.start({ brokers: 2 });
    const ids: number[] = [];
    for (const brokerId of [1, 2, 1]) {
      const client = await brokers.client(brokerId);
      const response = await client.request(initProducerId, 4, { transactionalId: null });
      expect(response).toMatchObject({ errorCode: 0, producerEpoch: 0 });
      ids.push(response.producerId);
    }
    expect(ids).toEqual([0, 1000, 1]);
  });

  it('refuses a producer that has an id but no epoch', async () => {
    await using brokers = await TestBrokers.start();
    const client = await brokers.client();
    const request = { transactionalId: null, producerId: 5 };
    await expect(client.request(initProducerId, 4, request)).resolves.toMatchObject({ errorCode: 42 });
  });

  it.each([
    ['tx', 53],
    ['', 42],
  ])('does not support transactions: %j is error %d', async (transactionalId, errorCode) => {
    await using brokers = await TestBrokers.start();
    const client = await brokers.client();
    const response = await client.request(initProducerId, 4, { transactionalId });
    expect(response).toMatchObject({ errorCode, producerId: -1, producerEpoch: -1 });
  });
});
