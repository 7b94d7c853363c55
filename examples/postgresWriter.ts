/**
 * Stores each batch in PostgreSQL in the same transaction as its position, so that each message is stored exactly once. Copy this
 * file unchanged. It needs pg and the tables of postgres.sql. postgres.ts uses it, and docs/guide/exactly-once.md explains it.
 */
import { DatabaseError, Pool, type PoolClient } from 'pg';
import type {
  ConsumerRebalanceListener,
  Logger,
  Message,
  MessageBatch,
  PartitionOwner,
  TopicPartition,
  ZookeeperConsumerConnector,
} from 'zookeeper-consumer-connector';

/** The health check fails while more than half of this many recent messages were rejected. */
const RECENT_MESSAGES = 20;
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

export interface PostgresWriterOptions {
  /** Your work. It must write only through `client`, because its messages can come again after a rollback. */
  readonly store: (client: PoolClient, messages: readonly Message[]) => Promise<void>;
  /** The largest number of batches that are written at once. */
  readonly concurrency: number;
  readonly logger: Logger;
}

export interface WriterHealth {
  readonly ok: boolean;
  /** "ok", or the error of a trial query. */
  readonly database: string;
  readonly rejections: { readonly ok: boolean; readonly recent: number; readonly total: number };
}

/** Set this as the connector's rebalance listener, and give each batch to `write`. */
export class PostgresWriter implements ConsumerRebalanceListener {
  readonly #connector: ZookeeperConsumerConnector;
  readonly #store: PostgresWriterOptions['store'];
  readonly #logger: Logger;
  readonly #pool: Pool;
  readonly #rejections = new Rejections();
  /** The position that the database is known to have reached, by "topic/partition". */
  readonly #reached = new Map<string, number>();

  constructor(connector: ZookeeperConsumerConnector, { store, concurrency, logger }: PostgresWriterOptions) {
    this.#connector = connector;
    this.#store = store;
    this.#logger = logger;
    // Two more connections serve the listener and the health check.
    this.#pool = createPool(`consumer ${connector.groupId}`, concurrency + 2, logger);
  }

  /** Seeks to the stored positions. The previous owner may still commit afterwards, which is why `write` checks again. */
  async beforeStartingFetchers(
    consumerId: string,
    all: ReadonlyMap<string, ReadonlyMap<number, PartitionOwner>>,
  ): Promise<void> {
    for (const [topic, owners] of all) {
      for (const [partition, { consumer }] of owners) {
        if (consumer !== consumerId) continue;
        const key = this.#keyOf({ topic, partition });
        const { rows } = await this.#inTransaction((client) =>
          client.query<PositionRow>(`SELECT next_offset FROM positions ${OF_PARTITION}`, key),
        );
        await this.#continueAt({ topic, partition }, positionIn(rows));
      }
    }
  }

  /** Stores a batch and its position. Safe to repeat, and safe for a member that has lost the partition without noticing. */
  async write(batch: MessageBatch): Promise<void> {
    const key = this.#keyOf(batch);
    const expected = this.#reached.get(nameOf(batch)) ?? 0;
    const { stored, fresh, rejected } = await this.#inTransaction(async (client) => {
      // Only a row that exists can be locked.
      await client.query('INSERT INTO positions VALUES ($1, $2, $3) ON CONFLICT DO NOTHING', key);
      const { rows } = await client.query<PositionRow>(
        `SELECT next_offset FROM positions ${OF_PARTITION} FOR UPDATE`,
        key,
      );
      const position = positionIn(rows);
      if (position < expected) return { stored: position, fresh: [], rejected: [] };
      const messages = batch.messages.filter(({ offset }) => offset >= position);
      const refused = await this.#storeOrReject(client, messages);
      const next = Math.max(position, batch.nextOffset);
      await client.query(`UPDATE positions SET next_offset = $4 ${OF_PARTITION}`, [...key, next]);
      return { stored: next, fresh: messages, rejected: refused };
    });
    this.#rejections.record(fresh, rejected); // after the commit, so that a retry counts nothing twice
    // The batch's first offset could not reveal a loss, because compaction and transactions leave gaps.
    if (stored < expected) {
      const text = `the database has lost rows of ${nameOf(batch)}, which are read again`;
      this.#logger.warn(text, { expected, stored });
      await this.#continueAt(batch, stored);
    } else {
      this.#reached.set(nameOf(batch), Math.max(stored, this.#reached.get(nameOf(batch)) ?? 0));
    }
  }

  async health(): Promise<WriterHealth> {
    const database = await this.#pool.query('SELECT 1').then(() => 'ok', String);
    const rejections = this.#rejections.health();
    return { ok: database === 'ok' && rejections.ok, database, rejections };
  }

  /** Call this after the connector's shutdown, which waits for the running transactions. */
  close(): Promise<void> {
    return this.#pool.end();
  }

  async #continueAt({ topic, partition }: TopicPartition, position: number): Promise<void> {
    await this.#connector.seek({ topic, partition, nextOffset: position === 0 ? 'earliest' : position });
    this.#reached.set(nameOf({ topic, partition }), position);
  }

  #keyOf({ topic, partition }: TopicPartition): (string | number)[] {
    return [this.#connector.groupId, topic, partition];
  }

  /**
   * Stores the messages, and halves them while the database refuses them. Returns those that fail alone, after it has put them into
   * rejected_messages. Halving can separate messages that satisfy a constraint only together, which are then rejected too.
   */
  async #storeOrReject(client: PoolClient, messages: readonly Message[]): Promise<Message[]> {
    const [first] = messages;
    if (first === undefined) return [];
    const error = await this.#tryToStore(client, messages);
    if (error === null) return [];
    if (messages.length > 1) {
      const half = Math.floor(messages.length / 2);
      return [
        ...(await this.#storeOrReject(client, messages.slice(0, half))),
        ...(await this.#storeOrReject(client, messages.slice(half))),
      ];
    }
    const { topic, partition, offset, key, value } = first;
    const row = [topic, partition, offset, key, value, error.message];
    await client.query('INSERT INTO rejected_messages VALUES ($1, $2, $3, $4, $5, $6)', row);
    this.#logger.warn('the database has refused a message', { topic, partition, offset, error });
    return [first];
  }

  /** Stores all of the messages and returns null, or stores none and returns why. It throws the errors that are worth a retry. */
  async #tryToStore(client: PoolClient, messages: readonly Message[]): Promise<DatabaseError | null> {
    await client.query('SAVEPOINT attempt');
    try {
      await this.#store(client, messages);
      // Checks deferred constraints now. Otherwise one bad message would fail every COMMIT of its batch.
      await client.query('SET CONSTRAINTS ALL IMMEDIATE; SET CONSTRAINTS ALL DEFERRED; RELEASE attempt');
      return null;
    } catch (error) {
      if (!(error instanceof DatabaseError && isBadData(error))) throw error;
      await client.query('ROLLBACK TO attempt; RELEASE attempt');
      return error;
    }
  }

  async #inTransaction<T>(work: (client: PoolClient) => Promise<T>): Promise<T> {
    const client = await this.#pool.connect();
    try {
      await client.query(`BEGIN; ${SET_TIMEOUTS}`);
      const result = await work(client);
      await client.query('COMMIT'); // may have happened even if it throws
      client.release();
      return result;
    } catch (error) {
      client.release(true); // closes the connection, which rolls back
      if (error instanceof DatabaseError && error.code === LOCK_TIMEOUT) await this.#endStuckTransactions();
      throw error;
    }
  }

  /** A member that froze while it was sending a statement is not idle, so none of the timeouts frees its lock. */
  async #endStuckTransactions(): Promise<void> {
    const { rowCount } = await this.#pool.query(
      `SELECT pg_terminate_backend(pid) FROM pg_stat_activity
       WHERE application_name = current_setting('application_name')
         AND datname = current_database() AND usename = current_user
         AND wait_event_type = 'Client' AND xact_start < now() - interval '20 seconds'`,
    );
    if (rowCount !== 0) this.#logger.warn('ended stuck transactions', { count: rowCount });
  }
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

  health(): WriterHealth['rejections'] {
    const recent = this.#recent.filter(Boolean).length;
    return { ok: recent <= RECENT_MESSAGES / 2, recent, total: this.#total };
  }
}

/** pg returns a bigint as text. */
interface PositionRow {
  readonly next_offset: string;
}

const positionIn = ([row]: readonly PositionRow[]): number => Number(row?.next_offset ?? 0);
const nameOf = ({ topic, partition }: TopicPartition): string => `${topic}/${partition}`;

/** A trigger may RAISE an exception with a code of its own. */
const isBadData = ({ code = '', routine }: DatabaseError): boolean =>
  BAD_DATA.test(code) || (routine === 'exec_stmt_raise' && !TEMPORARY.test(code));

function createPool(name: string, size: number, logger: Logger): Pool {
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
