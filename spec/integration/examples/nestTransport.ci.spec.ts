// examples/nestTransport.ts in a real Nest application. nestProgram.ci.spec.ts runs the guide's program around it.
import {
  Inject,
  Logger,
  Scope,
  UseGuards,
  type INestMicroservice,
  type Provider,
  type Type,
} from '@nestjs/common';
import { NestFactory } from '@nestjs/core';
import { ExecutionContextHost } from '@nestjs/core/helpers/execution-context-host';
import {
  BaseRpcExceptionFilter,
  EventPattern,
  type KafkaContext,
  MessagePattern,
  Transport,
} from '@nestjs/microservices';
import { defer, EMPTY, lastValueFrom, throwError } from 'rxjs';

import { ConnectorTransport, type ConnectorTransportOptions } from '../../../examples/nestTransport';
import { ZookeeperConsumerConnector, type ConnectorSettings } from '../../../lib';
import { startCluster, type Started } from '../../support/cluster/startCluster';
import { waitFor } from '../../support/waitFor';
import { controller, globalFilter, Root } from '../support/nest/application';

const GROUP = 'billing-server';

let cluster: Started;
let app: INestMicroservice | undefined;

beforeAll(() => void Logger.overrideLogger(false));
beforeEach(async () => {
  cluster = await startCluster({ kafka: '4', topics: { orders: 1, refunds: 1 } });
});
afterEach(async () => {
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

const transport = (options?: ConnectorTransportOptions): ConnectorTransport =>
  new ConnectorTransport(new ZookeeperConsumerConnector(settings(), { logger: null }), options);

async function create(
  controllers: Type[],
  strategy: ConnectorTransport,
  providers: Provider[] = [],
): Promise<INestMicroservice> {
  return (app = await NestFactory.createMicroservice({ module: Root, controllers, providers }, { strategy }));
}

async function listen(
  controllers: Type[],
  options?: ConnectorTransportOptions,
  providers?: Provider[],
): Promise<INestMicroservice> {
  const created = await create(controllers, transport(options), providers);
  await created.listen();
  return created;
}

it("gives controllers the payloads and contexts of Nest's own transport", async () => {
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
  app = await listen(ours.controllers);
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
  const created = await create([failing], transport({ retries: 0 }));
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

it("lets a deserializer's pattern choose the handler, and fails a message whose pattern is unknown", async () => {
  cluster.produce('orders', ['{"pattern":"refunds","data":1}', '{"data":2}', '{"pattern":"gifts","data":3}']);
  const calls: string[] = [];
  const controllers = ['orders', 'refunds'].map((pattern) =>
    controller(EventPattern(pattern), (id) => calls.push(`${pattern} ${String(id)}`)),
  );
  await listen(controllers, {
    retries: 0,
    onFailure: (_, error) => calls.push(String(error)),
    deserializer: { deserialize: ({ value }: { value: unknown }) => value },
  });
  await untilLength(calls, 3);
  expect(calls).toEqual([
    'refunds 1',
    'orders 2',
    expect.stringContaining("'gifts', which no @EventPattern"),
  ]);
});

it('gives onFailure the original error of a handler or guard, unless a filter handles it', async () => {
  cluster.produce('orders', ['invalid', 'promise', 'observable']);
  cluster.produce('refunds', ['guarded']);
  const error = new Error('sold out');
  const work = (payload: unknown): unknown => {
    if (payload === 'invalid') throw new RangeError('out of range');
    return payload === 'promise' ? Promise.reject(error) : throwError(() => error);
  };
  const guarded = controller(EventPattern('refunds'), () => null);
  UseGuards({ canActivate: () => Promise.reject(error) })(guarded);
  const errors: unknown[] = [];
  await listen(
    [controller(EventPattern('orders'), work), guarded],
    { retries: 0, onFailure: (_, failure) => errors.push(failure) },
    [globalFilter(RangeError, () => EMPTY)],
  );
  await untilLength(errors, 3);
  expect(errors).toEqual([error, error, error]);
});

it.each([
  ['returns nothing', () => undefined, 2],
  ['resolves with nothing', () => Promise.resolve(), 2],
  ['resolves with an observable that fails', (error: Error) => Promise.resolve(throwError(() => error)), 2],
  ['resolves with an observable that completes', () => Promise.resolve(EMPTY), 0],
])('takes only a completed observable as success, with a filter that %s', async (_, filter, failures) => {
  cluster.produce('orders', ['promise', 'observable', 'last']);
  const error = new Error('sold out');
  const calls: unknown[] = [];
  const work = (payload: unknown): unknown => {
    if (payload === 'last') return calls.push(payload);
    return payload === 'promise' ? Promise.reject(error) : throwError(() => error);
  };
  await listen(
    [controller(EventPattern('orders'), work)],
    { retries: 0, onFailure: (__, failure) => calls.push(failure) },
    [globalFilter(Error, filter)],
  );
  await waitFor(() => calls.includes('last'), { description: 'the last message' });
  expect(calls).toEqual([...Array.from({ length: failures }, () => error), 'last']);
});

it('does not reveal errors to the clients of other transports', async () => {
  const reply = new BaseRpcExceptionFilter().catch(
    new Error('secret'),
    new ExecutionContextHost(['data', {}]),
  );
  await expect(lastValueFrom(reply)).rejects.toEqual({ status: 'error', message: 'Internal server error' });
});

it("runs the handlers of a message in one request scope, between Nest's hooks for tracing", async () => {
  cluster.produce('orders', ['a', 'b']);
  const calls: unknown[] = [];
  const controllers = [1, 2].map(() => controller(EventPattern('orders'), (payload) => calls.push(payload)));
  for (const one of controllers) Inject('scoped')(one, undefined, 0);
  const strategy = transport();
  strategy.setOnProcessingStartHook((_, __, work): unknown => (calls.push('start'), work()));
  strategy.setOnProcessingEndHook(() => calls.push('end'));
  const scoped = { provide: 'scoped', scope: Scope.REQUEST, useFactory: () => calls.push('scope') };
  await (await create(controllers, strategy, [scoped])).listen();
  await untilLength(calls, 10);
  expect(calls).toEqual(['a', 'b'].flatMap((value) => ['start', 'scope', value, value, 'end']));
});

it('refuses a handler that expects to reply', async () => {
  await expect(listen([controller(MessagePattern('orders'), () => 'a reply')])).rejects.toThrow(
    "@MessagePattern('orders') needs a producer",
  );
});
