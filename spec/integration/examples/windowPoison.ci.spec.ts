// "Skip a poison message in a window" in docs/guide/processing.md, within that page's example of a window.
import { mkdtemp, readdir, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { gunzipSync } from 'node:zlib';

import type { EmbeddedCluster } from '../../../lib/testing';
import { NodeProcess } from '../../package/support/NodeProcess';
import { bundlePageProgram } from '../../real/support/bundleProgram';
import { startCluster } from '../../support/cluster/startCluster';
import { blocksOf } from '../../support/pageCode';
import { replaced, sinkService, WINDOWS } from '../../support/sinkService';

const [FILE_EXAMPLE = ''] = blocksOf('guide/processing.md', WINDOWS);
const [SKIPPING = ''] = blocksOf('guide/processing.md', 'Skip a poison message in a window');
/** In batches of two, the second batch has nothing but poison, and the third begins with it. */
const VALUES = ['{"id":0}', '{"id":1}', 'bad', 'worse', 'worst', '{"id":5}'];
const HELPERS = `import { rename as syncAndRename } from 'node:fs/promises';
const toLine = ({ value }) => JSON.parse(value).id + '\\n';`;

let cluster: EmbeddedCluster;
let folder: string;

beforeEach(async () => {
  const brokerProperties = { 'group.initial.rebalance.delay.ms': '0' };
  cluster = await startCluster({ kafka: '4', topics: { orders: 1 }, brokerProperties });
  cluster.produce('orders', VALUES);
  folder = await mkdtemp(path.join(tmpdir(), 'window-poison-'));
});
afterEach(() => Promise.all([cluster.stop(), rm(folder, { recursive: true })]));

/** Runs the example to the end of the topic, with `body` as the body of an asynchronous `setAside`. */
async function runWith(body: string): Promise<object> {
  const job = replaced(FILE_EXAMPLE, 'periodMs: 3_600_000', "until: 'end'");
  const setAside = `async function setAside(message, error) { await new Promise(setImmediate); ${body} }`;
  const code = [HELPERS, setAside, replaced(job, /^async function\* toLines.*?^\}$/ms, SKIPPING)].join('\n');
  const service = sinkService(code, { brokers: cluster.brokers, name: 'orders' });
  const file = await bundlePageProgram(replaced(service, "'group.id'", "'max.poll.records': 2, $&"));
  await using node = new NodeProcess([file], folder);
  const status = await node.exitCode();
  const names = (await readdir(folder)).filter((name) => name.endsWith('.gz'));
  const files = await Promise.all(names.map((name) => readFile(path.join(folder, name))));
  return {
    status,
    output: node.output,
    files: files.map((bytes) => String(gunzipSync(bytes))),
    committed: cluster.committedOffsets('orders').get('orders')?.get(0)?.offset,
  };
}

describe("the guide's window that skips poison messages", () => {
  it('sets them aside, stores all others, and commits', async () => {
    expect(await runWith('console.log(message.offset, error.name);')).toEqual({
      status: 0,
      output: expect.stringContaining('2 SyntaxError\n3 SyntaxError\n4 SyntaxError\n') as unknown,
      files: ['0\n1\n5\n'],
      committed: VALUES.length,
    });
  });

  it('commits nothing if one cannot be set aside, and the warning names its batch', async () => {
    expect(await runWith('throw error;')).toEqual({
      status: 1,
      output: expect.stringContaining('read last has the offsets 2 to 3 of orders/0') as unknown,
      files: [],
      committed: 0,
    });
  });
});
