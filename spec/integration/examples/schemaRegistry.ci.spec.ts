import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import path from 'node:path';
import { promisify } from 'node:util';

import type { EmbeddedCluster } from '../../../lib/testing';
import { startCluster } from '../../support/cluster/startCluster';

const ROOT = path.resolve(__dirname, '../../..');
const ADDRESS = 'http://registry:8081';
const ID = { name: 'id', type: 'int' };
/** The fields of each version of an order, by the path of its schema. */
const FIELDS = new Map([
  ['/schemas/ids/1', [ID]],
  ['/schemas/guids/07070707-0707-0707-0707-070707070707', [ID]],
  ['/schemas/ids/2', [ID, { name: 'item', type: 'string' }]],
]);

/** The client makes this many requests before it rejects. */
const TRIES = 4;

/** Starts a registry that leaves the first requests for schema 2 unanswered, and then refuses one as a proxy would. */
async function startRegistry(): Promise<Server> {
  let requests = 0;
  const server = createServer(({ url = '' }, response) => {
    if (url.startsWith('/schemas/ids/2') && ++requests <= TRIES + 1) {
      if (requests > TRIES) response.writeHead(403, { 'content-type': 'text/html' }).end('Forbidden');
      return;
    }
    const fields = FIELDS.get(url.replace(/\?.*/, ''));
    const body =
      fields === undefined
        ? { error_code: 40403, message: 'Schema not found' }
        : { schema: JSON.stringify({ type: 'record', name: 'Order', fields }) };
    response.writeHead(fields === undefined ? 404 : 200, { 'content-type': 'application/json' });
    response.end(JSON.stringify(body));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return server;
}

/** Confluent's wire format. In Avro, a small number or length is one byte of twice its value. */
function order(schemaId: number, id: number, item?: string): Buffer {
  const text = item === undefined ? [] : [2 * item.length, ...Buffer.from(item)];
  return Buffer.of(0, 0, 0, 0, schemaId, 2 * id, ...text);
}

/** The page's recipe, with the connector and the functions that it needs. It prints what it decodes. */
function programOf(recipe: string, { zookeeperConnect }: EmbeddedCluster): string {
  return `
    import lib from './lib/index.ts';
    const { ZookeeperConsumerConnector, decoders } = lib;
    const connector = new ZookeeperConsumerConnector({
      'zookeeper.connect': '${zookeeperConnect}',
      'group.id': 'g',
      'auto.offset.reset': 'smallest',
    });
    const seen = [];
    const handle = ({ offset, value }) => {
      seen.push(value);
      if (offset === 6) void connector.shutdown();
    };
    const onFailure = ({ offset }, { code, cause }) => seen.push({ offset, code, status: cause.status ?? cause.message });
    ${recipe}
    console.log(JSON.stringify(seen));`;
}

it("the recipe for a schema registry reads Avro with Confluent's client, outlasts an outage, and passes bad bytes", async () => {
  const page = readFileSync(path.join(ROOT, 'docs/reference/decoding.md'), 'utf8');
  const blocks = Array.from(page.matchAll(/^```js\n(.*?)^```$/gms), ([, code = '']) => code);
  const at = blocks.findIndex((code) => code.includes(ADDRESS));
  const recipe = blocks.slice(at, at + 2).join('');
  await using cluster = await startCluster({ topics: { orders: 1 } });
  const values = [order(1, 7), order(2, 8, 'tea'), order(3, 9), null, Buffer.from('no Avro'), order(1, 10)];
  cluster.produce(
    'orders',
    values.map((value) => ({ value })),
  );
  const schemaGuid = Buffer.concat([Buffer.of(1), Buffer.alloc(16, 7)]);
  cluster.produce('orders', [
    { value: Buffer.of(2 * 11), headers: [{ key: '__value_schema_id', value: schemaGuid }] },
  ]);
  const registry = await startRegistry();
  try {
    const address = `http://127.0.0.1:${(registry.address() as AddressInfo).port}`;
    const program = programOf(recipe.replace(ADDRESS, address), cluster);
    const { stdout } = await promisify(execFile)(
      process.execPath,
      ['--import', 'tsx', '--input-type=module', '--eval', program],
      // The client would use a proxy that the environment names.
      { cwd: ROOT, timeout: 120_000, env: { ...process.env, no_proxy: '*', npm_config_no_proxy: '*' } },
    );
    expect(JSON.parse(stdout)).toEqual([
      { id: 7 },
      { id: 8, item: 'tea' },
      { offset: 2, code: 'DECODE_FAILED', status: 404 },
      null,
      { offset: 4, code: 'DECODE_FAILED', status: expect.stringContaining('magic byte') as unknown },
      { id: 10 },
      { id: 11 },
    ]);
  } finally {
    await promisify(registry.close.bind(registry))();
  }
});
