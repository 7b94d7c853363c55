import { GroupAdmin } from '../../../lib/admin';

const SETTINGS = { 'bootstrap.servers': '127.0.0.1:1' };
const admin = new GroupAdmin(SETTINGS);

it.each<[string, () => unknown]>([
  ['name no cluster', () => new GroupAdmin({})],
  ['timeoutMs: got 0', () => new GroupAdmin(SETTINGS, { timeoutMs: 0 })],
  [
    'zookeeper.connect (--zookeeper) is missing',
    () => new GroupAdmin({ ...SETTINGS, 'offsets.storage': 'zookeeper' }),
  ],
  ['group: got ""', () => admin.deleteGroup('')],
  ['Did you mean "topic"?', () => admin.listGroups({ topics: 'a' } as never)],
  ['dryRun', () => admin.deleteGroup('g', { dryRun: true } as never)],
  ['skipUnread: got "false"', () => admin.importOffsets('g', [], { skipUnread: 'false' as never })],
  ['intervalMs: got -1', () => admin.watchGroup('g', { intervalMs: -1 }).next()],
  ['topics: got "orders"', () => admin.resetOffsets('g', { topics: 'orders' as never, to: 'latest' })],
  ['to: got', () => admin.resetOffsets('g', { topics: 'all', to: new Date(Number.NaN) })],
  ['to: got', () => admin.resetOffsets('g', { topics: 'all', to: { offset: 1, shiftBy: 1 } })],
  [
    'execute: got "false"',
    () => admin.resetOffsets('g', { topics: 'all', to: 'latest', execute: 'false' as never }),
  ],
  ['waitMs: got 0', () => admin.switchToCoordinator('g', { waitMs: 0 })],
  ['"wait"', () => admin.migrationStatus('g', { wait: true } as never)],
  [
    'the logId of t/0 is damaged',
    () => admin.importOffsets('g', [{ topic: 't', partition: 0, nextOffset: 1, logId: 'x' }]),
  ],
  ['nextOffset of t/0', () => admin.importOffsets('g', [{ topic: 't', partition: 0, offset: 1 } as never])],
])('GroupAdmin rejects invalid arguments before it connects: %s', async (text, call) => {
  await expect(Promise.resolve().then(call)).rejects.toThrow(text);
});

it('the error for an invalid offsets.storage hides a value that may be a password, but shows a typo', () => {
  const create = (storage: string) => () =>
    new GroupAdmin({ ...SETTINGS, 'offsets.storage': storage as never });
  expect(create('correct-horse-7')).toThrow(/offsets\.storage: .*hidden/);
  expect(create('correct-horse-7')).not.toThrow('correct-horse-7');
  expect(create('zookeper')).toThrow('"zookeper"');
});
