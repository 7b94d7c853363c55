/**
 * A service that stores each message in PostgreSQL exactly once. It needs pg and the tables of postgres.sql, and takes the
 * same arguments as ConsumerGroupExample.ts. PGHOST, PGUSER, PGPASSWORD and PGDATABASE name the database, and PORT (default
 * 8080) is where it reports its health. docs/guide/exactly-once.md explains it.
 */
import { once } from 'node:events';
import { createServer, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';

import { DatabaseError, Pool, type PoolClient } from 'pg';
import {
  ZookeeperConsumerConnector,
  type Logger,
  type Message,
  type MessageBatch,
  type TopicPartition,
} from 'zookeeper-consumer-connector';
import { runExample, shutDownOnSignal, type Arguments } from './runExample.js';

/** The number of partitions that a stream writes at once. */
const CONCURRENCY = 4;
/** The health check fails while more than half of this many recent messages were rejected. */
const RECENT_MESSAGES = 20;
/** How long a batch searches for messages that satisfy a deferred constraint only together. */
const SEARCH_MS = 5_000;
/** PostgreSQL's error codes for invalid values, violated constraints, values that exceed a limit, and errors of PL/pgSQL. */
const BAD_DATA = /^(22|23|54|P0)/;
/** Its codes for trouble with a connection, another transaction or the server. */
const TEMPORARY = /^(08|40|53|55|57|58)/;
const LOCK_TIMEOUT = '55P03';
const OF_PARTITION = 'WHERE group_id = $1 AND topic = $2 AND partition = $3';
/**
 * The first one ends the transaction of a frozen member, whose lock would otherwise stop the next owner. Each transaction sets them,
 * because PgBouncer refuses them as options of a connection.
 */
const SET_TIMEOUTS = `SET LOCAL idle_in_transaction_session_timeout = '10s';
  SET LOCAL lock_timeout = '5s';
  SET LOCAL statement_timeout = '15s'`;

/** Your work: here, messages such as {"id": "a7", "amount": 9.95} become rows. Write only through this client. */
async function store(client: PoolClient, messages: readonly Message[]): Promise<void> {
  // The database decodes the bytes and refuses invalid UTF-8, which toString() would silently replace.
  await client.query(
    `INSERT INTO orders (id, amount)
     SELECT value->>'id', (value->>'amount')::numeric
     FROM unnest($1::bytea[]) AS bytes, CAST(convert_from(bytes, 'UTF8') AS jsonb) AS value`,
    [messages.map(({ value }) => value)],
  );
}

interface Refusal {
  readonly error: DatabaseError;
  /** Whether it came from a deferred constraint, which other messages may yet satisfy. */
  readonly isDeferred: boolean;
}

/** A trigger may RAISE an exception with a code of its own. */
const isBadData = ({ code = '', routine }: DatabaseError): boolean =>
  BAD_DATA.test(code) || (routine === 'exec_stmt_raise' && !TEMPORARY.test(code));

/** Stores all of the messages and returns null, or none of them. It throws the errors that are worth a retry. */
async function tryToStore(client: PoolClient, messages: readonly Message[]): Promise<Refusal | null> {
  if (messages.length === 0) return null;
  let isDeferred = false;
  await client.query('SAVEPOINT attempt');
  try {
    await store(client, messages);
    isDeferred = true;
    // Checks now what would otherwise fail the whole transaction at its end.
    await client.query('SET CONSTRAINTS ALL IMMEDIATE; SET CONSTRAINTS ALL DEFERRED; RELEASE attempt');
    return null;
  } catch (error) {
    if (!(error instanceof DatabaseError && isBadData(error))) throw error;
    await client.query('ROLLBACK TO attempt; RELEASE attempt');
    return { error, isDeferred };
  }
}

/** Halves a batch that the database refuses until it has found the messages that fail alone, and returns those. */
async function storeByHalves(
  client: PoolClient,
  messages: readonly Message[],
): Promise<[Message, Refusal][]> {
  const refusal = await tryToStore(client, messages);
  if (refusal === null) return [];
  if (messages.length === 1) return messages.map((message) => [message, refusal]);
  const half = Math.floor(messages.length / 2);
  return [
    ...(await storeByHalves(client, messages.slice(0, half))),
    ...(await storeByHalves(client, messages.slice(half))),
  ];
}

/**
 * Halving separates messages that need each other. This stores them together, and returns the stored ones. An error names the key at
 * fault, so after each failure it leaves out the messages that got the same error alone.
 */
async function storeTogether(
  client: PoolClient,
  refused: ReadonlyMap<Message, Refusal>,
  deadline: number,
): Promise<Message[]> {
  let group = [...refused].filter(([, { isDeferred }]) => isDeferred);
  while (performance.now() < deadline) {
    const messages = group.map(([message]) => message);
    const refusal = await tryToStore(client, messages);
    if (refusal === null) return messages;
    const { message, detail } = refusal.error;
    group = group.filter(([, { error }]) => error.message !== message || error.detail !== detail);
    if (group.length === messages.length) break;
  }
  return [];
}

/** For errors that do not identify a message. There are too many combinations to try, so these are the likely ones. */
function* combinationsOf(messages: readonly Message[]): Generator<readonly Message[]> {
  for (const message of [...messages].reverse()) yield [message];
  for (const at of messages.keys()) yield messages.slice(at, at + 2);
  for (const at of messages.keys()) yield messages.filter((_, index) => index !== at);
}

/** Stores the good messages, and returns the bad ones after it has put them into rejected_messages. */
async function storeOrReject(client: PoolClient, messages: readonly Message[]): Promise<Message[]> {
  const refused = new Map(await storeByHalves(client, messages));
  const isWaiting = (message: Message): boolean => refused.get(message)?.isDeferred === true;
  const deadline = performance.now() + SEARCH_MS;
  let before: number;
  do {
    before = refused.size;
    for (const message of await storeTogether(client, refused, deadline)) refused.delete(message);
    for (const combination of combinationsOf(messages.filter(isWaiting))) {
      if (performance.now() > deadline) break;
      if (!combination.every(isWaiting) || (await tryToStore(client, combination)) !== null) continue;
      for (const message of combination) refused.delete(message);
    }
  } while (refused.size < before);

  for (const [{ topic, partition, offset, key, value }, { error }] of refused) {
    const row = [topic, partition, offset, key, value, error.message];
    await client.query('INSERT INTO rejected_messages VALUES ($1, $2, $3, $4, $5, $6)', row);
    logger.warn('the database has refused a message', { topic, partition, offset, error });
  }
  return [...refused.keys()];
}

/** After a mistake in the schema, the database refuses good messages too. The lag does not show that, so the health check must. */
class Rejections {
  #total = 0;
  /** For each recent message, whether it was rejected. */
  #recent: boolean[] = [];

  record(messages: readonly Message[], rejected: readonly Message[]): void {
    this.#total += rejected.length;
    const outcomes = messages.map((message) => rejected.includes(message));
    this.#recent = [...this.#recent, ...outcomes].slice(-RECENT_MESSAGES);
  }

  health(): { ok: boolean; recent: number; total: number } {
    const recent = this.#recent.filter(Boolean).length;
    return { ok: recent <= RECENT_MESSAGES / 2, recent, total: this.#total };
  }
}

/** Writes batches together with their positions, and keeps the connector at those positions. */
class Writer {
  readonly rejections = new Rejections();
  readonly #pool: Pool;
  readonly #connector: ZookeeperConsumerConnector;
  /** The position that the database is known to have reached, by "topic/partition". */
  readonly #reached = new Map<string, number>();

  constructor(pool: Pool, connector: ZookeeperConsumerConnector) {
    this.#pool = pool;
    this.#connector = connector;
  }

  /** The previous owner may still commit after this read. That does no harm, because `write` checks again. */
  async start(at: TopicPartition): Promise<void> {
    const { rows } = await inTransaction(this.#pool, (client) =>
      client.query<PositionRow>(`SELECT next_offset FROM positions ${OF_PARTITION}`, this.#keyOf(at)),
    );
    await this.#continueAt(at, positionIn(rows));
  }

  /** Safe to repeat, and safe for a member that has lost the partition without noticing. */
  async write(batch: MessageBatch): Promise<void> {
    const key = this.#keyOf(batch);
    const expected = this.#reached.get(nameOf(batch)) ?? 0;
    const { stored, fresh, rejected } = await inTransaction(this.#pool, async (client) => {
      // Only a row that exists can be locked.
      await client.query('INSERT INTO positions VALUES ($1, $2, $3) ON CONFLICT DO NOTHING', key);
      const { rows } = await client.query<PositionRow>(
        `SELECT next_offset FROM positions ${OF_PARTITION} FOR UPDATE`,
        key,
      );
      const position = positionIn(rows);
      if (position < expected) return { stored: position, fresh: [], rejected: [] };
      const messages = batch.messages.filter(({ offset }) => offset >= position);
      const refused = await storeOrReject(client, messages);
      const next = Math.max(position, batch.nextOffset);
      await client.query(`UPDATE positions SET next_offset = $4 ${OF_PARTITION}`, [...key, next]);
      return { stored: next, fresh: messages, rejected: refused };
    });
    this.rejections.record(fresh, rejected); // after the commit, so that a retry counts nothing twice
    // The batch's first offset could not reveal a loss, because compaction and transactions leave gaps.
    if (stored < expected) {
      logger.warn(`the database has lost rows of ${nameOf(batch)}, which are read again`, {
        expected,
        stored,
      });
      await this.#continueAt(batch, stored);
    } else {
      this.#reached.set(nameOf(batch), Math.max(stored, this.#reached.get(nameOf(batch)) ?? 0));
    }
  }

  async #continueAt({ topic, partition }: TopicPartition, position: number): Promise<void> {
    await this.#connector.seek({ topic, partition, nextOffset: position === 0 ? 'earliest' : position });
    this.#reached.set(nameOf({ topic, partition }), position);
  }

  #keyOf({ topic, partition }: TopicPartition): (string | number)[] {
    return [this.#connector.groupId, topic, partition];
  }
}

/** pg returns a bigint as text. */
interface PositionRow {
  readonly next_offset: string;
}

const positionIn = ([row]: readonly PositionRow[]): number => Number(row?.next_offset ?? 0);
const nameOf = ({ topic, partition }: TopicPartition): string => `${topic}/${partition}`;

function createPool(name: string, size: number): Pool {
  const pool = new Pool({
    application_name: name,
    max: size,
    // Unlike SET_TIMEOUTS, these also work if the server does not respond.
    connectionTimeoutMillis: 5_000,
    query_timeout: 20_000,
  });
  // Without these listeners, a broken connection would end the process.
  pool.on('connect', (client) => client.on('error', (error) => logger.warn('lost a connection', { error })));
  pool.on('error', () => undefined); // repeats the error of an idle client
  return pool;
}

async function inTransaction<T>(pool: Pool, work: (client: PoolClient) => Promise<T>): Promise<T> {
  const client = await pool.connect();
  try {
    await client.query(`BEGIN; ${SET_TIMEOUTS}`);
    const result = await work(client);
    await client.query('COMMIT'); // may have happened even if it throws
    client.release();
    return result;
  } catch (error) {
    client.release(true); // closes the connection, which rolls back
    if (error instanceof DatabaseError && error.code === LOCK_TIMEOUT) await endStuckTransactions(pool);
    throw error;
  }
}

/** A member that froze while it was sending a statement is not idle, so none of the timeouts frees its lock. */
async function endStuckTransactions(pool: Pool): Promise<void> {
  const { rowCount } = await pool.query(
    `SELECT pg_terminate_backend(pid) FROM pg_stat_activity
     WHERE application_name = current_setting('application_name')
       AND datname = current_database() AND usename = current_user
       AND wait_event_type = 'Client' AND xact_start < now() - interval '20 seconds'`,
  );
  if (rowCount !== 0) logger.warn('ended stuck transactions', { count: rowCount });
}

/** Prints one line of JSON for each entry. pino and winston fit here too. */
const logger: Logger = { debug: () => undefined, info: log('info'), warn: log('warn'), error: log('error') };

function log(level: string): Logger['info'] {
  const withErrors = (_: string, value: unknown): unknown => (value instanceof Error ? String(value) : value);
  return (message, fields) =>
    console.log(JSON.stringify({ time: new Date(), level, message, ...fields }, withErrors));
}

async function reportHealth(
  connector: ZookeeperConsumerConnector,
  pool: Pool,
  writer: Writer,
  response: ServerResponse,
): Promise<void> {
  const database = await pool.query('SELECT 1').then(() => 'ok', String);
  const kafka = connector.health();
  const rejections = writer.rejections.health();
  response
    .writeHead(kafka.ok && database === 'ok' && rejections.ok ? 200 : 503, {
      'content-type': 'application/json',
    })
    .end(JSON.stringify({ kafka, database, rejections }));
}

async function main({ config, topic, threads }: Arguments): Promise<void> {
  const connector = new ZookeeperConsumerConnector(
    // With `none`, a position outside the log stops the service, because a reset would lose messages.
    { ...config, 'auto.offset.reset': 'none' },
    { logger },
  );
  const stopped = shutDownOnSignal(connector);

  // Two more connections serve the listener and the health check.
  const pool = createPool(`consumer ${connector.groupId}`, threads * CONCURRENCY + 2);
  const writer = new Writer(pool, connector);
  connector.setConsumerRebalanceListener({
    async beforeStartingFetchers(consumerId, all) {
      for (const [partition, { consumer }] of all.get(topic) ?? []) {
        if (consumer === consumerId) await writer.start({ topic, partition });
      }
    },
  });

  const server = createServer((_, response) => void reportHealth(connector, pool, writer, response));
  try {
    await once(server.listen(Number(process.env['PORT'] ?? 8080)), 'listening');
    logger.info('serving the health check', { port: (server.address() as AddressInfo).port });
    const streams = await connector.createMessageStreams({ [topic]: threads });
    // The retries outlast any outage of the database. The connector logs them, and ends them in a rebalance or shutdown.
    const options = { concurrency: CONCURRENCY, maxMessages: 500, retries: Infinity };
    const loops = streams
      .get(topic)
      ?.map((stream) => stream.forEachBatch((batch) => writer.write(batch), options));
    await Promise.race([Promise.all(loops ?? []), stopped]);
  } finally {
    await connector.shutdown(); // waits for the running transactions
    server.close();
    await pool.end();
  }
}

void runExample('Stores each message of a topic in PostgreSQL, exactly once.', main);
