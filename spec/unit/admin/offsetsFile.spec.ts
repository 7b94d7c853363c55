import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';

import { formatOffsets, loadOffsets } from '../../../lib/admin';

const OFFSETS = [
  { topic: 'orders', partition: 0, nextOffset: 12 },
  { topic: 'orders', partition: 1, nextOffset: 0 },
];
const CLEAN = formatOffsets(OFFSETS);
const folder = mkdtempSync(path.join(tmpdir(), 'offsets-'));
afterAll(() => rmSync(folder, { recursive: true }));

function load(content: string | Buffer): Promise<unknown> {
  const file = path.join(folder, 'offsets.csv');
  writeFileSync(file, content);
  return loadOffsets(file, 'billing');
}

it.each<[string, string | Buffer]>([
  ['its own format', CLEAN],
  ['JSON', JSON.stringify(OFFSETS, null, 2)],
  ['a byte order mark and CRLF', `\ufeff${CLEAN.replaceAll('\n', '\r\n')}`],
  ['UTF-16', Buffer.from(`\ufeff${CLEAN}`, 'utf16le')],
  ['a spreadsheet', 'sep=;\nTopic;Partition;Offset;\n"orders";"0";"12";\n;;;\n"orders";"1";"0";'],
  ['tabs, spaces and comments', '# before the release\n\norders\t0\t12\n  orders , 1 , 0  \norders 1 0'],
  ['columns in another order', 'Offset,Topic,Partition,Note\n12,orders,0,checked\n0,orders,1,'],
  ['several groups', 'other,orders,0,99\nbilling,orders,0,12\nbilling,orders,1,0\n'],
  [
    'ExportZkOffsets of another group',
    '/consumers/old/offsets/orders/0:12\n/consumers/old/offsets/orders/1:0\n',
  ],
])('reads %s', async (_, content) => {
  expect(await load(content)).toEqual(OFFSETS);
});

it.each([
  ['', 'it contains no offsets'],
  ['orders,0,1\norders,1', 'line 2 has 2 fields; expected topic,partition,offset'],
  ['orders,0,1.2E+11', 'line 1: the offset is "1.2E+11"'],
  ['orders;0;1,200', 'line 1: the offset is "1,200"'],
  ['orders,0,9007199254740992', 'the offset is'],
  ['orders,-1,5', 'the partition is "-1"'],
  ['../x,0,5', 'the topic is "../x"'],
  ['orders,0,1\norders,0,2', 'line 2: orders/0 already has the offset 1'],
  ['a,orders,0,1\nb,orders,0,2', 'several groups; choose one of "a", "b"'],
  ['topic,partition,offset\norders,0,1,200', 'line 2 has 4 fields; expected 3'],
  ['TOPIC PARTITION CURRENT-OFFSET NEW-OFFSET', 'names 2 columns of offsets'],
  ['[null]', 'entry 1: expected { topic, partition, nextOffset }'],
])('refuses %j', async (content, reason) => {
  await expect(load(content)).rejects.toThrow(reason);
});
