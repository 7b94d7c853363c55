import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';

import { formatOffsets, loadOffsets } from '../../../lib/admin';
import { silentLogger } from '../../../lib/common/logger';

const OFFSETS = [
  { topic: 'orders', partition: 0, nextOffset: 12 },
  { topic: 'orders', partition: 1, nextOffset: 0 },
];
const CLEAN = formatOffsets(OFFSETS);
const folder = mkdtempSync(path.join(tmpdir(), 'offsets-'));
afterAll(() => rmSync(folder, { recursive: true }));

function load(content: string | Buffer, warn: (message: string) => void = () => undefined): Promise<unknown> {
  const file = path.join(folder, 'offsets.csv');
  writeFileSync(file, content);
  return loadOffsets(file, 'billing', { logger: { ...silentLogger, warn } });
}

it.each<[string, string | Buffer]>([
  ['its own format', CLEAN],
  ['JSON', JSON.stringify(OFFSETS, null, 2)],
  ['a byte order mark and CRLF', `\ufeff${CLEAN.replaceAll('\n', '\r\n')}`],
  ['UTF-16', Buffer.from(`\ufeff${CLEAN}`, 'utf16le')],
  ['a spreadsheet', 'sep=;\nTopic;Partition;Offset;\n"orders";"0";"12";\n;;;\n"orders";"1";"0";'],
  ['tabs, spaces and comments', '# before the release\n\norders\t0\t12\n  orders , 1 , 0  \norders 1 0'],
  ['columns in another order', 'Offset,Topic,Partition,Note\n12,orders,0,checked\n0,orders,1,'],
  ['titles above a header', `Offsets of billing,,\nas of 1 March 2026\nTopic,Partition,Offset\n${CLEAN}`],
  ['a header in a comment', `# topic, partition, and offset\n${CLEAN}`],
  ['numbers as pandas saves them', 'orders,0.0,12.0\norders,1.0,0.0'],
  [
    'the same with an index',
    ',topic,partition,offset\n0,orders,0.0,12.0\n1,orders,1.0,0.0\n2,orders,2.0,-1.0',
  ],
  ['decimal commas', 'orders;0;12,00\norders;1;0,00'],
  ['a row of sums', `${CLEAN}Total,,12`],
  ['a row of sums below a group', 'old,orders,0,12\nold,orders,1,0\nGrand Total,,,"1,200"'],
  ['separators within quotes', 'Note;Topic;Partition;Offset\n"a, b; c";orders;0;12\n;orders;1;0'],
  ['JSON with other fields', JSON.stringify(OFFSETS.map((at) => ({ ...at, more: [{ text: '"],\\' }, 1] })))],
  [
    'the output of rpk group describe, with an empty partition',
    [
      'GROUP                  billing',
      'COORDINATOR-NODE       1',
      'COORDINATOR-PARTITION  __consumer_offsets/7',
      'STATE                  Empty',
      'BALANCER               ',
      'MEMBERS                0',
      'TOTAL-LAG              13',
      '',
      'TOPIC   PARTITION  CURRENT-OFFSET  LOG-START-OFFSET  LOG-END-OFFSET  LAG   MEMBER-ID  CLIENT-ID  HOST',
      'orders  0          12              0                 20              8',
      'orders  1          0               0                 0               -',
      'orders  2          -               0                 5               5',
    ].join('\n'),
  ],
  ['several groups', 'other,orders,0,99\nbilling,orders,0,12\nbilling,orders,1,0\n'],
  [
    'ExportZkOffsets of another group',
    '/consumers/old/offsets/orders/0:12\n/consumers/old/offsets/orders/1:0\n',
  ],
])('an offsets file is read correctly: %s', async (_, content) => {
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
  [
    'TOPIC,PARTITION,LOG-END-OFFSET,LAG\norders,0,100,90',
    'no column of committed offsets, only "LOG-END-OFFSET", "LAG"',
  ],
  ['topic,partition,Last offset\norders,0,100', 'no column of committed offsets'],
  ['topic,partition,Committed,Offset\norders,0,1,2', '"Committed", "Offset". Rename the right one'],
  ['topic,partition,Offset,Offset (fixed)\norders,0,1,2', 'names 2 columns of offsets'],
  ['topic,Topic name,partition,offset\na,b,0,1', 'names 2 columns of topics'],
  ['Topic Partition End offset Lag\norders 0 100 90', 'Separate the columns with commas'],
  ['Topic Partition Committed End\norders 0           100', 'line 2 has 3 fields; expected 4'],
  ['TOPIC PARTITION CURRENT-OFFSET LOG-END-OFFSET LAG\norders 0    50 -', 'line 2 has 4 fields; expected 5'],
  ['TOPIC PARTITION CURRENT-OFFSET LOG-END-OFFSET LAG HOST\norders 0    50 50 -', 'line 2 has 5 fields'],
  ['# Topic,Partitions,End offset\norders,0,50', 'names no column of committed offsets'],
  ['topic,partition,committed,end\norders,0,,100', 'the offset is ""'],
  [
    'group,topic,partition,offset\nbilling,orders,0,-\nother,orders,0,9',
    'it contains no offsets; 2 rows are left out',
  ],
  ['orders,0,"1,156"', 'line 1: the offset is "1,156"'],
  [
    'orders,0,5\norders,1,1,156',
    'line 2 has 4 fields; expected topic,partition,offset, with the offset in plain',
  ],
  ['Offsets,,\norders,0,1', 'line 1 is "Offsets,,"; expected topic,partition,offset. If it is a title'],
  ['Offsets of billing\norders,0,1', 'If it is a title'],
  ['orders,0,12.000', 'line 1: the offset is "12.000"'],
  ['orders,0.5,12.5', /the partition is "0.5"; .* in plain digits$/],
  ['orders,0,5\n,1,5', 'line 2: the topic is ""'],
  ['orders,0,5\norders,,5', 'line 2: the partition is ""'],
  ['{"orders":1}', 'it contains a JSON object'],
  [`// saved today\n${JSON.stringify(OFFSETS)}`, /line 1: the topic is "\/\/"/],
  ['[{"topic":"t","partition":0,"nextOffset":1}', 'the JSON is malformed'],
  ['[{"topic":"t","partition":0,"nextOffset":1}][]', 'the JSON is malformed'],
  ['[]', 'it contains no offsets'],
  ['[null]', 'entry 1: expected { topic, partition, nextOffset }'],
])('an invalid offsets file is rejected with the reason: %j', async (content, reason) => {
  await expect(load(content)).rejects.toThrow(reason);
});

it.each([
  ['Topic,Partition,Committed,End offset,Lag', 'orders,0,12,100,88'],
  ['topic_name;partition_id;log_end_offset;offset_committed', 'orders;0;100;12'],
  ['groupId,topic,partition,startOffset,currentOffset', 'billing,orders,0,3,12'],
  ['Owner\tTopic\tPartition\tOffset\tEnd', '\torders\t0\t12\t100'],
  ['Group Topic Pid Offset logSize Lag Owner', 'billing orders 0 12 100 88 none'],
  [
    'GROUP, TOPIC, PARTITION, CURRENT OFFSET, LOG END OFFSET, LAG, OWNER',
    'billing, orders, 0, 12, 100, 88, a',
  ],
  ['GROUP TOPIC PARTITION NEW-OFFSET', 'billing orders 0 12'],
  [
    'TOPIC PARTITION CURRENT-OFFSET LOG-END-OFFSET LAG CONSUMER-ID HOST CLIENT-ID',
    'orders 0 12 100 88 a-1/10.0.0.1 a',
  ],
  [
    'GROUP TOPIC PARTITION CURRENT-OFFSET LOG-END-OFFSET LAG OWNER STORE LAG-SECONDS MARKS',
    'billing orders 0 12 - - - kafka - unowned,out-of-range (no leader)',
  ],
  ['TOPIC PART OFFSET END LAG OWNER LAG-S MARKS', 'orders 0 12 100 88 - 5 unowned,out-of-range'],
])('every column of the header %j is recognized', async (header, row) => {
  const warn = jest.fn();
  expect(await load(`${header}\n${row}`, warn)).toEqual(OFFSETS.slice(0, 1));
  expect(warn).not.toHaveBeenCalled();
});

it.each([
  `${CLEAN}Total,,12`,
  `${CLEAN}"Grand Total";"";"12"`,
  `Total,,12\n${CLEAN}`,
  'billing,orders,0,12\nbilling,orders,1,0\nTotal,,1,12',
  ',topic,partition,offset\n0,orders,0,12\n1,orders,1,0\nTotal,ordersorders,1,12',
])('the row of totals in %j is skipped with a warning', async (content) => {
  const warn = jest.fn();
  expect(await load(content, warn)).toEqual(OFFSETS);
  expect(warn.mock.calls.join()).toContain('1 row is left out: 1 with a total');
});

it.each([
  `${CLEAN}Total,1,12`,
  `${CLEAN}Total,1.0,12.0`,
  `${CLEAN}All,1,12.0`,
  `${CLEAN}Total,12`,
  `${CLEAN}Total: 12`,
  `${CLEAN}Grand total 12`,
  `${CLEAN}orders Total,1,99`,
  `${CLEAN},,12`,
  `${CLEAN}Summe,,12`,
  `${CLEAN}合计,1,12`,
  'orders,0,0\norders,1,0\nTotal,1,0.0',
  'a,0,1\na,1,2\nSubtotal,1,3\nb,0,4\nb,1,5\nSubtotal,1,9\nTotal,2,12',
  'billing,orders,0,12\nbilling,orders,1,0\nTotal,1,12',
  'Topic Partition Offset Lag\norders 0 12 1\nTotal 12 2',
])('the unusual total in %j is rejected with its line number', async (content) => {
  await expect(load(content)).rejects.toThrow(/: line 3\b/);
});

it('a topic named "1.0" is not mistaken for a number', async () => {
  expect(await load('1.0,0.0,5.0')).toEqual([{ topic: '1.0', partition: 0, nextOffset: 5 }]);
});

it('a topic named "total" is not mistaken for a row of totals', async () => {
  expect(await load('orders,0,5\ntotal,0,5')).toHaveLength(2);
  expect(await load('orders,0,5\ntotal,0,5\ntotal,1,10')).toHaveLength(3);
  expect(await load('orders,0,5\ntotal,1,7')).toHaveLength(2);
});

it.each([
  ['old,orders,0,1', [expect.stringContaining('of group "old"; they are used for "billing"')]],
  [
    'old,orders,0,1\nbilling,orders,0,1',
    [expect.stringContaining('1 row is left out: 1 of another group (line 1)')],
  ],
  [
    'topic,partition,offset,Note,Commit time\norders,0,1',
    [expect.stringContaining('unknown columns are ignored: "Note", "Commit time"')],
  ],
  [
    `Offsets\ntopic,partition,offset\n${CLEAN}${CLEAN}orders,2,-\nTotal,,24`,
    [
      expect.stringContaining(
        '5 rows are left out: 1 with a title (line 1), 2 repeating an earlier row (first in line 5), ' +
          '1 without a committed offset (line 7), 1 with a total (line 8)',
      ),
    ],
  ],
  [CLEAN, []],
])(
  'skipped rows, unknown columns and offsets of another group cause warnings: %j',
  async (content, expected) => {
    const warnings: string[] = [];
    await load(content, (message) => warnings.push(message));
    expect(warnings).toEqual(expected);
  },
);

// The long line at the end would be another error.
it.each([
  ['2026-01-01 12:00:00 INFO some line of a log\n', 'line 1 is "2026-01-01'],
  ['a,b,c\n', 'line 1: the partition is "b"'],
  ['[{},', 'the JSON is malformed'],
  ['[', 'the JSON is malformed'],
  ['{"level":30}\n', 'the JSON is malformed'],
  ['a,', 'line 1 is too long'],
])('a large file that repeats %j is rejected with the reason', async (piece, reason) => {
  await expect(load(piece.repeat(1000) + 'x'.repeat(100_000))).rejects.toThrow(reason);
});

describe('log ids', () => {
  const ID = 'MkU3OEVBNTcwNTJENDM2Qg/id:PreZO890S7uZJlD5icjHIQ+zk:1767225600000:1767312000000';
  const EXPORTED = [
    ...OFFSETS.map((at) => ({ ...at, logId: ID })),
    { topic: 'refunds', partition: 0, nextOffset: 3, logId: '/deleted' },
    { topic: 'refunds', partition: 1, nextOffset: 4 },
  ];
  const LINES = [
    'orders,0,12',
    'orders,1,0',
    'refunds,0,3',
    'refunds,1,4',
    `# log-id orders ${ID}`,
    '# log-id refunds/0 /deleted',
  ];
  const saved = (lines: readonly string[], row: (cells: string[]) => string): string =>
    lines.map((line) => row([...line.split(','), '', ''].slice(0, 3))).join('\r\n');

  it('follow the rows as comments, for a topic or for a partition', () => {
    expect(formatOffsets(EXPORTED)).toBe(`${LINES.join('\n')}\n`);
  });

  it.each([
    ['CSV', LINES.join('\n')],
    ['JSON', JSON.stringify(EXPORTED)],
    ['JSON with null for a missing one', JSON.stringify(EXPORTED.map((at) => ({ logId: null, ...at })))],
    ['a sorted file with padded comments', `\ufeff${saved([...LINES].sort(), (cells) => cells.join())}`],
    ['quoted cells', saved(LINES, (cells) => cells.map((cell) => `"${cell}"`).join(';'))],
    ['indented lines that end in CR', LINES.map((line) => `  ${line}`).join('\r')],
    [
      'a table that starts in column B',
      saved(['topic,partition,offset', ...LINES], (cells) => `\t${cells.join('\t')}\t`),
    ],
  ])('are read from %s', async (_, content) => {
    expect(await load(content)).toEqual(EXPORTED);
  });

  it.each([
    [`${CLEAN}# log-id orders`, 'the comment "# log-id orders" is damaged'],
    [`${CLEAN}# log-id orders MkU3OEVB`, 'is damaged'],
    [`${CLEAN}# log-id orders c/id:a\n# log-id orders c/id:b`, 'the comments give orders two log ids'],
    [JSON.stringify([{ ...OFFSETS[0], logId: 7 }]), 'the logId of orders/0 is damaged'],
  ])('are not ignored in the damaged file %j', async (content, reason) => {
    await expect(load(content)).rejects.toThrow(reason);
  });
});

describe("ConsumerOffsetChecker's output", () => {
  const LOG = '[2017-01-02 03:04:05,678] WARN This tool is old. (kafka.tools.ConsumerOffsetChecker$)';
  const withRow = (row: string): string =>
    [
      ...Array<string>(6).fill(LOG),
      'SLF4J: There are several bindings.',
      'log4j:WARN There is no appender.',
      'Group   Topic  Pid Offset logSize Lag Owner',
      'billing orders 0   12     100     88  none',
      LOG,
      row,
      'BROKER INFO',
      '1 -> kafka1:9092',
      '2 -> ::1:9092',
      LOG,
    ].join('\r\n');

  it('may have log lines anywhere, and a list of brokers', async () => {
    const warnings: string[] = [];
    expect(await load(withRow('billing orders 1 0 5 5 none'), (text) => warnings.push(text))).toEqual(
      OFFSETS,
    );
    expect(warnings).toEqual([
      expect.stringContaining(
        '10 with a log message (first in line 1), 3 of the list of brokers (first in line 13)',
      ),
    ]);
  });

  it('causes a warning if a partition had no leader', async () => {
    const warn = jest.fn();
    expect(await load(withRow('No broker for partition orders - 1'), warn)).toEqual(OFFSETS.slice(0, 1));
    expect(warn).toHaveBeenCalledWith(expect.stringContaining('without a leader (line 12)'));
  });

  it.each([
    'billing orders 1 5 5 none',
    'billing orders 1 O 5 5 none',
    `billing orders 1 0${LOG}`,
    `${LOG}billing orders 1 0 5 5 none`,
  ])('is refused with the damaged row %s', async (row) => {
    await expect(load(withRow(row))).rejects.toThrow('line 12');
  });
});
