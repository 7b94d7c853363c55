/**
 * A transport for NestJS that takes the place of Transport.KAFKA, so that controllers with `@EventPattern` stay as they are.
 * Copy it into your application. docs/guide/recipes.md shows how to use it.
 */
import { EventEmitter } from 'node:events';

import {
  KafkaContext,
  KafkaParser,
  Server,
  Transport,
  type CustomTransportStrategy,
  type Deserializer,
  type KafkaOptions,
  type MessageHandler,
} from '@nestjs/microservices';
import { lastValueFrom } from 'rxjs';
import type { ForEachOptions, Message, ZookeeperConsumerConnector } from 'zookeeper-consumer-connector';

/** The options of `forEach`, and two of Nest's own Kafka transport. */
export type ConnectorTransportOptions = ForEachOptions &
  Pick<NonNullable<KafkaOptions['options']>, 'parser' | 'deserializer'>;

type ContextArguments = ConstructorParameters<typeof KafkaContext>[0];
type ParsedMessage = ContextArguments[0];
type Events = Record<'error', (error: unknown) => void>;

export class ConnectorTransport extends Server<Events> implements CustomTransportStrategy {
  /** Handlers that name Transport.KAFKA belong to this transport too. */
  override transportId = Transport.KAFKA;
  readonly #connector: ZookeeperConsumerConnector;
  readonly #parser: KafkaParser;
  readonly #deserializer: Deserializer<ParsedMessage, { data: unknown }> | undefined;
  readonly #loopOptions: ForEachOptions;
  readonly #events = new EventEmitter();

  constructor(connector: ZookeeperConsumerConnector, options: ConnectorTransportOptions = {}) {
    super();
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
  on<Name extends keyof Events>(event: Name, listener: Events[Name]): void {
    this.#events.on(event, listener);
  }

  /** Returns the connector. */
  // eslint-disable-next-line @typescript-eslint/no-unnecessary-type-parameters -- Nest's signature
  unwrap<T>(): T {
    return this.#connector as T;
  }

  async #start(): Promise<void> {
    const handlers = [...this.messageHandlers];
    const [request] = handlers.find(([, handler]) => handler.isEventHandler !== true) ?? [];
    if (request !== undefined) {
      throw new Error(
        `@MessagePattern('${request}') needs a producer for its replies, and this transport has none. ` +
          'Use @EventPattern, or name another transport in the decorator.',
      );
    }
    const counts = Object.fromEntries(handlers.map(([topic]) => [topic, 1]));
    const streams = await this.#connector.createMessageStreams(counts);
    const loops = handlers.flatMap(([topic, handler]) =>
      (streams.get(topic) ?? []).map((stream) =>
        stream.forEach((message) => this.#handle(handler, message), this.#loopOptions),
      ),
    );
    void Promise.all(loops).catch(async (error: unknown) => {
      await this.close(); // so that other members get the partitions
      this.#events.emit('error', error);
    });
  }

  /** The first handler of a pattern also calls the others. */
  async #handle(handler: MessageHandler, message: Message): Promise<void> {
    const parsed = this.#parser.parse<ParsedMessage>(asInKafkajs(message));
    const packet = await this.#deserializer?.deserialize(parsed, { channel: message.topic });
    const payload: unknown = packet === undefined ? (parsed.value ?? parsed) : packet.data;
    const context = new ConnectorContext(parsed, message);
    // Nest's types say that this hook returns nothing, but it returns the promise of the work.
    const runWithHook: (...args: Parameters<Server['onProcessingStartHook']>) => unknown =
      this.onProcessingStartHook;
    await runWithHook(this.transportId, context, async () => {
      // Even a handler that throws gives an observable, which fails only for a subscriber.
      const result = this.transformToObservable<unknown>(handler(payload, context));
      await lastValueFrom(result, { defaultValue: undefined });
      // eslint-disable-next-line @typescript-eslint/no-unnecessary-condition -- undefined by default, despite its type
      this.onProcessingEndHook?.(this.transportId, context);
    });
  }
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
