/**
 * A transport for NestJS that takes the place of Transport.KAFKA, so that controllers with `@EventPattern` stay as they are.
 * It works with Nest 10 to 12. Copy it into your application. docs/guide/recipes.md shows how to use it.
 */
import { EventEmitter } from 'node:events';

import type { ArgumentsHost } from '@nestjs/common';
import {
  BaseRpcExceptionFilter,
  KafkaContext,
  KafkaParser,
  Server,
  Transport,
  type CustomTransportStrategy,
  type Deserializer,
  type KafkaOptions,
  type MessageHandler,
  type MsPattern,
} from '@nestjs/microservices';
import { RequestContextHost } from '@nestjs/microservices/context/request-context-host.js';
import { RpcExceptionsHandler } from '@nestjs/microservices/exceptions/rpc-exceptions-handler.js';
import { from, isObservable, lastValueFrom, mergeMap, throwError } from 'rxjs';
import type { ForEachOptions, Message, ZookeeperConsumerConnector } from 'zookeeper-consumer-connector';

/** The options of `forEach`, and two of Nest's own Kafka transport. */
export type ConnectorTransportOptions = ForEachOptions &
  Pick<NonNullable<KafkaOptions['options']>, 'parser' | 'deserializer'>;

type ContextArguments = ConstructorParameters<typeof KafkaContext>[0];
type ParsedMessage = ContextArguments[0];
type ErrorListener = (error: unknown) => void;
type Handler = (...args: unknown[]) => Promise<unknown>;

/** What Nest's Server has from 11.1 on, for tracing. */
interface ProcessingHooks {
  readonly transportId: Transport;
  onProcessingStartHook?(
    transport: Transport,
    context: KafkaContext,
    work: () => Promise<void>,
  ): Promise<void>;
  onProcessingEndHook?(transport: Transport, context: KafkaContext): void;
}

/**
 * Gives each message to the handlers of its pattern. Nest's own parser makes the `@Payload()`, and `@Ctx()` is a KafkaContext.
 *
 * Patterns:
 * - The transport subscribes to each pattern as a topic, as Nest's own does. `listen()` refuses a regular expression.
 * - If your deserializer returns a `pattern`, that chooses the handlers. Otherwise the topic does.
 * - A pattern that only your deserializer returns is subscribed to as well. Create an empty topic of that name, or `health()` reports
 *   NO_TOPIC.
 * - `listen()` refuses a pattern that is not a valid topic name, such as `order:created`. Use `order.created` in the decorator, and
 *   convert the name in your deserializer.
 * - If no handler has a message's pattern, the message fails with an error that names it. Nest's own transport would skip the message.
 * - There is no producer, so `listen()` refuses `@MessagePattern`. The context's `getProducer()` and `getConsumer()` throw.
 *
 * Handlers and exception filters:
 * - A message counts as processed when all handlers of its pattern have finished, including the observables that they return.
 * - A handler that fails counts as finished if a filter returns an observable that completes. An `async` filter must return one too,
 *   unlike with Nest's own transport.
 * - If no filter handles the error, `onFailure`, `retryDelayMs` and the connector's log get it unchanged, instead of Nest's
 *   "Internal server error". For this, the file patches BaseRpcExceptionFilter and RpcExceptionsHandler, without affecting other
 *   transports.
 */
export class ConnectorTransport extends Server implements CustomTransportStrategy {
  readonly #connector: ZookeeperConsumerConnector;
  readonly #parser: KafkaParser;
  readonly #deserializer:
    Deserializer<ParsedMessage, { pattern?: MsPattern | null; data: unknown }> | undefined;
  readonly #loopOptions: ForEachOptions;
  readonly #events = new EventEmitter();
  readonly #handlersByPattern = new Map<string, Handler[]>();

  constructor(connector: ZookeeperConsumerConnector, options: ConnectorTransportOptions = {}) {
    super();
    // Handlers that name Transport.KAFKA belong to this transport too. Nest 10 has no such field to override.
    Object.assign(this, { transportId: Transport.KAFKA });
    const { parser, deserializer, ...loopOptions } = options;
    this.#connector = connector;
    this.#parser = new KafkaParser(parser);
    this.#deserializer = deserializer;
    // Nest's own transport also repeats a failed message without end.
    this.#loopOptions = { retries: Infinity, ...loopOptions };
  }

  listen(callback: (error?: unknown) => void): void {
    this.#start().then(
      () => callback(),
      (error: unknown) => this.close().then(() => callback(error)),
    );
  }

  /** Waits for the running handlers, commits and leaves the group. */
  close(): Promise<void> {
    return this.#connector.shutdown();
  }

  /** `error` means that a loop has failed and the transport has closed. Without a listener, it ends the process. */
  // eslint-disable-next-line @typescript-eslint/no-unsafe-function-type -- Nest's signature
  on(event: string, listener: ErrorListener | Function): void {
    this.#events.on(event, listener as ErrorListener);
  }

  /** Returns the connector. */
  // eslint-disable-next-line @typescript-eslint/no-unnecessary-type-parameters -- Nest's signature
  unwrap<T>(): T {
    return this.#connector as T;
  }

  /** Nest would turn every regular expression into "{}". */
  protected override normalizePattern(pattern: MsPattern | RegExp): string {
    return pattern instanceof RegExp ? String(pattern) : super.normalizePattern(pattern);
  }

  async #start(): Promise<void> {
    for (const [pattern, handler] of this.messageHandlers) {
      assertSupported(pattern, handler);
      this.#handlersByPattern.set(pattern, unchain(handler));
    }
    const counts = Object.fromEntries([...this.messageHandlers.keys()].map((topic) => [topic, 1]));
    const streams = await this.#connector.createMessageStreams(counts);
    const loops = [...streams.values()]
      .flat()
      .map((stream) => stream.forEach((message) => this.#handle(message), this.#loopOptions));
    void Promise.all(loops).catch(async (error: unknown) => {
      await this.close(); // so that other members get the partitions
      // Without a listener this throws. Inside a promise, that would not end a process under PM2.
      process.nextTick(() => this.#events.emit('error', error));
    });
  }

  async #handle(message: Message): Promise<void> {
    const parsed = this.#parser.parse<ParsedMessage>(asInKafkajs(message));
    const packet = await this.#deserializer?.deserialize(parsed, { channel: message.topic });
    const payload: unknown = packet === undefined ? (parsed.value ?? parsed) : packet.data;
    const pattern = this.normalizePattern(packet?.pattern ?? message.topic);
    const context = new ConnectorContext(parsed, message);
    const hooks = this as unknown as ProcessingHooks;
    const work = async (): Promise<void> => {
      await this.#callHandlers(pattern, payload, context);
      hooks.onProcessingEndHook?.(hooks.transportId, context);
    };
    await (hooks.onProcessingStartHook
      ? hooks.onProcessingStartHook(hooks.transportId, context, work)
      : work());
  }

  async #callHandlers(pattern: string, payload: unknown, context: KafkaContext): Promise<void> {
    const handlers = this.#handlersByPattern.get(pattern);
    if (handlers === undefined) {
      throw new Error(`The deserializer returned the pattern '${pattern}', which no @EventPattern handles.`);
    }
    const request = RequestContextHost.create(pattern, payload, context); // shares request-scoped providers
    const results = handlers.map((handler) =>
      // Even a handler that throws gives an observable, which fails only for a subscriber.
      lastValueFrom(this.transformToObservable(handler(request, payload, context)), {
        defaultValue: undefined,
      }),
    );
    await Promise.allSettled(results); // so that a retry does not overlap a handler that is still running
    await Promise.all(results);
  }
}

function assertSupported(pattern: string, { isEventHandler }: MessageHandler): void {
  if (isEventHandler !== true) {
    throw new Error(
      `@MessagePattern('${pattern}') needs a producer for its replies, and this transport has none. ` +
        'Use @EventPattern, or name another transport in the decorator.',
    );
  }
  if (/^\/.+\/[a-z]*$/.test(pattern)) {
    throw new Error(
      `@EventPattern(${pattern}) is a regular expression, which this transport does not support. ` +
        "List the topics instead, as in @EventPattern(['orders', 'refunds']).",
    );
  }
}

/**
 * Nest makes each handler of a pattern call the next one. Nest 10 and 11.0 then stop waiting for all of them as soon as one returns
 * an empty observable, which would commit a message whose work is still running.
 */
function unchain(handler: MessageHandler): Handler[] {
  const { next } = handler;
  delete handler.next;
  return [handler, ...(next === undefined ? [] : unchain(next))];
}

class ConnectorContext extends KafkaContext {
  constructor(parsed: ParsedMessage, { topic, partition }: Message) {
    const heartbeat = (): Promise<void> => Promise.resolve(); // the connector sends them by itself
    super([parsed, partition, topic, undefined as never, heartbeat, undefined as never]);
  }

  override getConsumer(): never {
    throw new Error('This transport has no kafkajs consumer. To pause, seek or commit, use the connector.');
  }

  override getProducer(): never {
    throw new Error('This transport has no producer. Inject one into the controller.');
  }
}

const isOurs = (host: ArgumentsHost): boolean =>
  host.getArgs().some((argument) => argument instanceof ConnectorContext);

// If no exception filter handles an error, Nest's default filter replaces it with "Internal server error". This keeps the error, for
// this transport's messages only. A global filter would hide the application's own, and also get the errors of HTTP requests.
// eslint-disable-next-line @typescript-eslint/unbound-method -- called with its `this` below
const catchByDefault = BaseRpcExceptionFilter.prototype.catch;
BaseRpcExceptionFilter.prototype.catch = function (error: unknown, host) {
  return isOurs(host) ? throwError(() => error) : catchByDefault.call(this, error, host);
};

// Nest takes the promise of an async filter for the handler's result, so a filter that only logs would skip the message.
// eslint-disable-next-line @typescript-eslint/unbound-method -- called with its `this` below
const askFilters = RpcExceptionsHandler.prototype.handle;
RpcExceptionsHandler.prototype.handle = function (error: Error, host) {
  const result = askFilters.call(this, error, host);
  if (!isOurs(host)) return result;
  return from(Promise.resolve(result)).pipe(
    mergeMap((reply) => (isObservable(reply) ? reply : throwError(() => error))),
  );
};

/** Nest's parser and controllers expect numbers as text, and headers by name, with an array for a repeated name. */
function asInKafkajs({ topic, partition, offset, timestamp, key, value, headers }: Message): object {
  const byName = new Map<string, Buffer | null | (Buffer | null)[]>();
  for (const header of headers) {
    const earlier = byName.get(header.key);
    byName.set(header.key, earlier === undefined ? header.value : [earlier, header.value].flat());
  }
  const numbers = { offset: String(offset), timestamp: String(timestamp ?? -1) };
  return { topic, partition, ...numbers, key, value, headers: Object.fromEntries(byName) };
}
