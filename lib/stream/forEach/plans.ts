import type { Logger } from '../../common/logger';
import type {
  AttemptContext,
  ForEachBatchOptions,
  ForEachInThreadOptions,
  ForEachOptions,
  Message,
  MessageBatch,
} from '../../common/types';
import type { BatchTimer } from '../batches/BatchTimer';
import type { Decoded, MessageDecoder } from '../decoders';
import { Decoding } from '../Decoding';
import type { LoopSource } from '../Loop';
import { maxMessagesOf } from '../streamOptions';
import type { PartitionWork } from './PartitionWork';
import type { Outcome, Task } from './Task';
import type { WorkFailures } from './WorkFailures';

const DEFAULT_MESSAGES_AHEAD = 1000;
const DEFAULT_BATCHES_AHEAD = 100;

/** Which tasks may run at the same time. */
export interface Schedule {
  readonly concurrency: number;
  readonly order: 'partition' | 'key' | 'none';
  readonly maxAhead: number;
  /** Per task. */
  readonly maxMessages: number;
  /** Whether a task is done if its work returns without a mark. */
  readonly autoMark: boolean;
  readonly notBefore: ForEachOptions['notBefore'];
}

/** What a task needs from its loop. */
export interface TaskOwner {
  /** Whether the lease is valid. */
  readonly isValid: boolean;
  readonly logger: Logger;
  readonly failures: WorkFailures;
  readonly batchTimer: BatchTimer | null;
  /** Whether the loop is paused or ending. */
  readonly holdsBack: boolean;
  /** Undefined if the work may be called now. Otherwise resolves when the task should ask again. See `EventLoopTurn`. */
  waitForTurn(): Promise<void> | undefined;
  /** Called for a failed attempt and for a mark. Both show that the application is not stuck. */
  countAsPoll(): void;
  /** Called when the task is done. Returns the task that runs in its place, if there is one. Otherwise it must end. */
  continueAfter(task: Task, work: PartitionWork): Task | undefined;
  taskEnded(task: Task, work: PartitionWork, outcome: Outcome): void;
}

/** Calls the application's function once. */
export type Call<Item> = (
  item: Item,
  context: AttemptContext,
  task: Task,
  work: PartitionWork,
  owner: TaskOwner,
) => unknown;

/** What a loop does with its items: messages or batches. */
export interface Plan<Item, Raw> extends Schedule {
  /** Whether the work runs on this event loop, a batch per call. */
  readonly deliversBatches: boolean;
  /** Whether an error of the call concerns only the first unmarked message, and not the rest of the batch. */
  readonly failsFirstOnly: boolean;
  readonly call: Call<Item>;
  readonly retries: number;
  readonly retryDelayMs: ForEachOptions['retryDelayMs'];
  readonly onFailure: ForEachOptions<Item, Raw>['onFailure'];
  /**
   * The item of these messages, up to the first one that cannot be decoded.
   *
   * @throws ConnectorError DECODE_FAILED if that is the first one
   */
  readonly decode: (messages: readonly Message[]) => Item;
  /** Replaces `decode` if a decoder is awaited. Resolves with undefined if the task's decoding is cancelled. */
  readonly decodeAwaited: ((task: Task, logger: Logger) => Promise<Item | undefined>) | null;
  readonly sizeOf: (item: Item) => number;
  /** The part of the item from this offset on. */
  readonly restOf: (item: Item, offset: number) => Item;
  readonly rawOf: (messages: readonly Message[]) => Raw;
}

export function messagePlan<K, V>(
  call: Call<Message<K, V>>,
  options: ForEachOptions<Message<K, V>>,
  decoder: MessageDecoder<K, V>,
): Plan<Message<K, V>, Message> {
  return {
    ...withDefaults(options),
    deliversBatches: false,
    failsFirstOnly: false,
    call,
    maxAhead: options.maxAhead ?? DEFAULT_MESSAGES_AHEAD,
    maxMessages: 1,
    autoMark: true,
    decode: (messages) => decoder.decode(firstOf(messages)),
    decodeAwaited: awaitedDecodeOf(decoder, firstOf),
    sizeOf: () => 1,
    restOf: (message) => message,
    rawOf: firstOf,
  };
}

export function batchPlan<K, V>(
  call: Call<MessageBatch<K, V>>,
  options: ForEachBatchOptions<K, V>,
  { decoder, settings }: LoopSource<K, V>,
): Plan<MessageBatch<K, V>, MessageBatch> {
  return {
    ...withDefaults(options),
    deliversBatches: true,
    failsFirstOnly: false,
    call,
    order: options.order === 'none' ? 'none' : 'partition', // a batch has many keys
    maxAhead: options.maxAhead ?? DEFAULT_BATCHES_AHEAD,
    maxMessages: maxMessagesOf(options, settings),
    autoMark: options.autoMark ?? true,
    decode: (messages) => batchOf(messagesOf(decoder.decodeAll(messages))),
    decodeAwaited: awaitedDecodeOf(decoder, batchOf),
    sizeOf: ({ messages }) => messages.length,
    restOf: (batch, from) => ({ ...batch, messages: batch.messages.filter(({ offset }) => offset >= from) }),
    rawOf: batchOf,
  };
}

/** The work gets one message at a time, but the call gets many, so that they can travel to its thread together. */
export function threadPlan(
  call: Call<readonly Message[]>,
  options: ForEachInThreadOptions,
  batchSize: () => number,
): Plan<readonly Message[], Message> {
  const { onFailure } = options;
  return {
    ...withDefaults(options),
    deliversBatches: false,
    failsFirstOnly: true,
    call,
    onFailure: onFailure && ((_, error, context) => onFailure(context.raw, error, context)),
    maxAhead: DEFAULT_BATCHES_AHEAD,
    get maxMessages() {
      return batchSize();
    },
    autoMark: false,
    decode: (messages) => messages,
    decodeAwaited: null,
    sizeOf: ({ length }) => length,
    restOf: (messages, from) => messages.filter(({ offset }) => offset >= from),
    rawOf: firstOf,
  };
}

function withDefaults<Item, Raw>(
  options: ForEachOptions<Item, Raw>,
): Pick<Plan<Item, Raw>, 'concurrency' | 'order' | 'retries' | 'retryDelayMs' | 'onFailure' | 'notBefore'> {
  const { concurrency = 1, order = 'partition', retries = 0, retryDelayMs, onFailure, notBefore } = options;
  return { concurrency, order, retries, retryDelayMs, onFailure, notBefore };
}

function awaitedDecodeOf<K, V, Item>(
  decoder: MessageDecoder<K, V>,
  itemOf: (messages: readonly Message<K, V>[]) => Item,
): Plan<Item, unknown>['decodeAwaited'] {
  if (!decoder.awaits) return null;
  return async (task, logger) => {
    const decoding = new Decoding(decoder, task.messages, logger);
    task.decoding = decoding;
    await decoding.ended;
    task.decoding = null;
    return decoding.result === null ? undefined : itemOf(messagesOf(decoding.result));
  };
}

function messagesOf<K, V>({ messages, failure }: Decoded<K, V>): Message<K, V>[] {
  if (failure !== null && messages.length === 0) throw failure.error;
  return messages;
}

function firstOf<M>(messages: readonly M[]): M {
  const first = messages[0];
  if (first === undefined) throw new Error('a task without messages was started');
  return first;
}

function batchOf<K, V>(messages: readonly Message<K, V>[]): MessageBatch<K, V> {
  const { topic, partition, offset, highWatermark } = firstOf(messages.slice(-1));
  return { topic, partition, messages, nextOffset: offset + 1, highWatermark };
}
