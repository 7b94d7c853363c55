// The patterns of docs/guide/moving-from-kafkajs.md. Both sides of each run on the same messages, and must do the same.
import * as nest from '@nestjs/common';
import { NestFactory } from '@nestjs/core';
import { transformSync } from 'esbuild';
import { Kafka, logLevel } from 'kafkajs';

import * as library from '../../../lib';
import { silentLogger } from '../../../lib/common/logger';
import { resolveConfig } from '../../../lib/config/resolveConfig';
import type { EmbeddedCluster } from '../../../lib/testing';
import { startCluster } from '../../support/cluster/startCluster';
import { blocksOf, run } from '../../support/pageCode';
import { waitFor } from '../../support/waitFor';

const VALUES = ['a', 'b', 'c'];

/** Work that fails once for the second message, if asked to. */
function saverOf(failsOnce: boolean): { saved: string[]; save: (value: unknown) => Promise<void> } {
  const saved: string[] = [];
  let mustFail = failsOnce;
  const save = (value: unknown): Promise<void> => {
    if (mustFail && saved.length === 1) {
      mustFail = false;
      return Promise.reject(Object.assign(new Error('too many requests'), { retryAfterMs: 50 }));
    }
    saved.push(String(value));
    return Promise.resolve();
  };
  return { saved, save };
}

let cluster: EmbeddedCluster;

beforeAll(async () => {
  cluster = await startCluster({ topics: { orders: 1, 'orders-eu': 1 } });
  for (const topic of ['orders', 'orders-eu']) {
    const messages = VALUES.map((value) => ({ value, headers: [{ key: 'correlation-id', value }] }));
    cluster.produce(topic, messages);
  }
});

afterAll(() => cluster.stop());

const committed = (group: string, topic = 'orders'): number | undefined =>
  cluster.committedOffsets(group).get(topic)?.get(0)?.offset;

describe.each([
  ['eachMessage', true],
  ['eachBatch', true],
  ['Manual commits', true],
  ['Back off with pause', true],
  ['Regexes', true],
  ['Headers', false],
])('the pattern "%s" saves each message once, and commits', (heading, failsOnce) => {
  const [theirs = '', ours = ''] = blocksOf('guide/moving-from-kafkajs.md', heading);
  const subscribes = heading === 'Regexes';
  const topic = subscribes ? 'orders-eu' : 'orders';

  it('with kafkajs', async () => {
    const groupId = `kafkajs ${heading}`;
    const { saved, save } = saverOf(failsOnce);
    const kafka = new Kafka({ brokers: cluster.bootstrapServers.split(','), logLevel: logLevel.NOTHING });
    const consumer = kafka.consumer({ groupId, maxWaitTimeInMs: 100 });
    try {
      await consumer.connect();
      if (!subscribes) await consumer.subscribe({ topic, fromBeginning: true });
      await run(theirs, { consumer, save });
      await waitFor(() => committed(groupId, topic) === VALUES.length, { description: 'the last commit' });
    } finally {
      await consumer.disconnect();
    }
    expect(saved).toEqual(VALUES);
  });

  it('with this package', async () => {
    const group = `ours ${heading}`;
    const { saved, save } = saverOf(failsOnce);
    await using connector = new library.ZookeeperConsumerConnector(
      {
        'group.membership': 'coordinator',
        'bootstrap.servers': cluster.bootstrapServers.split(','),
        'group.id': group,
        'isolation.level': 'read_committed',
        'auto.offset.reset': 'earliest',
        'auto.commit.enable': heading !== 'Manual commits',
      },
      { logger: silentLogger },
    );
    const streams = subscribes ? undefined : await connector.createMessageStreams({ orders: 1 });
    const { Whitelist } = library;
    const loop = run(ours, { connector, stream: streams?.get(topic)?.[0], save, Whitelist });
    await waitFor(() => saved.length === VALUES.length, { description: 'all messages' });
    await connector.shutdown();
    await loop;
    expect([saved, committed(group, topic)]).toEqual([VALUES, VALUES.length]);
  });
});

it('the settings for SASL give the same login as the syntax of the JVM', async () => {
  let settings: Record<string, unknown> = {};
  await run(blocksOf('guide/moving-from-kafkajs.md', 'SASL')[1] ?? '', {
    process: { env: { KAFKA_PASSWORD: 'se"cret' } },
    ZookeeperConsumerConnector: function (given: Record<string, unknown>) {
      settings = given;
    },
  });
  expect(resolveConfig(settings)).toMatchObject({
    security: {
      protocol: 'SASL_SSL',
      sasl: { mechanism: 'SCRAM-SHA-512', username: 'invoices', password: 'se"cret' },
    },
    warnings: [],
  });
});

it('the provider for NestJS consumes while the application runs, and commits when it closes', async () => {
  const source = (blocksOf('guide/moving-from-kafkajs.md', 'NestJS')[0] ?? '').replace(
    'kafka1:9092,kafka2:9092',
    cluster.bootstrapServers,
  );
  const tsconfigRaw = { compilerOptions: { experimentalDecorators: true } };
  const { code } = transformSync(source, { loader: 'ts', format: 'cjs', target: 'node20', tsconfigRaw });
  const { saved, save } = saverOf(true);
  const module = { exports: {} as { OrdersConsumer: nest.Type } };
  await run(code, { module, save, require: (name: string) => (name === '@nestjs/common' ? nest : library) });
  const application = { module: nest.ConsoleLogger, providers: [module.exports.OrdersConsumer] };
  nest.Logger.overrideLogger(false);
  const app = await NestFactory.createApplicationContext(application);
  try {
    await waitFor(() => saved.length === VALUES.length, { description: 'all messages' });
  } finally {
    await app.close();
  }
  expect([saved, committed('invoices-server')]).toEqual([VALUES, VALUES.length]);
});
