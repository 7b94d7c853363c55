// Our members on kfake, a server that shares no code with Kafka or with the embedded cluster.
import type { BasicCluster } from '../../support/cluster/TestCluster';
import { startKfake } from '../../support/go/goPrograms';
import { FLAWLESS, TestGroup } from '../../support/group/TestGroup';
import { listing } from '../support/stickyClients';

let cluster: BasicCluster;

beforeAll(async () => {
  cluster = await startKfake();
});
afterAll(() => cluster.stop());

it.each([
  ['range', listing('range')],
  ['sticky', listing('sticky')],
  ['cooperative-sticky', listing('cooperative-sticky')],
  ['group.protocol=consumer', { 'group.protocol': 'consumer' }],
] as const)('members come and go on kfake, and lose and repeat nothing: %s', async (_name, properties) => {
  await using group = await TestGroup.on(cluster, { membership: 'coordinator', load: true, properties });
  const first = await group.join();
  await group.settle();
  const second = await group.join();
  await group.settle();
  await group.leave(first);
  await group.settle();
  expect(await group.end()).toEqual(FLAWLESS);
  expect([first, second].flatMap(({ logged }) => [...logged.warnings, ...logged.errors])).toEqual([]);
});
