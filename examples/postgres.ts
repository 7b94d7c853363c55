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
import { runExample, type Arguments } from './runExample';

/** The number of partitions that a stream writes at once. */
const CONCURRENCY = 4;
/** The health check fails while more than half of this many recent messages were rejected. */
const RECENT_MESSAGES = 20;
/** PostgreSQL's error codes for invalid values, violated constraints, and values that exceed a limit. */
const BAD_DATA = /^(22|23|54)/;
const LOCK_TIMEOUT = '55P03';
const OF_PARTITION = 'WHERE group_id = $1 AND topic = $2 AND partition = $3';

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

/**
 * Halves a batch that the database refuses until it has found the bad messages, and returns those. Any other error is worth a
 * retry.
 */
async function storeOrReject(client: PoolClient, messages: readonly Message[]): Promise<Message[]> {
  const [first] = messages;
  if (first === undefined) return [];
  const rejected: Message[] = [];
  await client.query('SAVEPOINT attempt');
  try {
    await store(client, messages);
  } catch (error) {
    if (!(error instanceof DatabaseError && BAD_DATA.test(error.code ?? ''))) throw error;
    await client.query('ROLLBACK TO attempt');
    if (messages.length > 1) {
      const half = Math.floor(messages.length / 2);
      rejected.push(...(await storeOrReject(client, messages.slice(0, half))));
      rejected.push(...(await storeOrReject(client, messages.slice(half))));
    } else {
      const { topic, partition, offset, key, value } = first;
      const row = [topic, partition, offset, key, value, error.message];
      await client.query('INSERT INTO rejected_messages VALUES ($1, $2, $3, $4, $5, $6)', row);
      logger.warn('the database has refused a message', { topic, partition, offset, error });
      rejected.push(first);
    }
  }
  await client.query('RELEASE attempt');
  return rejected;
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
    const { rows } = await this.#pool.query<PositionRow>(
      `SELECT next_offset FROM positions ${OF_PARTITION}`,
      this.#keyOf(at),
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
    // The server ends the transaction of a frozen member, whose lock would otherwise stop the next owner.
    idle_in_transaction_session_timeout: 10_000,
    lock_timeout: 5_000,
    statement_timeout: 15_000,
    // These two also work if the server does not respond.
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
    await client.query('BEGIN');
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
    { 'isolation.level': 'read_committed', ...config, 'auto.offset.reset': 'none' },
    { logger },
  );
  for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => void connector.shutdown());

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
    await Promise.all(loops ?? []);
  } finally {
    await connector.shutdown(); // waits for the running transactions
    server.close();
    await pool.end();
  }
}

void runExample('Stores each message of a topic in PostgreSQL, exactly once.', main);
