/**
 * A service that stores each message in PostgreSQL exactly once. It needs pg, postgresWriter.ts and the tables of postgres.sql, and
 * takes the same arguments as ConsumerGroupExample.ts. PGHOST, PGUSER, PGPASSWORD and PGDATABASE name the database, and PORT (default
 * 8080) is where it reports its health. docs/guide/exactly-once.md explains it.
 */
import { once } from 'node:events';
import { createServer, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';

import type { PoolClient } from 'pg';
import { ZookeeperConsumerConnector, type Logger, type Message } from 'zookeeper-consumer-connector';
import { PostgresWriter } from './postgresWriter.js';
import { runExample, shutDownOnSignal, type Arguments } from './runExample.js';

/** The number of partitions that a stream writes at once. */
const CONCURRENCY = 4;

/** Your work: here, messages such as {"id": "a7", "amount": 9.95} become rows. Write only through this client. */
async function store(client: PoolClient, messages: readonly Message[]): Promise<void> {
  // The database decodes the bytes and refuses invalid UTF-8, which toString() would silently replace.
  await client.query(
    `INSERT INTO orders (id, amount, partition, message_offset)
     SELECT value->>'id', (value->>'amount')::numeric, partition, message_offset
     FROM unnest($1::bytea[], $2::integer[], $3::bigint[]) AS messages (bytes, partition, message_offset),
       CAST(convert_from(bytes, 'UTF8') AS jsonb) AS value`,
    [
      messages.map(({ value }) => value),
      messages.map(({ partition }) => partition),
      messages.map(({ offset }) => offset),
    ],
  );
}

async function main({ config, topic, threads }: Arguments): Promise<void> {
  const connector = new ZookeeperConsumerConnector(
    // With `none`, a position outside the log stops the service, because a reset would lose messages.
    { ...config, 'auto.offset.reset': 'none' },
    { logger },
  );
  const stopped = shutDownOnSignal(connector);
  const writer = new PostgresWriter(connector, { store, concurrency: threads * CONCURRENCY, logger });
  connector.setConsumerRebalanceListener(writer);

  const server = createServer((_, response) => void reportHealth(connector, writer, response));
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
    await connector.shutdown();
    server.close();
    await writer.close();
  }
}

async function reportHealth(
  connector: ZookeeperConsumerConnector,
  writer: PostgresWriter,
  response: ServerResponse,
): Promise<void> {
  const { ok, database, rejections } = await writer.health();
  const kafka = connector.health();
  response
    .writeHead(ok && kafka.ok ? 200 : 503, { 'content-type': 'application/json' })
    .end(JSON.stringify({ kafka, database, rejections }));
}

/** Prints one line of JSON for each entry. pino and winston fit here too. */
const logger: Logger = { debug: () => undefined, info: log('info'), warn: log('warn'), error: log('error') };

function log(level: string): Logger['info'] {
  const withErrors = (_: string, value: unknown): unknown => (value instanceof Error ? String(value) : value);
  return (message, fields) =>
    console.log(JSON.stringify({ time: new Date(), level, message, ...fields }, withErrors));
}

void runExample('Stores each message of a topic in PostgreSQL, exactly once.', main);
