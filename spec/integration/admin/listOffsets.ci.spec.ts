import { ZookeeperConsumerConnector, type Message } from '../../../lib';
import { GroupAdmin } from '../../../lib/admin';
import type { EmbeddedCluster } from '../../../lib/testing';
import { startCluster } from '../../support/cluster/startCluster';
import { blocksOf, run } from '../../support/pageCode';

const HOUR_MS = 3_600_000;
const MIDNIGHT_MS = Date.UTC(2024, 4, 1);

let cluster: EmbeddedCluster;
let admin: GroupAdmin;

/** Partition 0 has a message for each hour from 7:00 to 11:00, partition 1 has one of 8:30, and partition 2 has none. */
beforeAll(async () => {
  cluster = await startCluster({ topics: { orders: 3 } });
  const at = (partition: number, hour: number) => ({
    partition,
    value: String(hour),
    timestampMs: MIDNIGHT_MS + hour * HOUR_MS,
  });
  cluster.produce('orders', [...[7, 8, 9, 10, 11].map((hour) => at(0, hour)), at(1, 8.5)]);
  admin = new GroupAdmin({ 'bootstrap.servers': cluster.bootstrapServers });
});
afterAll(() => cluster.stop());

describe('listOffsets', () => {
  it.each([
    ['earliest', [0, 0, 0]],
    ['latest', [5, 1, 0]],
    [new Date(MIDNIGHT_MS + 9 * HOUR_MS), [2, 1, 0]],
  ] as const)('at %p lists every partition', async (at, offsets) => {
    expect(await admin.listOffsets('orders', at)).toEqual(
      offsets.map((nextOffset, partition) => ({ topic: 'orders', partition, nextOffset })),
    );
  });

  it.each([
    ['oders', 'latest', 'topic "oders" does not exist'],
    [['orders'], 'latest', 'expected the name of a topic'],
    ['orders', Date.now(), "expected 'earliest', 'latest' or a Date"],
    ['orders', new Date('soon'), "got an invalid Date; expected 'earliest', 'latest' or a Date"],
  ])('refuses wrong arguments (%#)', async (topic, at, text) => {
    await expect(admin.listOffsets(topic as string, at as Date)).rejects.toThrow(text);
  });
});

it('the guide reads a period', async () => {
  const settings = { 'group.membership': 'none', 'bootstrap.servers': cluster.bootstrapServers };
  const stored: string[] = [];
  const store = ({ value }: Message): number => stored.push(String(value));
  const code = blocksOf('guide/committing.md', 'Read a period')
    .join('')
    .replace(/^import .*$/m, '');
  await run(code, { ZookeeperConsumerConnector, GroupAdmin, settings, store });
  expect(stored.sort()).toEqual(['8', '8.5', '9']);
});
