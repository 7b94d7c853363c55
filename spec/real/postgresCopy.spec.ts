// "Copy into PostgreSQL" in docs/guide/processing.md, with a real PostgreSQL and a real broker.
import { Client } from 'pg';

import { NodeProcess } from '../package/support/NodeProcess';
import type { KraftCluster } from '../support/cluster/KraftCluster';
import { startCluster } from '../support/cluster/startCluster';
import { GroupOffsets } from '../support/GroupOffsets';
import { range } from '../support/members/readOn';
import { blocksOf } from '../support/pageCode';
import { Producer } from '../support/produce/Producer';
import { replaced, sinkService } from '../support/sinkService';
import { waitFor } from '../support/waitFor';
import { bundlePageProgram } from './support/bundleProgram';
import { Postgres } from './support/Postgres';

const [EXAMPLE = ''] = blocksOf('guide/processing.md', 'Copy into PostgreSQL');
const AS_JOB = replaced(EXAMPLE, 'periodMs: 10_000', "until: 'end'");
const WITH_LONG_WINDOW = replaced(EXAMPLE, '10_000', '2 ** 31 - 1');
const TABLE = 'CREATE TABLE orders (kafka_partition int, kafka_offset bigint, value text)';
const ODD_VALUES = [null, '', 'a,"b"', 'two\r\nlines', '\n\\.\n', '\\N', 'München'];
const VALUES = [...ODD_VALUES, ...range(0, 2_000).map((n) => `order ${n}`)];

let cluster: KraftCluster;
let postgres: Postgres;
let count = 0;
/** The name of the current test's topic, group and database. */
let name: string;

beforeAll(async () => {
  postgres = await Postgres.start();
  const brokerProperties = { 'group.initial.rebalance.delay.ms': '0' };
  cluster = await startCluster({ on: 'real', kraft: true, kafka: '4.4.0', brokerProperties });
});
beforeEach(async () => {
  name = `orders${(count += 1)}`;
  await query(`CREATE DATABASE ${name}`, 'postgres');
  await query(TABLE);
  await cluster.createTopic(name);
  await produce(VALUES);
});
afterAll(async () => {
  await postgres.stop();
  await cluster.stop();
});

async function produce(values: readonly (string | null)[]): Promise<void> {
  await using producer = new Producer({ brokers: cluster.brokers, magic: 2 });
  await producer.send(
    name,
    0,
    values.map((value) => ({ value })),
  );
}

async function query(sql: string, database = name): Promise<Record<string, unknown>[]> {
  const client = new Client({ host: postgres.host, port: postgres.port, user: postgres.user, database });
  await client.connect();
  return (await client.query<Record<string, unknown>>(sql).finally(() => client.end())).rows;
}

const stored = async (): Promise<unknown[]> =>
  (await query('SELECT value FROM orders ORDER BY kafka_offset')).map(({ value }) => value);
const committed = (): Promise<number> => new GroupOffsets(cluster.brokers, name).stored(name, 0);

async function start(code: string, settings = ''): Promise<NodeProcess> {
  const env = { PGHOST: postgres.host, PGPORT: postgres.port, PGUSER: postgres.user, PGDATABASE: name };
  const program = sinkService(code, { brokers: cluster.brokers, name }).replace(
    "'group.id'",
    `${settings} $&`,
  );
  const file = await bundlePageProgram(`Object.assign(process.env, ${JSON.stringify(env)});\n${program}`);
  return new NodeProcess([file], __dirname);
}

/** Resolves with the start time of a COPY that has received data, and that did not start at `earlier`. */
function untilCopied(node: NodeProcess, earlier?: unknown): Promise<unknown> {
  const sql = `SELECT query_start::text FROM pg_stat_progress_copy JOIN pg_stat_activity USING (pid)
    WHERE bytes_processed > 0 AND pg_stat_activity.datname = '${name}'`;
  return waitFor(
    async () => (await query(sql)).map((row) => row['query_start']).find((time) => time !== earlier),
    {
      description: 'a running COPY',
      details: () => node.output,
    },
  );
}

async function endOf(node: NodeProcess): Promise<object> {
  return { status: await node.exitCode(), output: node.output, committed: await committed() };
}
const failedWith = (text: RegExp): object => ({
  status: 1,
  output: expect.stringMatching(text) as unknown,
  committed: 0,
});

async function expectNextRunToStoreAll(): Promise<void> {
  await using node = await start(AS_JOB);
  expect(await node.exitCode()).toBe(0);
  expect([await stored(), await committed()]).toEqual([VALUES, VALUES.length]);
}

describe("the guide's COPY", () => {
  it('stores any text when its period ends, and the last window at SIGTERM', async () => {
    await using node = await start(EXAMPLE);
    await waitFor(async () => (await committed()) === VALUES.length, {
      description: 'the commit of the first window',
      details: () => node.output,
    });
    expect(await stored()).toEqual(VALUES);

    await produce(['last']);
    await untilCopied(node);
    node.child.kill('SIGTERM');
    expect(await node.exitCode()).toBe(0);
    expect([await stored(), await committed()]).toEqual([[...VALUES, 'last'], VALUES.length + 1]);
  });

  it('commits nothing if the table is missing', async () => {
    await query('DROP TABLE orders');
    await using node = await start(WITH_LONG_WINDOW);
    expect(await endOf(node)).toEqual(failedWith(/relation "orders" does not exist/));
    await query(TABLE);
    await expectNextRunToStoreAll();
  });

  it.each([
    ['in the middle of the window', "CHECK (value <> 'order 1000')", WITH_LONG_WINDOW],
    ['after the end of the window', 'UNIQUE (kafka_partition) DEFERRABLE INITIALLY DEFERRED', AS_JOB],
  ])('commits nothing if a row is refused %s', async (_, constraint, code) => {
    await query(`ALTER TABLE orders ADD CONSTRAINT refusal ${constraint}`);
    await using node = await start(code);
    expect(await endOf(node)).toEqual(failedWith(/constraint "refusal"/));
    await query('ALTER TABLE orders DROP CONSTRAINT refusal');
    await expectNextRunToStoreAll();
  });

  it('commits nothing if the database crashes', async () => {
    await using node = await start(WITH_LONG_WINDOW);
    await untilCopied(node);
    await postgres.restart();
    expect(await endOf(node)).toEqual(failedWith(/Connection terminated|ECONNRESET|EPIPE/));
    await expectNextRunToStoreAll();
  });

  it('rolls back after a lost session, and stores each message once', async () => {
    // Blocks the event loop for longer than the session.
    const freeze =
      "process.on('SIGUSR2', () => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 8_000));";
    await using node = await start(
      `${freeze}\n${WITH_LONG_WINDOW}`,
      "'session.timeout.ms': 6000, 'heartbeat.interval.ms': 500,",
    );
    const first = await untilCopied(node);
    node.child.kill('SIGUSR2');
    await untilCopied(node, first);
    expect(await stored()).toEqual([]);

    node.child.kill('SIGTERM');
    expect(await node.exitCode()).toBe(0);
    await expectNextRunToStoreAll();
  });
});
