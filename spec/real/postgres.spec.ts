// examples/postgres.ts, its writer and the SQL of docs/guide/exactly-once.md, with a real PostgreSQL and a real broker.
import { readFile } from 'node:fs/promises';
import path from 'node:path';

import { Kafka, logLevel, Partitioners } from 'kafkajs';
import { Client, type QueryResultRow } from 'pg';

import type { KraftCluster } from '../support/cluster/KraftCluster';
import { startCluster } from '../support/cluster/startCluster';
import { LineProcess } from '../support/LineProcess';
import { range } from '../support/members/readOn';
import { blocksOf } from '../support/pageCode';
import { Producer } from '../support/produce/Producer';
import { produceValues } from '../support/produceValues';
import { FaultProxy, passBytes } from '../support/proxy/FaultProxy';
import type { Link } from '../support/proxy/Link';
import { replaced } from '../support/sinkService';
import { WAIT_LIMIT_MS, waitFor, withDeadline } from '../support/waitFor';
import { columnsOf, zkconsumer } from '../support/zkconsumer';
import { bundleProgram } from './support/bundleProgram';
import { startPgBouncer } from './support/pgBouncer';
import { Postgres } from './support/Postgres';

const ROOT = path.resolve(__dirname, '../..');
const EXAMPLE = path.join(ROOT, 'examples/postgres.ts');
const WRITER = path.join(ROOT, 'examples/postgresWriter.ts');
/** A LineProcess must end with its stdin. */
const SIGTERM_AT_END_OF_INPUT =
  'data:text/javascript,process.stdin.on("end",()=>process.kill(process.pid)).resume().unref()';
const ROUTES = ['directly', 'through PgBouncer'] as const;
const SHORT_SESSION = ['session.timeout.ms=6000', 'heartbeat.interval.ms=500'];

let cluster: KraftCluster;
let postgres: Postgres;
let example: string;
let scenes = 0;
/** The name of the current test's topic, group and database. */
let name: string;
const members: LineProcess[] = [];

beforeAll(async () => {
  example = await bundleProgram(EXAMPLE);
  postgres = await Postgres.start();
  cluster = await startCluster({ on: 'real', kraft: true, kafka: '4.4.0' });
});
beforeEach(async () => {
  name = `orders${(scenes += 1)}`;
  await query(`CREATE DATABASE ${name}`, 'postgres');
  await query(await readFile(path.join(ROOT, 'examples/postgres.sql'), 'utf8'));
});
afterEach(() => Promise.all(members.splice(0).map((member) => member.kill())));
afterAll(async () => {
  await postgres.stop();
  await cluster.stop();
});

const brokers = (): string[] => cluster.brokers.map(({ host, port }) => `${host}:${port}`);
const order = (id: number): string => JSON.stringify({ id, amount: 9.95 });
const produce = (from: number, to: number, partition = 0): Promise<void> =>
  produceValues(cluster, name, range(from, to).map(order), partition);

async function produceInTransaction(id: number, end: 'commit' | 'abort'): Promise<void> {
  const producer = new Kafka({ brokers: brokers(), logLevel: logLevel.NOTHING }).producer({
    transactionalId: name,
    createPartitioner: Partitioners.DefaultPartitioner,
    retry: { retries: 20, maxRetryTime: 1_000 },
  });
  await producer.connect();
  try {
    const transaction = await producer.transaction();
    await transaction.send({ topic: name, messages: [{ value: order(id) }] });
    await transaction[end]();
  } finally {
    await producer.disconnect();
  }
}

async function connect(database = name): Promise<Client> {
  const client = new Client({ host: postgres.host, port: postgres.port, user: postgres.user, database });
  await client.connect();
  return client;
}

async function query<Row extends QueryResultRow>(sql: string, database = name): Promise<Row[]> {
  const client = await connect(database);
  const { rows } = await client.query<Row>(sql).finally(() => client.end());
  return rows;
}

function start({
  file = example,
  port = postgres.port,
  servers = ['--bootstrap-server', brokers().join()],
  properties = SHORT_SESSION,
} = {}): LineProcess {
  const env = [
    `PGHOST=${postgres.host}`,
    `PGPORT=${port}`,
    `PGUSER=${postgres.user}`,
    `PGDATABASE=${name}`,
    'PORT=0',
  ];
  const node = [process.execPath, '--import', SIGTERM_AT_END_OF_INPUT, file];
  const args = [...servers, '--group', name, '--topic', name];
  const more = properties.flatMap((property) => ['--property', property]);
  const member = new LineProcess({
    command: 'env',
    args: [...env, ...node, ...args, ...more],
    onLine: () => false,
  });
  members.push(member);
  return member;
}

/** The path of a copy of the example whose writer lacks a piece, or of the example itself. */
async function exampleWithout(piece: string | null): Promise<string> {
  if (piece === null) return example;
  const writer = await bundleProgram(WRITER, (code) => replaced(code, piece, ''));
  return bundleProgram(EXAMPLE, (code) => replaced(code, './postgresWriter.js', writer));
}

/** The guide's blocks of SQL below a heading, for the current test's group and topic. */
const sqlOf = (heading: string): string[] =>
  blocksOf('guide/exactly-once.md', heading, 'sql').map((sql) =>
    sql.replaceAll(/'billing'|'orders'/g, `'${name}'`),
  );

function until(description: string, condition: () => unknown): Promise<unknown> {
  const details = (): string => members.map((member) => member.logTail()).join('\n');
  return waitFor(condition, { description, details, intervalMs: 100, timeoutMs: 3 * WAIT_LIMIT_MS });
}

async function storedIds(): Promise<number[]> {
  const rows = await query<{ id: number }>('SELECT id::integer FROM orders ORDER BY 1');
  return rows.map(({ id }) => id);
}

async function rejectedOffsets(): Promise<number[]> {
  const rows = await query<{ at: number }>(
    'SELECT message_offset::integer AS at FROM rejected_messages ORDER BY 1',
  );
  return rows.map(({ at }) => at);
}

const untilStored = (count: number): Promise<unknown> =>
  until(`${count} different rows`, async () => new Set(await storedIds()).size >= count);

/** Stops the running members, which must end cleanly, so that nothing is written after the result. */
async function finalIds(): Promise<number[]> {
  const running = members.filter(({ hasExited }) => !hasExited);
  await Promise.all(running.map((member) => member.stop(WAIT_LIMIT_MS)));
  expect(new Set(running.map(({ end }) => end))).toEqual(new Set(['exit code 0']));
  return storedIds();
}

/** Holds back all inserts until `count` transactions wait for a lock and `act` has run. */
async function withWaitingTransactions(
  count: number,
  cause: () => Promise<unknown>,
  act: () => unknown = () => undefined,
): Promise<void> {
  const gate = await connect();
  try {
    await gate.query('BEGIN; LOCK TABLE orders');
    await cause();
    const waiting =
      "SELECT FROM pg_stat_activity WHERE wait_event_type = 'Lock' AND datname = current_database()";
    await until(`${count} waiting transactions`, async () => (await query(waiting)).length >= count);
    await act();
  } finally {
    await gate.end();
  }
}

async function healthOf(member: LineProcess): Promise<{ status: number; rejections: { recent: number } }> {
  const port = /"port":(\d+)/.exec(member.logTail(400))?.[1] ?? '';
  const response = await fetch(`http://127.0.0.1:${port}/`, { headers: { connection: 'close' } });
  const { rejections } = (await response.json()) as { rejections: { recent: number } };
  return { status: response.status, rejections };
}

it('has the statements that the guide shows', async () => {
  const code = await readFile(WRITER, 'utf8');
  const expanded = code.replaceAll('${OF_PARTITION}', () => /OF_PARTITION = '(.*)'/.exec(code)?.[1] ?? '');
  const statements = sqlOf('Into PostgreSQL')[0]?.match(/^[A-Z]{5,}.*(?=;$)/gm) ?? [];
  expect(statements).toHaveLength(5);
  for (const statement of statements) expect(expanded).toContain(statement);
});

it.each(ROUTES)(
  'stores each message once %s while one member is killed and another is frozen, both inside a transaction',
  async (route) => {
    await using bouncer = route === 'directly' ? null : await startPgBouncer(postgres);
    const { port } = bouncer ?? postgres;
    await cluster.createTopic(name, { partitions: 3 });
    const produceRound = (round: number): Promise<unknown> =>
      Promise.all(
        range(0, 3).map((at) => produce((3 * round + at) * 2_000, (3 * round + at + 1) * 2_000, at)),
      );
    const admin = new Kafka({ brokers: brokers(), logLevel: logLevel.NOTHING }).admin();
    const untilMembers = (count: number): Promise<unknown> =>
      until(`${count} members`, async () => {
        const [group] = (await admin.describeGroups([name])).groups;
        return group?.state === 'Stable' && group.members.length === count;
      });
    await admin.connect();
    try {
      const [killed, frozen] = [start({ port }), start({ port }), start({ port })];
      await untilMembers(3);
      await produceRound(0);
      await untilStored(6_000);
      await withWaitingTransactions(
        3,
        () => produceRound(1),
        () => {
          frozen.pause();
          return killed.kill();
        },
      );
      await untilStored(12_000); // although the frozen member had locked its position
      frozen.resume();
      await produceRound(2);
      await untilMembers(2);
      await produceRound(3);
      await untilStored(24_000);
      expect(frozen.logTail(400)).toContain('idle-in-transaction timeout');
      expect(frozen.end).toBeNull();
    } finally {
      await admin.disconnect();
    }
    expect(await finalIds()).toEqual(range(0, 24_000));
  },
);

// Connectors without a group both read everything, like a new owner and an old one that has not noticed.
it.each([
  ['are stored once', null, [0, 1]],
  ['would be stored twice without the lock', ' FOR UPDATE', [0, 1, 1]],
])('messages that two members write at the same time %s', async (_, piece, expected) => {
  await cluster.createTopic(name);
  const options = { file: await exampleWithout(piece), properties: ['group.membership=none'] };
  await withWaitingTransactions(2, async () => {
    await produce(0, 1); // the partition has no position yet
    return [start(options), start(options)];
  });
  await untilStored(1);
  const busy = "SELECT FROM pg_stat_activity WHERE application_name LIKE 'consumer %' AND state <> 'idle'";
  await until('the end of both transactions', async () => (await query(busy)).length === 0);
  await withWaitingTransactions(2, () => produce(1, 2));
  await untilStored(2);
  expect(await finalIds()).toEqual(expected);
});

/**
 * Gives the first request that contains the text to `tamper`, counting from the insert of an order. From then on, that connection is
 * silent in both directions.
 */
function proxyThatStopsAt(
  text: string,
  tamper: (request: Buffer, link: Link) => void,
  target: { host: string; port: number } = postgres,
): Promise<FaultProxy> {
  let hasInserted = false;
  let hasStopped = false;
  return FaultProxy.to(target, (link) => {
    link.client.on('data', (request: Buffer) => {
      hasInserted ||= request.includes('INSERT INTO orders');
      if (!hasInserted || hasStopped || !request.includes(text)) return;
      hasStopped = true;
      link.isSilent = () => true;
      tamper(request, link);
    });
    passBytes(link);
  });
}

it.each([
  ['is not repeated', null, [0, 1]],
  [
    'would be repeated without the check of the offsets',
    '.filter(({ offset }) => offset >= position)',
    [0, 0, 1],
  ],
])('a commit whose response is lost %s', async (_, piece, expected) => {
  await cluster.createTopic(name);
  await using proxy = await proxyThatStopsAt('COMMIT', (request, link) => {
    link.server.once('data', () => link.reset()).write(request);
  });
  const member = start({ file: await exampleWithout(piece), port: proxy.port });
  await produce(0, 1);
  await untilStored(1);
  await produce(1, 2);
  await untilStored(2);
  expect(await finalIds()).toEqual(expected);
  expect(member.logTail()).toContain('lost a connection');
});

it.each(ROUTES)(
  'frees the lock of a transaction that has stopped in the middle of a statement, %s',
  async (route) => {
    await using bouncer = route === 'directly' ? null : await startPgBouncer(postgres);
    await cluster.createTopic(name);
    await produce(0, 100);
    await using proxy = await proxyThatStopsAt(
      'INSERT INTO orders',
      (request, { server }) => {
        server.write(request.subarray(0, 1_000));
      },
      bouncer ?? postgres,
    );
    const member = start({ port: proxy.port });
    await untilStored(100);
    expect(await finalIds()).toEqual(range(0, 100));
    expect(member.logTail()).toContain('ended stuck transactions');
  },
);

it('reports an outage of the database, shuts down during one, and continues after it', async () => {
  await cluster.createTopic(name);
  await produce(0, 10);
  const first = start();
  await untilStored(10);
  await until('good health', async () => (await healthOf(first)).status === 200);
  await postgres.crash();
  try {
    await produce(10, 20);
    await until('a failed attempt', () => first.logTail().includes('ECONNREFUSED'));
    expect(await healthOf(first)).toMatchObject({ status: 503 });
    await first.stop(WAIT_LIMIT_MS);
    expect(first.end).toBe('exit code 0');
    const second = start();
    await until('a failed start', () => second.logTail().includes('ECONNREFUSED'));
    await postgres.restart();
    await untilStored(20);
    await postgres.restart();
    await produce(20, 30);
    await untilStored(30);
    await until('good health', async () => (await healthOf(second)).status === 200);
  } finally {
    await postgres.restart();
  }
  expect(await finalIds()).toEqual(range(0, 30));
  expect(await query('SELECT FROM rejected_messages')).toEqual([]);
});

it('reports a database that hangs, and shuts down meanwhile', async () => {
  await cluster.createTopic(name);
  await produce(0, 10);
  await using proxy = await FaultProxy.to(postgres);
  const member = start({ port: proxy.port });
  await untilStored(10);
  proxy.blackHole();
  await produce(10, 20);
  expect(await healthOf(member)).toMatchObject({ status: 503 });
  await member.stop(3 * WAIT_LIMIT_MS);
  expect(member.end).toBe('exit code 0');
  start();
  await untilStored(20);
  expect(await finalIds()).toEqual(range(0, 20));
});

it('reads messages again that the database has lost, but accepts the gaps that transactions leave', async () => {
  await cluster.createTopic(name);
  const member = start();
  for (const id of range(0, 3)) {
    await produceInTransaction(-1, 'abort');
    await produceInTransaction(id, 'commit');
    await untilStored(id + 1);
  }
  expect(member.logTail()).not.toContain('has lost rows');

  await query("DELETE FROM orders WHERE id <> '0'; UPDATE positions SET next_offset = 3");
  await produce(3, 4);
  await untilStored(4);
  await query('TRUNCATE orders, positions');
  await produce(4, 5);
  await untilStored(5);
  expect(await finalIds()).toEqual(range(0, 5));
});

it('sets bad messages aside, and stores the others of their batch', async () => {
  await cluster.createTopic(name);
  const bad = ['no JSON', '{"id":"\0"}', '{"id":7}', '{"id":7,"amount":"much"}', '['.repeat(100_000), ''];
  await produceValues(cluster, name, [...bad.flatMap((value, id) => [order(id), value]), order(bad.length)]);
  start();
  await untilStored(bad.length + 1);
  expect(await finalIds()).toEqual(range(0, bad.length + 1));
  const rejected = await query<{ value: Buffer }>(
    'SELECT value FROM rejected_messages ORDER BY message_offset',
  );
  expect(rejected.map(({ value }) => String(value))).toEqual(bad);
});

describe('constraints and triggers', () => {
  /** Runs the service on one batch, whose ids are its offsets. Returns the rejected ids, and checks that all others are stored. */
  async function rejectedOf(amounts: readonly number[], file = example): Promise<number[]> {
    await cluster.createTopic(name);
    await produceValues(
      cluster,
      name,
      amounts.map((amount, id) => JSON.stringify({ id, amount })),
    );
    start({ file });
    const atEnd = `SELECT FROM positions WHERE next_offset = ${amounts.length}`;
    await until('the end of the batch', async () => (await query(atEnd)).length > 0);
    const rejected = await rejectedOffsets();
    expect(await finalIds()).toEqual(range(0, amounts.length).filter((id) => !rejected.includes(id)));
    return rejected;
  }

  /** Makes each amount the id of the order that this one needs. There is no order -1. */
  const addDeferredKey = (): Promise<unknown> =>
    query(`ALTER TABLE orders ADD number numeric GENERATED ALWAYS AS (id::numeric) STORED UNIQUE,
      ADD FOREIGN KEY (amount) REFERENCES orders (number) DEFERRABLE INITIALLY DEFERRED`);

  it.each([
    ['only the bad message among independent ones', [0, -1, 2], [1]],
    ['no message that needs a later one of a good batch', [2, 1, 0], []],
  ])('a deferred constraint rejects %s', async (_, amounts, bad) => {
    await addDeferredKey();
    expect(await rejectedOf(amounts)).toEqual(bad);
  });

  it('reject messages that need each other around a bad one, and the guide stores them together', async () => {
    await addDeferredKey();
    expect(await rejectedOf([2, -1, 0])).toEqual([0, 1, 2]);
    const replay = (condition: string): Promise<unknown> =>
      query(replaced(sqlOf('Rejected messages').join(''), `'%column "customer"%'`, condition));

    await expect(replay("'%foreign key%'")).rejects.toThrow('violates foreign key');
    await replay("'%foreign key%' AND message_offset <> 1");

    expect(await storedIds()).toEqual([0, 2]);
    expect(await rejectedOffsets()).toEqual([1]);
  });

  it('stay deferred until the end of each call of store', async () => {
    await query(`CREATE TABLE carts (id text PRIMARY KEY);
      ALTER TABLE orders ADD FOREIGN KEY (id) REFERENCES carts DEFERRABLE INITIALLY DEFERRED`);
    const addCarts = 'INSERT INTO carts SELECT id FROM orders WHERE amount > 0 ON CONFLICT DO NOTHING';
    const store = `(client, messages) => store(client, messages).then(() => client.query('${addCarts}'))`;
    const file = await bundleProgram(EXAMPLE, (code) => replaced(code, '{ store,', `{ store: ${store},`));
    expect(await rejectedOf([1, 1, -1, 1, 1], file)).toEqual([2]);
  });

  it.each([
    'TRIGGER checked BEFORE INSERT ON orders',
    'CONSTRAINT TRIGGER checked AFTER INSERT ON orders INITIALLY DEFERRED',
  ])('an exception of %s rejects its message, unless it is temporary', async (trigger) => {
    await query(`CREATE SEQUENCE attempts;
      CREATE FUNCTION check_order() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
        IF NEW.amount = 1 THEN RAISE 'refused'; END IF;
        IF NEW.amount = 2 THEN RAISE 'refused' USING ERRCODE = 'U0001'; END IF;
        ASSERT NEW.amount <> 3;
        IF NEW.amount = 4 AND nextval('attempts') < 4 THEN RAISE serialization_failure; END IF;
        RETURN NEW;
      END $$;
      CREATE ${trigger} FOR EACH ROW EXECUTE FUNCTION check_order()`);
    expect(await rejectedOf(range(0, 6))).toEqual([1, 2, 3]);
  });
});

it('rejects invalid UTF-8 and a null value, and stores other text unchanged', async () => {
  await cluster.createTopic(name);
  const text = JSON.stringify({ id: 'café \\ "☕"', amount: 1 });
  const bad = [Buffer.from('{"id":"café","amount":1}', 'latin1'), null];
  await using producer = new Producer({ brokers: cluster.brokers, magic: 2 });
  await producer.send(
    name,
    0,
    [...bad, text].map((value) => ({ value })),
  );
  start();
  await until('a row', async () => (await query('SELECT FROM orders')).length > 0);
  expect(await query('SELECT id FROM orders')).toEqual([{ id: 'café \\ "☕"' }]);
  expect(await query('SELECT value FROM rejected_messages ORDER BY message_offset')).toEqual(
    bad.map((value) => ({ value })),
  );
});

it('fails its health check after a mistake in the schema, but not for one bad message, and the guide replays the rows', async () => {
  await cluster.createTopic(name);
  await produceValues(cluster, name, ['no JSON']);
  const member = start();
  const untilRecent = (count: number): Promise<unknown> =>
    until(`${count} recent rejections`, async () => (await healthOf(member)).rejections.recent === count);
  await until('a rejection', () => member.logTail().includes('has refused a message'));
  await untilRecent(1);
  expect(await healthOf(member)).toEqual({ status: 200, rejections: { ok: true, recent: 1, total: 1 } });

  await query('ALTER TABLE orders ADD customer text NOT NULL');
  await produce(0, 30);
  await untilRecent(20);
  expect(await healthOf(member)).toEqual({ status: 503, rejections: { ok: false, recent: 20, total: 31 } });

  await query('ALTER TABLE orders ALTER customer DROP NOT NULL');
  await query(sqlOf('Rejected messages').join(''));
  await produce(30, 40);
  await untilRecent(10);
  expect(await healthOf(member)).toEqual({ status: 200, rejections: { ok: true, recent: 10, total: 31 } });
  expect(await finalIds()).toEqual(range(0, 40));
  expect(await query('SELECT value FROM rejected_messages')).toEqual([{ value: Buffer.from('no JSON') }]);
});

describe("the guide's SQL", () => {
  const resetOffsets = (options: string): ReturnType<typeof zkconsumer> =>
    zkconsumer(`reset-offsets -b ${brokers().join()} --group ${name} --topic ${name}:0 ${options}`);

  /** Runs the service until it has stored this many rows in all. */
  async function idsAfterRun(count: number): Promise<number[]> {
    start();
    await untilStored(count);
    return finalIds();
  }

  it('skips messages, which reset-offsets does not', async () => {
    await cluster.createTopic(name);
    await produce(0, 10);
    await idsAfterRun(10);
    await produce(10, 20);
    expect(await resetOffsets('--to-offset 19 --execute')).toMatchObject({ code: 0 });
    expect(await idsAfterRun(11)).toEqual(range(0, 20));

    await produce(20, 210);
    await query(sqlOf('Skip or replay messages')[0] ?? '');
    expect(await idsAfterRun(25)).toEqual([...range(0, 20), ...range(205, 210)]);
  });

  it('skips messages of a partition that has no position yet', async () => {
    await cluster.createTopic(name);
    await produce(0, 210);
    await query(sqlOf('Skip or replay messages')[0] ?? '');
    expect(await idsAfterRun(5)).toEqual(range(205, 210));
  });

  it('replays a part of one partition, and doubles neither its rows nor its rejected messages', async () => {
    await cluster.createTopic(name, { partitions: 2 });
    const ids = range(0, 300).filter((id) => id !== 99 && id !== 101);
    const valueOf = (id: number): string => (ids.includes(id) ? order(id) : 'no JSON');
    await produceValues(cluster, name, range(0, 150).map(valueOf));
    await produce(150, 300, 1);
    await idsAfterRun(ids.length);
    await query('UPDATE orders SET amount = 0'); // as after a bug in store
    expect(columnsOf(await resetOffsets('--to-earliest'), 'NEW-OFFSET')).toEqual(['0']);

    await query(sqlOf('Skip or replay messages')[1] ?? '');

    expect(await idsAfterRun(ids.length)).toEqual(ids);
    expect(await query('SELECT id::integer FROM orders WHERE amount > 0 ORDER BY 1')).toEqual(
      [100, ...range(102, 150)].map((id) => ({ id })),
    );
    expect(await rejectedOffsets()).toEqual([99, 101]);
  });
});

it('exits instead of skipping messages if its position is beyond the log', async () => {
  await cluster.createTopic(name);
  await produce(0, 10);
  await query(`INSERT INTO positions VALUES ('${name}', '${name}', 0, 500)`);
  const member = start();
  expect(await withDeadline(member.exited, 3 * WAIT_LIMIT_MS, 'the exit')).toBe('exit code 1');
  expect(member.logTail()).toContain('OFFSET_OUT_OF_RANGE');
});

it("exits if retention has removed only a transaction marker, and continues after the guide's remedy", async () => {
  await cluster.createTopic(name);
  await produceInTransaction(0, 'commit');
  start();
  await untilStored(1);
  expect(await finalIds()).toEqual([0]);
  const admin = new Kafka({ brokers: brokers(), logLevel: logLevel.NOTHING }).admin();
  await admin.connect();
  try {
    await admin.fetchTopicOffsets(name); // kafkajs needs the topic's metadata first
    await admin.deleteTopicRecords({ topic: name, partitions: [{ partition: 0, offset: '2' }] });
  } finally {
    await admin.disconnect();
  }
  const member = start();
  expect(await withDeadline(member.exited, 3 * WAIT_LIMIT_MS, 'the exit')).toBe('exit code 1');
  expect(member.logTail()).toMatch(new RegExp(`^OFFSET_OUT_OF_RANGE.*${name}`, 'm'));

  await query(sqlOf('A position outside the log').join(''));
  await produce(1, 2);
  start();
  await untilStored(2);
  expect(await finalIds()).toEqual([0, 1]);
});

it('continues at its stored position in a ZooKeeper group, on the oldest brokers too', async () => {
  await using old = await startCluster({ kafka: '0.8', topics: { [name]: 1 } });
  old.produce(name, range(0, 10).map(order));
  await query(`INSERT INTO positions VALUES ('${name}', '${name}', 0, 4)`);
  start({ servers: ['--zookeeper', old.zookeeperConnect], properties: [] });
  await untilStored(6);
  expect(await finalIds()).toEqual(range(4, 10));
});
