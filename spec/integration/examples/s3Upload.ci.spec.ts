// "Upload to S3" in docs/guide/processing.md, with the AWS SDK and a stand-in for S3.
import { randomBytes } from 'node:crypto';
import { gunzipSync } from 'node:zlib';

import type { EmbeddedCluster } from '../../../lib/testing';
import { NodeProcess } from '../../package/support/NodeProcess';
import { bundlePageProgram } from '../../real/support/bundleProgram';
import { startCluster } from '../../support/cluster/startCluster';
import { range } from '../../support/members/readOn';
import { blocksOf } from '../../support/pageCode';
import { replaced, sinkService, WINDOWS } from '../../support/sinkService';
import { waitFor } from '../../support/waitFor';
import { S3StandIn } from '../support/S3StandIn';

const [FILE_EXAMPLE = ''] = blocksOf('guide/processing.md', WINDOWS);
const [UPLOAD = ''] = blocksOf('guide/processing.md', 'Upload to S3');
const TO_THE_END = "until: 'end'";
const LONG_PERIOD = 'periodMs: 2 ** 31 - 1';
/** Numbers of values of 10 KB. The SDK's parts have 5 MiB, so a large window has three. */
const [SMALL, LARGE] = [10, 1_200];

let cluster: EmbeddedCluster;
let s3: S3StandIn;
let values: string[];

beforeEach(async () => {
  const brokerProperties = { 'group.initial.rebalance.delay.ms': '0' };
  cluster = await startCluster({ kafka: '4', topics: { orders: 1 }, brokerProperties });
  s3 = await S3StandIn.start();
  values = [];
});
afterEach(() => Promise.all([cluster.stop(), s3[Symbol.asyncDispose]()]));

function fill(count: number): void {
  for (const value of range(0, count).map(() => randomBytes(10_000).toString('base64'))) {
    values.push(value);
    cluster.produce('orders', [value]);
  }
}

async function start(options: string, change: (program: string) => string = String): Promise<NodeProcess> {
  const local = replaced(UPLOAD, 'new S3Client({', `$& ...${JSON.stringify(s3.clientOptions)},`);
  const example = replaced(FILE_EXAMPLE, 'periodMs: 3_600_000', options);
  const code = replaced(example, /^async function save.*?^\}$/ms, local.replaceAll('$', '$$$$'));
  const service = sinkService(code, { brokers: cluster.brokers, name: 'orders' });
  const file = await bundlePageProgram(change(service));
  return new NodeProcess([file], __dirname);
}

const committed = (): number | undefined => cluster.committedOffsets('orders').get('orders')?.get(0)?.offset;
const uploaded = (): string[] =>
  [...s3.objects.values()]
    .flatMap((bytes) => String(gunzipSync(bytes)).split('\n').slice(0, -1))
    .map((line) => (JSON.parse(line) as { value: string }).value);

async function expectNextRunToUploadAll(): Promise<void> {
  s3.denied = s3.ignored = null;
  await using node = await start(TO_THE_END);
  expect(await node.exitCode()).toBe(0);
  expect(committed()).toBe(values.length);
  expect(uploaded()).toEqual(values);
}

describe("the guide's upload to S3", () => {
  it('gives each window an object of its own', async () => {
    await using node = await start('periodMs: 200');
    for (const total of [SMALL, 2 * SMALL]) {
      fill(SMALL);
      await waitFor(() => committed() === total, { description: 'the commit', details: () => node.output });
    }
    expect(uploaded()).toEqual(values);
    expect([...s3.objects.keys()][1]).toMatch(/^\/archive\/orders\/\d{4}-.*\.jsonl\.gz$/);
  });

  it('uploads parts while the window is open, and completes the object at SIGTERM', async () => {
    fill(LARGE);
    await using node = await start(LONG_PERIOD);
    await waitFor(() => s3.actions.includes('part'), { description: 'a part', details: () => node.output });
    expect([s3.objects.size, committed()]).toEqual([0, 0]);

    node.child.kill('SIGTERM');
    expect(await node.exitCode()).toBe(0);
    expect([s3.actions.at(-1), committed()]).toEqual(['complete', uploaded().length]);
    await expectNextRunToUploadAll();
  });

  it('aborts the upload of an interrupted window, although it has all its data', async () => {
    fill(LARGE / 2);
    let release = (): void => undefined;
    s3.partsHeld = new Promise<void>((resolve) => (release = resolve));
    // The program outlives its member, as it does when a rebalance interrupts the window.
    await using node = await start(TO_THE_END, (program) =>
      replaced(
        replaced(program, 'process.exit();', ''),
        "'group.id'",
        "'rebalance.drain.timeout.ms': 100, $&",
      ),
    );
    await waitFor(() => s3.actions.filter((one) => one === 'part').length === 2, {
      description: 'both parts',
      details: () => node.output,
    });

    node.child.kill('SIGTERM');
    await node.untilPrinted('was interrupted');
    release();
    await node.exitCode();
    expect([s3.actions.at(-1), s3.objects.size, committed()]).toEqual(['abort', 0, 0]);
    await expectNextRunToUploadAll();
  });

  it.each([
    ['put', SMALL],
    ['create', LARGE],
    ['part', LARGE],
    ['complete', LARGE],
  ] as const)('commits nothing if S3 denies the request "%s"', async (action, count) => {
    fill(count);
    s3.denied = action;
    await using node = await start(TO_THE_END);
    expect([await node.exitCode(), committed()]).toEqual([1, 0]);
    expect(node.output).toContain('AccessDenied');
    expect([s3.objects.size, s3.uploads.size]).toEqual([0, 0]);
    await expectNextRunToUploadAll();
  });

  it('fails, instead of hanging, if S3 does not respond', async () => {
    fill(SMALL);
    s3.ignored = 'put';
    await using node = await start(TO_THE_END, (program) => replaced(program, '60_000', '200'));
    expect([await node.exitCode(), committed()]).toEqual([1, 0]);
    expect(node.output).toContain('TimeoutError');
    await expectNextRunToUploadAll();
  });
});
