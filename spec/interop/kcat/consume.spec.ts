import type { EmbeddedCluster } from '../../../lib/testing';
import { runCommand } from '../../support/clients/runCommand';
import { startCluster } from '../../support/cluster/startCluster';
import { zkconsumer } from '../../support/zkconsumer';

let cluster: EmbeddedCluster;
let groups = 0;

beforeAll(async () => {
  cluster = await startCluster({ kafka: '3.9', topics: { orders: 1 } });
  const headers = [
    { key: 'trace', value: 'abc' },
    { key: 'trace', value: null },
  ];
  cluster.produce('orders', [
    { key: 'k', value: 'größe "1"', headers },
    { value: 'no key' },
    { key: 'gone', value: null },
  ]);
});

afterAll(() => cluster.stop());

it.each([
  [[]],
  [['-Z']],
  [['-K', ':', '-D', ';']],
  [['-K', '\\t', '-Z']],
  [['-c', '2']],
  [['-f', '%t [%p] %o %T 100%% %k(%K) %s(%S) %h\\t\\x41\\n']],
  [['-f', '\\033[1m\\"%k\\"\\001%s\\n']],
  [['-Z', '-f', '%R%k%s']],
  [['-J']],
])('zkconsumer consume prints the same as kcat with %j', async (format) => {
  const args = ['-b', cluster.bootstrapServers, '-t', 'orders', '-e', ...format];
  const theirs = await runCommand('kcat', ['-C', ...args]);
  const group = ['-G', `group-${++groups}`, '--offsets-storage', 'kafka', '--execute'];
  const ours = await zkconsumer(['consume', ...group, ...args]);
  expect(ours.stdout).toContain('größe');
  // A message does not know its broker here.
  expect(ours.stdout).toBe(theirs.stdout.replaceAll(/"broker":\d+,/g, ''));
});
