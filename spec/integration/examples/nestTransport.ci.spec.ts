// examples/nestTransport.ts in a real Nest application.
import { Controller, Logger, type INestMicroservice, type Type } from '@nestjs/common';
import { NestFactory } from '@nestjs/core';
import { Ctx, EventPattern, KafkaContext, MessagePattern, Payload, Transport } from '@nestjs/microservices';
import { defer, EMPTY, throwError } from 'rxjs';

import { ConnectorTransport, type ConnectorTransportOptions } from '../../../examples/nestTransport';
import { ZookeeperConsumerConnector, type ConnectorSettings } from '../../../lib';
import { startCluster, type Started } from '../../support/cluster/startCluster';
import { blocksOf, run } from '../../support/pageCode';
import { waitFor } from '../../support/waitFor';

const GROUP = 'billing-server';

let cluster: Started;
let app: INestMicroservice | undefined;

beforeAll(() => void Logger.overrideLogger(false));
beforeEach(async () => {
  cluster = await startCluster({ kafka: '4', topics: { orders: 1, refunds: 1 } });
});
afterEach(async () => {
  jest.restoreAllMocks();
  await app?.close();
  await cluster.stop();
});

const settings = (): ConnectorSettings => ({
  'group.membership': 'coordinator',
  'bootstrap.servers': cluster.bootstrapServers,
  'group.id': GROUP,
  'auto.offset.reset': 'earliest',
});
const committed = (topic = 'orders'): number =>
  cluster.committedOffsets(GROUP).get(topic)?.get(0)?.offset ?? 0;
const untilLength = (list: unknown[], length: number): Promise<unknown> =>
  waitFor(() => list.length >= length, { description: `${length} calls` });

/** A controller with one handler. The specs are compiled without Nest's syntax for decorators, so this calls them. */
function controller(
  pattern: MethodDecorator,
  work: (payload: unknown, context: KafkaContext) => unknown,
): Type {
  class Handlers {
    handle(context: KafkaContext, payload: unknown): unknown {
      return work(payload, context);
    }
  }
  Ctx()(Handlers.prototype, 'handle', 0);
  Payload()(Handlers.prototype, 'handle', 1);
  pattern(Handlers.prototype, 'handle', Object.getOwnPropertyDescriptor(Handlers.prototype, 'handle') ?? {});
  Controller()(Handlers);
  return Handlers;
}

class Root {
  readonly isModule = true;
}

async function create(controllers: Type[], options?: ConnectorTransportOptions): Promise<INestMicroservice> {
  const strategy = new ConnectorTransport(
    new ZookeeperConsumerConnector(settings(), { logger: null }),
    options,
  );
  return (app = await NestFactory.createMicroservice({ module: Root, controllers }, { strategy }));
}

async function listen(controllers: Type[], options?: ConnectorTransportOptions): Promise<INestMicroservice> {
  const created = await create(controllers, options);
  await created.listen();
  return created;
}

/** Runs the code of the guide, with `more` added to the transport's options. */
async function listenAsInGuide(
  controllers: Type[],
  more: ConnectorTransportOptions = {},
): Promise<INestMicroservice> {
  const code = blocksOf('guide/recipes.md', 'NestJS')
    .join('')
    .replace(/^import .*/, '');
  return (await run(`${code.replace('concurrency: 10', '$&, ...more')} return app;`, {
    ZookeeperConsumerConnector,
    ConnectorTransport,
    NestFactory,
    // eslint-disable-next-line @typescript-eslint/no-deprecated -- the recipe does not use the deprecated overload
    throwError,
    more,
    settings: settings(),
    AppModule: { module: Root, controllers },
  })) as INestMicroservice;
}

it("gives controllers the payloads and contexts of Nest's own transport, when started as in the guide", async () => {
  const headers = [
    { key: 'trace', value: Buffer.from('{"id":1}') },
    { key: 'via', value: Buffer.from('a') },
    { key: 'via', value: Buffer.from('b') },
  ];
  const values = ['{"id":7}', '[1]', '42', '{broken', Buffer.of(0, 1), null];
  cluster.produce(
    'orders',
    values.map((value) => ({ key: 'k', value, headers, timestampMs: 1_700_000_000_000 })),
  );
  cluster.produce('refunds', ['back']);
  const recorder = (): { calls: unknown[]; controllers: Type[] } => {
    const calls: unknown[] = [];
    const record = async (payload: unknown, context: KafkaContext): Promise<void> => {
      await context.getHeartbeat()();
      const { key, value, offset, timestamp, headers: parsed } = context.getMessage();
      calls.push({
        at: `${context.getTopic()}/${context.getPartition()}@${offset}`,
        payload: payload === context.getMessage() ? 'the whole message' : payload,
        message: { key, value, offset, timestamp, headers: parsed },
      });
    };
    const patterns = [EventPattern('orders'), EventPattern('refunds', Transport.KAFKA)];
    return { calls, controllers: patterns.map((pattern) => controller(pattern, record)) };
  };

  const theirs = recorder();
  app = await NestFactory.createMicroservice(
    { module: Root, controllers: theirs.controllers },
    {
      transport: Transport.KAFKA,
      options: {
        client: { brokers: cluster.bootstrapServers.split(',') },
        consumer: { maxWaitTimeInMs: 100 },
        subscribe: { fromBeginning: true },
      },
    },
  );
  await app.listen();
  await untilLength(theirs.calls, 7);
  await app.close();

  const ours = recorder();
  app = await listenAsInGuide(ours.controllers);
  await untilLength(ours.calls, 7);
  await app.close();
  expect(new Set(ours.calls)).toEqual(new Set(theirs.calls));
  expect(ours.calls).toContainEqual(expect.objectContaining({ at: 'orders/0@0', payload: { id: 7 } }));
  expect([committed(), committed('refunds')]).toEqual([6, 1]);
});

it('waits for all handlers of a topic and their observables, also when it closes', async () => {
  cluster.produce('orders', ['a']);
  const calls: string[] = [];
  let finish = (): void => undefined;
  const slow = (): Promise<void> => {
    calls.push('slow');
    return new Promise((resolve) => (finish = resolve));
  };
  const running = await listen([
    controller(EventPattern('orders'), () => calls.push('plain')),
    controller(EventPattern('orders'), () => defer(slow)),
    controller(EventPattern('orders'), () => EMPTY),
  ]);
  await untilLength(calls, 2);
  const connector = running.unwrap<ZookeeperConsumerConnector>();
  await connector.commitOffsets();
  const closed = running.close();
  await waitFor(() => connector.state === 'closing', { description: 'the shutdown' });
  expect(committed()).toBe(0);
  finish();
  await closed;
  expect([calls, committed(), connector.state]).toEqual([['plain', 'slow'], 1, 'closed']);
});

it.each([
  ['rejects', () => Promise.reject(new Error('no database'))],
  ['returns an observable that fails', () => throwError(() => new Error('no database'))],
])('repeats a message and does not commit it while one of its handlers %s', async (_, fail) => {
  cluster.produce('orders', ['good', 'bad', 'later']);
  const calls: unknown[] = [];
  const running = await listen([
    controller(EventPattern('orders'), (payload) => calls.push(payload)),
    controller(EventPattern('orders'), (payload) => (payload === 'bad' ? fail() : EMPTY)),
  ]);
  await untilLength(calls, 3);
  await running.close();
  expect([calls.slice(0, 3), committed()]).toEqual([['good', 'bad', 'bad'], 1]);
});

it('closes and reports an error when the retries are used up', async () => {
  cluster.produce('orders', ['bad']);
  const failing = controller(EventPattern('orders'), () => Promise.reject(new Error('no database')));
  const created = await create([failing], { retries: 0 });
  const errors: unknown[] = [];
  created.on('error', (error: unknown) => errors.push(error));
  await created.listen();
  await untilLength(errors, 1);
  expect([created.unwrap<ZookeeperConsumerConnector>().state, committed()]).toEqual(['closed', 0]);
});

it("takes onFailure, and Nest's parser options and deserializer", async () => {
  cluster.produce('orders', ['bad', '{}']);
  const calls: unknown[] = [];
  const work = (payload: unknown): unknown =>
    payload === 'orders 626164' ? Promise.reject(new Error('a bad message')) : calls.push(payload);
  await listen([controller(EventPattern('orders'), work)], {
    retries: 0,
    onFailure: ({ offset }) => calls.push(`gave up ${offset}`),
    parser: { keepBinary: true },
    deserializer: {
      deserialize: ({ value }: { value: Buffer }, options) => ({
        data: `${String(options?.['channel'])} ${value.toString('hex')}`,
      }),
    },
  });
  await untilLength(calls, 2);
  expect(calls).toEqual(['gave up 0', 'orders 7b7d']);
});

it("gives onFailure the handler's own error, with the exception filter of the guide", async () => {
  cluster.produce('orders', ['promise', 'observable']);
  const error = new Error('sold out');
  const work = (payload: unknown): unknown =>
    payload === 'promise' ? Promise.reject(error) : throwError(() => error);
  const errors: unknown[] = [];
  const warn = jest.spyOn(console, 'warn').mockImplementation();
  app = await listenAsInGuide([controller(EventPattern('orders'), work)], {
    retries: 0,
    onFailure: (_, failure) => errors.push(failure),
  });
  await untilLength(errors, 2);
  expect(errors).toEqual([error, error]);
  expect(warn).toHaveBeenCalledWith(expect.stringContaining('goes to onFailure: sold out'));
});

it('refuses a handler that expects to reply', async () => {
  await expect(listen([controller(MessagePattern('orders'), () => 'a reply')])).rejects.toThrow(
    "@MessagePattern('orders') needs a producer",
  );
});
