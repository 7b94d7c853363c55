import { FakeNetwork } from './support/FakeNetwork';
import { settled, signal, topicOf, viewOf, withFakeTimers } from './support/parts';

const FENCED_LEADER_EPOCH = 74;

withFakeTimers();

/** After a first look-up, with the first broker as the leader of both partitions. */
async function clientOf() {
  const network = new FakeNetwork(2, [topicOf('A', [5, 5])]);
  network.node(1).listed = () => ({ offset: 10 });
  network.node(2).listed = () => ({ offset: 20 });
  const { cluster } = viewOf(network);
  /** The results of each partition. */
  const lookUp = async (): Promise<unknown[][]> => {
    network.asked.length = 0;
    const partitions = [0, 1].map((partition) => ({ topic: 't', partition, results: [] as unknown[] }));
    const record = (at: (typeof partitions)[number], result: unknown): void => void at.results.push(result);
    await settled(
      cluster.lookUpOffsets(partitions, {
        time: 'largest',
        isolationLevel: 'read_uncommitted',
        signal,
        onOffset: record,
        onError: record,
      }),
    );
    return partitions.map(({ results }) => results);
  };
  expect(await lookUp()).toEqual([[10], [10]]);
  return { network, lookUp };
}

describe('log offsets', () => {
  it('are requested from the known leaders, with their epochs', async () => {
    const { network, lookUp } = await clientOf();
    await lookUp();
    expect(network.asked).toEqual(['b1 offsets 0@5,1@5']);
  });

  it('are requested from the new leader if the known one refuses or is down', async () => {
    const { network, lookUp } = await clientOf();
    network.setAll({ topics: [topicOf('A', [6, 6], 2)] });
    network.node(1).listed = (partition) =>
      partition === 0 ? { offset: 10 } : { errorCode: FENCED_LEADER_EPOCH };
    expect(await lookUp()).toEqual([[10], [20]]);
    expect(network.asked.at(-1)).toBe('b2 offsets 1@6');
    network.setAll({ topics: [topicOf('A', [7, 7], 1)] });
    network.node(1).listed = () => ({ offset: 30 });
    network.node(2).isDown = true;
    expect(await lookUp()).toEqual([[30], [30]]);
  });

  it.each([
    ['is above 2^53', { offset: Infinity }, { code: 'OFFSET_INVALID' }, 1],
    ['does not exist', { offset: -1 }, { context: { brokerCode: 0 } }, 1],
    ['is refused', { errorCode: FENCED_LEADER_EPOCH }, { context: { brokerCode: FENCED_LEADER_EPOCH } }, 2],
  ])(
    'are returned for other partitions, with an error for the one whose offset %s',
    async (_, listed, error, tries) => {
      const { network, lookUp } = await clientOf();
      network.node(1).listed = (partition) => (partition === 0 ? listed : { offset: 10 });
      expect(await lookUp()).toMatchObject([[error], [10]]);
      expect(network.asked.filter((one) => one.includes('offsets'))).toHaveLength(tries);
    },
  );

  it('are an error for each partition if no broker responds', async () => {
    const { network, lookUp } = await clientOf();
    network.setAll({ isDown: true });
    expect(await lookUp()).toMatchObject([[{ retriable: true }], [{ retriable: true }]]);
  });
});
