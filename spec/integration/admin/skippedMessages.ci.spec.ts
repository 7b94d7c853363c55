import { Readable } from 'node:stream';

import { GroupAdmin } from '../../../lib/admin';
import { startCluster, type Started } from '../../support/cluster/startCluster';
import { ZookeeperAdmin } from '../../support/cluster/ZookeeperAdmin';
import { keywords, withKeywords } from '../../support/keywords';
import {
  BATCH_ATTRIBUTES_AT,
  BATCH_LENGTH_AT,
  BATCH_RECORDS_AT,
  CONTROL_BIT,
  finishBatch,
  TRANSACTIONAL_BIT,
} from '../../support/records/encodeBatch';
import { columnsOf, containing, exportedRows, LONG_TIMEOUT, zkconsumer } from '../../support/zkconsumer';

/* What resets and imports do about unread messages. The group starts at offset 5 of t/0, and has no offset in t/1. */

let cluster: Started;

/** Writes the offsets 0 to 9 of both partitions. Each offset is also the hour of its message, in UTC. */
function produce(): void {
  for (const partition of [0, 1]) {
    for (let hour = 0; hour < 10; hour++)
      cluster.produce('t', [{ partition, value: 'x', timestampMs: Date.UTC(2020, 0, 1, hour) }]);
  }
}

function recreate(): void {
  cluster.deleteTopic('t');
  cluster.createTopic('t', { partitions: 2 });
  produce();
}

/** Turns the batch whose only value is "marker" into a transaction marker, which embedded brokers cannot write. */
function withMarker(response: Buffer): Buffer {
  // In the record, the value follows six fields of one byte and a key of four.
  const start = response.indexOf('marker') - 10 - BATCH_RECORDS_AT;
  if (start < 0) return response;
  const batch = response.subarray(start, start + 12 + response.readInt32BE(start + BATCH_LENGTH_AT));
  batch.writeInt16BE(TRANSACTIONAL_BIT | CONTROL_BIT, BATCH_ATTRIBUTES_AT);
  finishBatch(batch);
  return response;
}

function run(line: string, { store = 'zookeeper', input = '' } = {}): ReturnType<typeof zkconsumer> {
  const where = `--zookeeper ${cluster.zookeeperConnect} -b ${cluster.bootstrapServers} --offsets-storage ${store}`;
  return zkconsumer(`${line} ${where} -G g`, { stdin: Readable.from([Buffer.from(input)]) });
}

function reset(options: string): ReturnType<typeof zkconsumer> {
  return run(`reset-offsets ${options} --execute`);
}

async function offsets(): Promise<string> {
  return exportedRows(await run('export-offsets'));
}

beforeEach(async () => {
  cluster = await startCluster({ kafka: '4', topics: { t: 2, other: 1 }, taps: true });
  produce();
  await reset('-t t:0 --to-offset 5');
});

afterEach(() => cluster.stop());

describe('a reset by time', () => {
  it.each([
    ['--to-datetime 2020-01-01T06:00 --execute', '1 unread message'],
    ['--to-datetime 2020-01-01T08:00Z --execute', '3 unread messages'],
    ['--to-datetime 2020-01-01T08:00Z --dry-run', '3 unread messages'],
    ['--by-duration 1h --execute', '5 unread messages'],
  ])('is refused with %s, which would skip %s', async (options, count) => {
    const { code, stdout, stderr } = await run(`reset-offsets -t t:0 ${options}`);
    expect(stderr).toMatch(keywords(`would skip ${count} in t/0 … --skip-unread`));
    expect(stderr).not.toContain('--topic');
    expect([code, stdout, await offsets()]).toEqual([2, '', 't,0,5\n']);
  });

  it('names the partitions that skip nothing, including those without an offset', async () => {
    await reset('-t t:1 --to-latest');
    const { stderr } = await reset('-t t,other --to-datetime 2020-01-01T08:00Z');
    const selection = /select instead (.*)/.exec(stderr)?.[1];
    expect(selection).toBe('--topic other:0 --topic t:1');
    expect(await reset(`${selection} --to-datetime 2020-01-01T08:00Z`)).toMatchObject({ code: 0 });
    expect(await offsets()).toBe('other,0,0\nt,0,5\nt,1,8\n');
  });

  it.each([
    ['2020-01-01T08:00Z --skip-unread', 8],
    ['2020-01-01T03:00-05 --skip-unread', 8],
    ['2020-01-01T06:00+01:00', 5],
    ['2020-01-01T02:00', 2],
    ['2020-01-01', 0],
  ])('to %s moves the group from 5 to %i, and prints the time in UTC', async (time, offset) => {
    expect(await reset(`-t t:0 --to-datetime ${time}`)).toMatchObject({
      code: 0,
      stderr: containing(`The time is 2020-01-01T0${offset}:00:00.000Z (UTC).`),
    });
    expect(await offsets()).toBe(`t,0,${offset}\n`);
  });

  it('prints the instant of a duration', async () => {
    const before = Date.now();
    const { stderr } = await reset('-t t:0 --by-duration 1h --skip-unread');
    const now = Date.parse(/The time is (\S+)/.exec(stderr)?.[1] ?? '') + 3_600_000;
    expect(now).toBeGreaterThanOrEqual(before);
    expect(now).toBeLessThanOrEqual(Date.now());
    expect(await offsets()).toBe('t,0,10\n');
  });

  it('needs skipUnread in GroupAdmin', async () => {
    const where = {
      'zookeeper.connect': cluster.zookeeperConnect,
      'bootstrap.servers': cluster.bootstrapServers,
    };
    const admin = new GroupAdmin(where, LONG_TIMEOUT);
    const options = { topics: 'all', to: new Date('2020-01-01T08:00Z') } as const;
    await expect(admin.resetOffsets('g', options)).rejects.toMatchObject({
      code: 'CONFIG_INVALID',
      message: containing('11 unread messages in t/0, t/1'),
    });
    const { partitions } = await admin.resetOffsets('g', { ...options, skipUnread: true });
    expect(partitions.map(({ skipped }) => skipped)).toEqual([3, 8]);
  });

  it('may pass deleted messages, but no others', async () => {
    cluster.deleteRecords('t', 0, 7);
    expect(await reset('-t t:0 --to-datetime 2020-01-01T08:00')).toMatchObject({ code: 2 });
    expect(await reset('-t t:0 --to-datetime 2020-01-01T02:00')).toMatchObject({ code: 0 });
    expect(await offsets()).toBe('t,0,7\n');
  });

  it('may pass a transaction marker', async () => {
    cluster.taps.of(1).tamper = withMarker;
    cluster.produce('other', [{ value: 'old', timestampMs: 1 }]);
    cluster.produce('other', [{ key: Buffer.of(0, 0, 0, 1), value: 'marker', timestampMs: 1 }]);
    cluster.produce('other', ['new']);
    await reset('-t other --to-offset 0');
    expect(await reset('-t other --by-duration 1h')).toMatchObject({ code: 2 });
    await reset('-t other --to-offset 1');
    expect((await reset('-t other --by-duration 1h')).stderr).toContain('skip 0 unread messages');
    expect(await offsets()).toContain('other,0,2\n');
  });

  it('is refused if it cannot read the messages that it would pass', async () => {
    cluster.failNextRequest({ api: 'Fetch', errorCode: 'TOPIC_AUTHORIZATION_FAILED', times: 100 });
    expect(await reset('-t t:0 --to-datetime 2020-01-01T08:00')).toMatchObject({
      code: 2,
      stderr: containing('3 unread messages'),
    });
  });

  it('lets a group without offsets start anywhere, and counts the messages before that', async () => {
    await run('delete-group --execute');
    expect(await reset('-t t --to-datetime 2020-01-01T08:00')).toMatchObject({
      code: 0,
      stderr: containing('skip 16 unread messages'),
    });
    expect(await offsets()).toBe('t,0,8\nt,1,8\n');
  });

  it('does not skip the messages of a topic that it adds to a group', async () => {
    await reset('-t other --to-offset 0');
    await run('delete-offsets -t t --execute');
    expect(await reset('-t t --to-datetime 2020-01-01T08:00')).toMatchObject({
      code: 2,
      stderr: containing('16 unread messages in t/0, t/1,'),
    });
    expect(await offsets()).toBe('other,0,0\n');
  });

  it('has advice that leaves no partition without an offset', async () => {
    const { stderr } = await reset('-t t --to-datetime 2020-01-01T02:00');
    await reset(`${/select instead (.*)/.exec(stderr)?.[1]} --to-datetime 2020-01-01T02:00`);
    await run(/reset-offsets .*/.exec(stderr)?.[0] ?? '');
    expect(await offsets()).toBe('t,0,2\nt,1,0\n');
  });

  it('does not skip the messages of a partition that has no offset yet', async () => {
    expect(await reset('-t t --to-datetime 2020-01-01T02:00')).toMatchObject({
      code: 2,
      stderr: containing('2 unread messages in t/1,'),
    });
    expect(await offsets()).toBe('t,0,5\n');
  });

  it('counts the offsets in the other store, which it would overwrite', async () => {
    const line = 'reset-offsets -t t:0 --to-datetime 2020-01-01T08:00 --execute';
    expect(await run(line, { store: 'kafka' })).toMatchObject({
      code: 2,
      stderr: containing('3 unread messages'),
    });
  });
});

describe('a file without log ids', () => {
  const load = (input: string, options = ''): ReturnType<typeof zkconsumer> =>
    run(`import-offsets --from-file - --execute${options}`, { input });

  it.each([
    ['t,0,9', '4 unread messages in t/0,'],
    ['t,0,5\nt,1,2', '2 unread messages in t/1,'],
  ])('is refused with %j, which would skip %s', async (input, what) => {
    expect(await load(input)).toMatchObject({ code: 2, stderr: containing(`would skip ${what}`) });
    expect(await offsets()).toBe('t,0,5\n');
    expect(await load(input, ' --skip-unread')).toMatchObject({ code: 0 });
    expect(await offsets()).toBe(`${input}\n`);
  });

  it('rewinds a group without a warning', async () => {
    const { stderr } = await load('t,0,2');
    expect([stderr, await offsets()]).toEqual([expect.not.stringContaining('Warning'), 't,0,2\n']);
  });

  it('may start anywhere in a store without offsets, with a warning', async () => {
    expect(
      await run('import-offsets --from-file - --execute', { store: 'kafka', input: 't,0,9' }),
    ).toMatchObject({
      code: 0,
      stderr: containing('no log id shows that the offsets for t/0 belong to this log'),
    });
  });

  it('with an offset beyond the end has advice that imports nothing of that topic', async () => {
    await run('delete-group --execute');
    const { code, stderr } = await load('other,0,0\nt,0,50\nt,1,3');
    expect([code, stderr]).toEqual([2, containing('t/0 ends at 10, not 50')]);
    await load('other,0,0\nt,0,50\nt,1,3', ` ${/select instead (.*)/.exec(stderr)?.[1]}`);
    await run(/reset-offsets .*/.exec(stderr)?.[0] ?? '');
    expect(await offsets()).toBe('other,0,0\nt,0,0\nt,1,0\n');
  });

  it('has the topics and partitions named that it lacks', async () => {
    await reset('-t t:1 -t other --to-earliest');
    expect((await load('t,0,2')).stderr).toContain(
      'the import has no offsets for other, t/1, so the group keeps',
    );
  });
});

it.each(['reset-offsets -t t:0 --by-duration 1h', 'import-offsets --from-file -'])(
  'a dry run of %s only warns of a skip while the group runs, because its commits lag behind',
  async (line) => {
    await using zookeeper = await ZookeeperAdmin.connect(cluster.zookeeperConnect);
    const registration = { version: 1, subscription: { t: 1 }, pattern: 'static', timestamp: '1' };
    await zookeeper.mkdirp('/consumers/g/ids');
    await zookeeper.create('/consumers/g/ids/g_1', JSON.stringify(registration), { ephemeral: true });
    const { code, stderr } = await run(`${line} --dry-run`, { input: 't,0,10' });
    expect([code, stderr]).toEqual([0, withKeywords('last commits … 5 unread messages … plan again')]);
    expect(stderr).not.toContain('--skip-unread');
  },
);

describe('a plan', () => {
  it.each([
    ['reset-offsets -t t:0 --to-earliest', '0 unread messages'],
    ['reset-offsets -t t:0 --shift-by 1', '1 unread message'],
    ['reset-offsets -t t --to-latest', '15 unread messages'],
    ['import-offsets --from-file - --dry-run --skip-unread', '4 unread messages'],
  ])('of %s says that it skips %s', async (line, count) => {
    const plan = await run(line, { input: 't,0,9' });
    expect(plan).toMatchObject({ code: 0, stderr: containing(`The new offsets skip ${count}.`) });
    expect(plan.stdout).not.toContain('recreated');
  });

  it('marks a recreated topic, and counts all its messages as unread', async () => {
    recreate();
    const plan = await run('reset-offsets -t t:0 --to-offset 7');
    expect(columnsOf(plan, 'CURRENT-OFFSET', 'NEW-OFFSET', 'MARKS')).toEqual(['5 7 recreated']);
    expect(plan.stderr).toContain('skip 7 unread messages');
  });
});

describe.each(['import-offsets', 'reset-offsets'])('%s --from-file for a recreated topic', (command) => {
  const copyToKafka = async (options = ''): ReturnType<typeof zkconsumer> =>
    run(`${command} --from-file - --execute${options}`, { store: 'kafka', input: await offsets() });
  const inKafka = async (): Promise<string> => exportedRows(await run('export-offsets', { store: 'kafka' }));

  beforeEach(recreate);

  it('refuses the exported offsets until the topic has been reset', async () => {
    const { code, stderr } = await copyToKafka();
    expect(stderr).toMatch(keywords('t/0 … created again … --to-earliest … --skip-unread'));
    expect([code, await offsets(), await inKafka()]).toEqual([2, 't,0,5\n', '']);

    await reset('-t t --to-earliest');
    expect(await copyToKafka()).toMatchObject({ code: 0 });
    expect(await inKafka()).toBe('t,0,0\nt,1,0\n');
  });

  it('names the recreation if the offsets are also beyond the end', async () => {
    const { stderr } = await run(`${command} --from-file - --dry-run`, { input: 't,0,50' });
    expect(stderr).toContain('created again');
  });

  it('takes them with --skip-unread', async () => {
    expect(await copyToKafka(' --skip-unread')).toMatchObject({ code: 0 });
    expect(await inKafka()).toBe('t,0,5\n');
  });
});
