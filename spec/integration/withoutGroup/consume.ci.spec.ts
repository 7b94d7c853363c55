import { Writable } from 'node:stream';
import zlib from 'node:zlib';

import type { EmbeddedCluster } from '../../../lib/testing';
import { startCluster } from '../../support/cluster/startCluster';
import { flipped } from '../../support/flipped';
import { waitFor } from '../../support/waitFor';
import { containing, startZkconsumer, zkconsumer, zkconsumerWith } from '../../support/zkconsumer';

const HOUR_MS = 3_600_000;
const NOW_MS = Date.now();

/** One message per character, an hour apart. The last one is an hour old. */
function fill(cluster: EmbeddedCluster, partition: number, text: string): void {
  const timestampOf = (n: number): number => NOW_MS - (text.length - n) * HOUR_MS;
  cluster.produce(
    'orders',
    Array.from(text, (value, n) => ({ value, partition, timestampMs: timestampOf(n) })),
  );
}

function sorted(stdout: string): string {
  return stdout.split('\n').sort().join('');
}

describe.each(['-b', '--zookeeper'])('zkconsumer consume %s without --group', (option) => {
  let cluster: EmbeddedCluster;
  let consume: string;

  beforeEach(async () => {
    cluster = await startCluster({ kafka: '3.9', topics: { orders: 3 } });
    consume = `consume ${option} ${option === '-b' ? cluster.bootstrapServers : cluster.zookeeperConnect} -t orders`;
    fill(cluster, 0, 'abcd');
    fill(cluster, 1, 'xy');
  });

  afterEach(() => cluster.stop());

  it.each([
    ['-e', 'abcdxy'],
    ['-e --from-beginning', 'abcdxy'],
    ['-e -o beginning', 'abcdxy'],
    ['-e -o end', ''],
    ['-e -o 1', 'bcdy'],
    ['-e -o 3', 'd'],
    ['-e -o -1', 'dy'],
    ['-e -o -3', 'bcdxy'],
    ['-e -o beginning -p 1,2', 'xy'],
    ['-o 1 -p 0 -c 2', 'bc'],
    [`-e -o s@${NOW_MS - 3 * HOUR_MS}`, 'bcdxy'],
    [`-e -o s@${new Date(NOW_MS - HOUR_MS).toISOString()}`, 'dy'],
    ['-e -o s@2h30m', 'cdxy'],
  ])('%s prints "%s"', async (options, text) => {
    const { code, stdout, stderr } = await zkconsumer(`${consume} ${options}`);
    expect([code, sorted(stdout), stderr]).toEqual([0, text, '']);
  });

  it.each(['3', `s@${NOW_MS - HOUR_MS}`])('waits for the log to reach %s', async (start) => {
    const running = startZkconsumer(`${consume} -p 0 -p 2 -o ${start} -c 2`);
    await waitFor(() => running.stdout !== '', { description: 'the first message' });
    fill(cluster, 2, 'klmn');
    expect([await running.exited, running.stdout]).toEqual([0, 'd\nn\n']);
  });

  it('writes whole batches with -c, and cuts the last one', async () => {
    const writes: string[] = [];
    const stdout = new Writable({
      write(data: Buffer, _encoding, done) {
        writes.push(String(data));
        done();
      },
    });
    const { code } = await zkconsumer(`${consume} -p 0 -o beginning -c 3`, { stdout });
    expect([code, writes]).toEqual([0, ['a\nb\nc\n']]);
  });

  it('decompresses only the message that it prints with -c 1', async () => {
    for (let n = 0; n < 3; n++)
      cluster.produce('orders', [{ partition: 2, value: 'x'.repeat(900_000) }], { compression: 'gzip' });
    const gunzip = jest.spyOn(zlib, 'gunzipSync');
    try {
      const { stdout } = await zkconsumer(`${consume} -p 2 -o beginning -c 1 -f %S`);
      expect([stdout, gunzip.mock.calls.length]).toEqual(['900000', 1]);
    } finally {
      gunzip.mockRestore();
    }
  });

  it('prints each topic intact while a write for another one is waiting', async () => {
    cluster.createTopic('payments');
    cluster.produce('payments', ['p', 'q', 'r']);
    let printed = '';
    const stdout: Writable = new Writable({
      write(data: Buffer, _encoding, done) {
        const isReady = (): boolean => printed !== '' || stdout.writableLength > data.length;
        void waitFor(isReady, { description: 'the write for the other topic' }).then(() => {
          printed += String(data);
          done();
        }, done);
      },
    });
    const { code } = await zkconsumer(`${consume},payments -p 0 -e`, { stdout });
    expect([code, sorted(printed)]).toEqual([0, 'abcdpqr']);
  });

  it('ignores what the file says about a group', async () => {
    const file = { 'group.id': 'billing', 'enable.auto.commit': true, 'session.timeout.ms': 9_000 };
    for (let run = 0; run < 2; run += 1) {
      const printed = await zkconsumerWith(file, `${consume} -e -p 1 --from-beginning`);
      expect(printed).toEqual({ code: 0, stdout: 'x\ny\n', stderr: '' });
    }
  });

  it.each([
    [' latest ', 'abcdxy'],
    ['by_duration:PT2H30M', 'cdxy'],
  ])('with -e and auto.offset.reset=%s in the file, prints "%s"', async (reset, text) => {
    const { code, stdout } = await zkconsumerWith({ 'auto.offset.reset': reset }, `${consume} -e`);
    expect([code, sorted(stdout)]).toEqual([0, text]);
  });

  it('exits with 130 if Ctrl-C comes before the end', async () => {
    const stdout = new Writable({
      write(_data, _encoding, done) {
        void running.stop();
        done();
      },
    });
    const running = startZkconsumer(`${consume} -e`, { stdout });
    expect(await running.exited).toBe(130);
  });

  it('fails with -e for a partition that does not exist', async () => {
    expect(await zkconsumer(`${consume} -e -p 3`)).toMatchObject({
      code: 1,
      stderr: containing('orders/3 does not exist: the topic has the partitions 0 to 2'),
    });
  });
});

describe('zkconsumer consume without --group', () => {
  it('adds base64 to the JSON only for bytes that are not UTF-8', async () => {
    await using cluster = await startCluster({ kafka: '3.9', topics: { orders: 1 } });
    const binary = Buffer.of(0, 0xff, 0xc3);
    const text = { key: 'id', value: Buffer.from('é') };
    cluster.produce('orders', [
      { key: 'k', value: '5 €', headers: [text] },
      {
        key: binary,
        value: '5 €',
        headers: [text, { key: 'trace', value: binary }, { key: 'none', value: null }],
      },
      { value: binary },
    ]);
    const { stdout } = await zkconsumer(`consume -b ${cluster.bootstrapServers} -t orders -e -J`);
    const [plain, mixed, avro] = stdout
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line) as object);
    expect(Object.keys(plain ?? {}).join()).toBe('topic,partition,offset,tstype,ts,headers,key,payload');
    expect(mixed).toMatchObject({
      payload: '5 €',
      key_base64: 'AP/D',
      headers_base64: ['id', 'w6k=', 'trace', 'AP/D', 'none', null],
    });
    expect(mixed).not.toHaveProperty('payload_base64');
    expect(avro).toMatchObject({ key: null, payload: binary.toString(), payload_base64: 'AP/D' });
  });

  it('fails for a time if the brokers have no timestamps', async () => {
    await using cluster = await startCluster({ kafka: '0.8', topics: { orders: 1 } });
    cluster.produce('orders', ['a']);
    expect(
      await zkconsumer(`consume --zookeeper ${cluster.zookeeperConnect} -t orders -o s@0`),
    ).toMatchObject({
      code: 1,
      stdout: '',
      stderr: containing('0.10.1'),
    });
  });

  it.each([
    ['-o stored', '--offset: got "stored"'],
    ['-o 1.5', '--offset: got "1.5"'],
    ['-o s@1772352000', 'not seconds: s@1772352000000'],
    ['-o s@', '--offset: got "s@"'],
    ['-o s@2026-02-30', '--offset: got "s@2026-02-30"'],
    ['-o s@99999999999999999', '--offset: got "s@99999999999999999"'],
    ['-p first', '--partition: got "first"'],
    ['-p 0 -G g', '--partition does not work with --group'],
    ['-o 0 -G g', '--offset does not work with --group'],
    ['-G g', '--group needs --dry-run'],
    ['-G g --execute --dry-run', 'not both'],
    ['--execute', 'need --group'],
    ['-o 0 --from-beginning', 'Give either --offset or --from-beginning'],
  ])('refuses %s', async (options, text) => {
    await using cluster = await startCluster({ kafka: '3.9' });
    const printed = await zkconsumer(`consume -b ${cluster.bootstrapServers} -t orders ${options}`);
    expect(printed).toMatchObject({ code: 2, stderr: containing(text) });
  });
});

it('-c succeeds if the message after its last one is damaged', async () => {
  await using cluster = await startCluster({ kafka: '3.9', topics: { orders: 1 }, taps: true });
  for (const value of ['a', 'b', 'to-be-damaged']) cluster.produce('orders', [value]);
  cluster.taps.of(1).tamper = (response) => flipped(response, 'to-be-damaged');
  const consume = `consume -b ${cluster.bootstrapServers} -t orders -o beginning`;
  expect(await zkconsumer(`${consume} -c 2`)).toEqual({ code: 0, stdout: 'a\nb\n', stderr: '' });
  expect(await zkconsumer(`${consume} -c 3`)).toEqual({
    code: 1,
    stdout: 'a\nb\n',
    stderr: containing('MESSAGE_CORRUPT'),
  });
});
