import type { Readable } from 'node:stream';

/** One partition of one topic. */
export interface TopicPartition {
  readonly topic: string;
  readonly partition: number;
}

/**
 * A position in a partition: the offset of the next message to read. This is also what Kafka stores as a committed
 * offset. The field is not named `offset`, so that a {@link Message} cannot be committed by mistake.
 */
export interface NextOffset extends TopicPartition {
  readonly nextOffset: number;
}

/** A partition that this member currently owns. */
export interface OwnedPartition extends NextOffset {
  /** The consumer thread, and so the stream, that receives its messages: `<consumer id>-<n>`. */
  readonly threadId: string;
  /** The offset after the last message of the partition, as of the last fetch; -1 before the first fetch. */
  readonly highWatermark: number;
  readonly paused: boolean;
}

/**
 * A message as a stream delivers it (Scala's MessageAndMetadata).
 *
 * With the default decoder, `key` and `value` are views that keep the messages around them in memory. Copy
 * those that you keep for long into a `Buffer.allocUnsafeSlow`.
 */
export interface Message<K = Buffer, V = Buffer> extends TopicPartition {
  /** Always a safe integer. Larger offsets are rejected. */
  readonly offset: number;
  /** `null` if the message has no key. */
  readonly key: K | null;
  /** `null` for a tombstone. */
  readonly value: V | null;
  readonly highWatermark: number;
  /** Milliseconds since 1970; `null` in message format 0 (brokers before 0.10). */
  readonly timestamp: number | null;
  /** Who set the timestamp: the producer (`create`) or the broker (`append`). `null` in message format 0. */
  readonly timestampType: 'create' | 'append' | null;
  /** Empty before message format 2. */
  readonly headers: readonly { readonly key: string; readonly value: Buffer | null }[];
}

/** Consecutive messages of one partition. `nextOffset` is the position after them. */
export interface MessageBatch<K = Buffer, V = Buffer> extends NextOffset {
  readonly messages: readonly Message<K, V>[];
  readonly highWatermark: number;
}

/** The message and field that a decoder's bytes belong to. */
export interface DecodedField extends TopicPartition {
  readonly offset: number;
  readonly field: 'key' | 'value';
  /** The headers of the message. A stream always supplies them; they are optional so that you can call a decoder without any. */
  readonly headers?: Message['headers'];
}

/** Converts the bytes of a key or value. Not called for `null`. If it throws, the loop rejects with DECODE_FAILED. */
export type Decoder<T> = (bytes: Buffer, at: DecodedField) => T;

/** A decoder whose result is awaited. `decoders.awaited` creates one. */
export interface AwaitedDecoder<T> {
  readonly awaited: (bytes: Buffer, at: DecodedField) => T | PromiseLike<T>;
}

/** Options of all streams that one call creates. */
export interface StreamOptions<K, V> {
  /** Default: `decoders.view`. */
  readonly keyDecoder?: Decoder<K> | AwaitedDecoder<K>;
  /** Default: `decoders.view`. */
  readonly valueDecoder?: Decoder<V> | AwaitedDecoder<V>;
  /** Aborting this signal ends every loop over these streams. */
  readonly signal?: AbortSignal;
  /** With `group.membership=none`: the partitions to read. Default: all, also those that are added later. */
  readonly partitions?: Iterable<TopicPartition>;
}

/** When a loop over a stream ends, other than by `shutdown()`. */
export interface LoopOptions {
  /** Aborting it ends the loop without an error. Work that is running may finish. */
  signal?: AbortSignal;
  /**
   * Ends the loop when each partition of the stream has reached the end that it had when the loop started, or when it
   * was assigned. With `read_committed`, the end is the last stable offset. With a list, as from
   * `GroupAdmin.listOffsets`, the listed partitions end before these offsets, if that is earlier.
   */
  until?: 'end' | readonly NextOffset[];
}

/** The size of batches. */
export interface BatchOptions {
  /** The largest size of a batch. Default: `max.poll.records` (1,000), or `minMessages` if that is more. */
  maxMessages?: number;
  /**
   * A batch waits until it has this many messages, or for `maxWaitMs`. The memory limit and `until: 'end'` end the wait
   * earlier. A rebalance or shutdown leaves the waiting messages to the next owner. Default: batches do not wait.
   */
  minMessages?: number;
  /** How long a batch waits for `minMessages`. Default: 1,000. */
  maxWaitMs?: number;
}

/** The part of a context that work passes on to its requests. */
export interface WorkContext {
  /** Aborted when the partition is gone. The result of the call is then ignored, and the message is repeated. */
  readonly signal: AbortSignal;
}

/** The second argument of the function that `forEach` calls. */
export interface AttemptContext extends WorkContext {
  /** 1 for the first call, 2 for the first retry, and so on. Starts again after a mark, and with each new delivery. */
  readonly attempt: number;
}

/** Processes a message or a batch. It is done when the function has returned, and its promise has resolved. */
export type Work<Item, Context = WorkContext> = (item: Item, context: Context) => unknown;

/** The second argument of the function that `forEachBatch` calls, which is also an `AttemptContext`. */
export interface BatchContext extends WorkContext {
  /**
   * Aborted when a rebalance, a shutdown or the loop's `signal` waits for this call. Marks still count, so a long batch can
   * stop early.
   */
  readonly draining: AbortSignal;
  /**
   * Counts this message and the earlier ones of its batch as processed, at once. If a call sets a mark, only marked
   * messages count, and the rest is delivered again. Ignored after a seek, the loss of the partition, or the end of the call.
   *
   * @throws ConnectorError CONFIG_INVALID if the message is not of this batch
   */
  readonly markProcessed: (message: Pick<Message, 'topic' | 'partition' | 'offset'>) => void;
}

/** Processes a batch, or the part of it that it marks. */
export type BatchWork<K = Buffer, V = Buffer, Context = BatchContext> = (
  batch: MessageBatch<K, V>,
  context: Context,
) => unknown;

/** The third argument of `onFailure`, which is also an `AttemptContext`. */
export interface FailureContext<Raw = Message> extends WorkContext {
  /** The message or batch with its original bytes, for example for a dead-letter topic. */
  readonly raw: Raw;
}

/** Options of `forEach`. `Item` is what the work receives, and `Raw` is the same without decoders. */
export interface ForEachOptions<Item = Message, Raw = Message> extends LoopOptions {
  /** How many calls may run at once. Default: 1. */
  concurrency?: number;
  /**
   * Which messages run one after the other: all of a partition (the default), those of a partition that have the same
   * key, or none. Messages without a key count as having the same key.
   */
  order?: 'partition' | 'key' | 'none';
  /**
   * A partition pauses when this many messages after its oldest unfinished one are done or wait for their key.
   * Default: 1,000. `forEachBatch` counts batches, and its default is 100.
   */
  maxAhead?: number;
  /** How often failed work is tried again: after 100 ms, then about twice as long each time, up to 30 s. Default: 0. */
  retries?: number;
  /**
   * The delay after a failed attempt, in place of the default one; null makes that attempt the last. Needs `retries`, and
   * is not called once they are used up. If it throws, the loop rejects with its error.
   */
  retryDelayMs?: (error: unknown, attempt: number) => number | null;
  /**
   * Called when the last attempt has failed, or with the raw message if a decoder throws. If it resolves, the message
   * counts as done. If it throws, the loop rejects with its error.
   */
  onFailure?: (item: Item | Raw, error: unknown, context: FailureContext<Raw> & AttemptContext) => unknown;
  /**
   * Returns when a message may be processed, in milliseconds since 1970. Its partition waits until then, and the others go
   * on. Gets the message before it is decoded. If it throws or returns no number, the loop rejects.
   */
  notBefore?: (raw: Message) => number;
}

/** Options of `forEachBatch`. A batch has many keys, so `order: 'key'` runs one batch of a partition at a time. */
export interface ForEachBatchOptions<K = Buffer, V = Buffer>
  extends ForEachOptions<MessageBatch<K, V>, MessageBatch>, BatchOptions {
  /** Whether a call that returns without a mark has processed its whole batch. Default: true. */
  autoMark?: boolean;
}

/** Options of `forEachInThread`. Its functions run on the main thread. */
export interface ForEachInThreadOptions extends Omit<ForEachOptions, 'concurrency' | 'order' | 'maxAhead'> {
  /** A value that is cloned for the thread. The module imports it as `workerData` from `node:worker_threads`. */
  workerData?: unknown;
}

/**
 * The messages of one consumer thread (Scala's KafkaStream). Read it with `for await`, or concurrently with `forEach`.
 *
 * In `for await`, a message counts as processed when the loop requests the next one. `break`, `return` and an exception in the loop
 * body leave the message unprocessed.
 *
 * Only one loop can run at a time (STREAM_BUSY). After CONSUMER_TIMEOUT, or an error about one message, start a new
 * loop to continue. Loops end by themselves after `shutdown()`.
 */
export interface KafkaStream<K = Buffer, V = Buffer> extends AsyncIterable<Message<K, V>> {
  /** `<consumer id>-<n>`: the content of the owner nodes of its partitions. */
  readonly threadId: string;
  /** The topic of the stream; `null` for a stream of several topics. */
  readonly topic: string | null;
  /** The same as iterating over the stream itself, with options that end the loop. */
  messages(options?: LoopOptions): AsyncIterableIterator<Message<K, V>>;
  /**
   * Batches of consecutive messages of one partition. This is the fastest way to consume. A batch has at most
   * `maxMessages` messages, and fewer if the work has blocked the event loop for too long. With `minMessages` it waits for
   * more messages.
   */
  batches(options?: LoopOptions & BatchOptions): AsyncIterableIterator<MessageBatch<K, V>>;
  /**
   * Calls `work` for each message, up to `concurrency` calls at once. Commits never pass the oldest unfinished message of
   * a partition, so a crash may repeat messages, but loses none.
   *
   * Resolves on `shutdown()`, and as `signal` and `until` say. If work fails for good and there is no `onFailure`, it
   * rejects once running work has finished, and the next loop starts with the failed message.
   */
  forEach(work: Work<Message<K, V>, AttemptContext>, options?: ForEachOptions<Message<K, V>>): Promise<void>;
  /** Like `forEach`, for batches of consecutive messages of one partition. */
  forEachBatch(
    work: BatchWork<K, V, BatchContext & AttemptContext>,
    options?: ForEachBatchOptions<K, V>,
  ): Promise<void>;
  /**
   * Commits the positions of this stream only. Inside `for await`, the current message or batch counts as done, so
   * call it from the loop body, not from a timer. With `forEach`, it
   * commits up to the oldest unfinished message of each partition.
   *
   * @throws ConnectorError COMMIT_FAILED, CONNECTOR_CLOSED
   */
  commitOffsets(): Promise<void>;
  /**
   * The messages as a Node stream in object mode.
   *
   * A message counts as processed when the reader requests the next one: in a `for await` loop after its body, in a
   * pipeline when the Writable has called back. The Writable needs `highWaterMark: 1` for this. Writables that buffer,
   * Transforms, and operators such as `map` request more messages while they are still working, so a message that fails
   * there may count as processed. An async generator between the two does not do that.
   *
   * Nothing is read ahead, whatever `highWaterMark` is set here, because messages already wait in the stream's queue.
   */
  toReadable(options?: { signal?: AbortSignal; highWaterMark?: number }): Readable;
  /** Stops delivery until `resume`. Fetching stops when the queue is full. */
  pause(): void;
  resume(): void;
}

/** The state of a connector. */
export type ConnectorState =
  'idle' | 'connecting' | 'running' | 'rebalancing' | 'suspended' | 'closing' | 'closed';
