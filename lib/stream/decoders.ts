import { isAsyncFunction, isPromise } from 'node:util/types';

import { ConnectorError } from '../common/errors';
import type { Logger } from '../common/logger';
import { shownValue } from '../common/shownValue';
import type { AwaitedDecoder, DecodedField, Decoder, Message, StreamOptions } from '../common/types';
import { wrongArguments } from '../common/wrongArguments';
import type { CurrentMessage, MessageFields } from '../kafka/records/MessageFields';
import { PlainMessage, type Origin } from './PlainMessage';

/** Parses JSON. Use it as it is, with a type (`decoders.json<Order>`), or with a check (`decoders.json(isOrder)`). */
export interface JsonDecoder {
  /** A decoder that fails for each value for which `isValid` throws or returns `false`. */
  <T = unknown>(isValid?: ((value: unknown) => value is T) | ((value: unknown) => boolean)): Decoder<T>;
  /** Parses the bytes without a check. */
  // eslint-disable-next-line @typescript-eslint/no-unnecessary-type-parameters -- the caller states the type
  <T = unknown>(bytes: Buffer, at: DecodedField): T;
}

/**
 * The built-in decoders. The default, `view`, returns a part of a larger buffer, so a buffer that you keep also keeps the messages
 * around it in memory. `copy` keeps less: a small copy shares a block of `Buffer.poolSize` bytes with other Buffers.
 */
export const decoders: {
  readonly view: Decoder<Buffer>;
  readonly copy: Decoder<Buffer>;
  readonly utf8: Decoder<string>;
  readonly json: JsonDecoder;
  /**
   * For a function that needs its bytes only until it returns, which saves a copy of them. They are overwritten later, so no part
   * of its result may be a view of them. It must not modify them, or return a promise.
   */
  readonly borrowing: <T>(decode: Decoder<T>) => Decoder<T>;
  /** For a function that returns a promise, such as one that asks a schema registry. Messages wait for it, and keep their order. */
  readonly awaited: <T>(decode: (bytes: Buffer, at: DecodedField) => T | PromiseLike<T>) => AwaitedDecoder<T>;
} = {
  view: (bytes) => bytes,
  copy: (bytes) => Buffer.from(bytes),
  utf8: (bytes) => bytes.toString('utf8'),
  json: json as JsonDecoder,
  borrowing,
  awaited: (decode) => {
    const decoder = { awaited: decode };
    if (isAwaited(decoder)) return decoder;
    throw wrongArguments([
      `decoders.awaited takes a function, as in decoders.awaited(async (bytes) => ...), not ${shownValue(decode)}`,
    ]);
  },
};

export function isAwaited(decoder: unknown): decoder is AwaitedDecoder<unknown> {
  return typeof (decoder as Partial<AwaitedDecoder<unknown>> | null | undefined)?.awaited === 'function';
}

type AnyDecoder<T> = Decoder<T> | AwaitedDecoder<T>;

/** Decoders that keep no view of their bytes, so the memory can be used again. */
const BORROWERS = new WeakSet<object>([decoders.copy, decoders.utf8, decoders.json]);

const CHECK_ADVICE =
  'decoders.json takes a function that returns true or false; for a parser such as schema.parse, ' +
  'use the decoder (bytes, at) => schema.parse(decoders.json(bytes, at))';

/** The decoder is wrong, not the message. */
class WrongDecoder extends TypeError {}

function json(given?: Buffer | string | ((value: unknown) => unknown)): unknown {
  if (given === undefined) return json;
  if (typeof given === 'string' || ArrayBuffer.isView(given)) return JSON.parse(given.toString());
  if (typeof given !== 'function') throw wrongArguments([CHECK_ADVICE]);
  const checked = (bytes: Buffer): unknown => {
    const value = json(bytes);
    const verdict = given(value);
    if (verdict === true) return value;
    catchIfPromise(verdict);
    if (verdict === undefined || Boolean(verdict)) throw new WrongDecoder(CHECK_ADVICE);
    throw new TypeError('the value does not pass the check of decoders.json');
  };
  BORROWERS.add(checked);
  return checked;
}

const PROMISE_ADVICE =
  'the function of decoders.borrowing must not return a promise, because its bytes are overwritten later; ' +
  'use decoders.awaited instead';
const VIEW_ADVICE =
  'the function of decoders.borrowing must not return a view of its bytes, because they are overwritten later; ' +
  'return a copy, or use the function without decoders.borrowing';

/** Finds the two mistakes that are cheap to find. A search for views inside a result would cost more than the copy. */
function borrowing<T>(decode: Decoder<T>): Decoder<T> {
  if (typeof decode !== 'function' || isAsyncFunction(decode)) {
    throw wrongArguments([
      isAwaited(decode) || isAsyncFunction(decode)
        ? PROMISE_ADVICE
        : `decoders.borrowing takes a function, as in decoders.borrowing((bytes) => ...), not ${shownValue(decode)}`,
    ]);
  }
  const borrower: Decoder<T> = (bytes, at) => {
    const result = decode(bytes, at);
    if (catchIfPromise(result)) throw new WrongDecoder(PROMISE_ADVICE);
    if (ArrayBuffer.isView(result) && overlap(result, bytes)) throw new WrongDecoder(VIEW_ADVICE);
    return result;
  };
  BORROWERS.add(borrower);
  return borrower;
}

/** A copy may be in the same block of Node's pool as its original. */
function overlap(a: ArrayBufferView, b: ArrayBufferView): boolean {
  const end = Math.min(a.byteOffset + a.byteLength, b.byteOffset + b.byteLength);
  return Math.max(a.byteOffset, b.byteOffset) < end && a.buffer === b.buffer;
}

/** Whether a decoder has failed in a way that would send every valid message to `onFailure`. */
export function isWrongDecoder(error: unknown): boolean {
  return ConnectorError.is(error) && error.code === 'CONFIG_INVALID';
}

/** Plain decoders are not awaited. If the application's own return promises, a rejection must not end the process. */
export function withPromiseGuards<K, V>(options: StreamOptions<K, V>, logger: Logger): StreamOptions<K, V> {
  let hasWarned = false;
  const guarded = <T>(decoder: AnyDecoder<T>): AnyDecoder<T> => {
    if (typeof decoder !== 'function') return decoder;
    if (decoder === (decoders.view as unknown) || BORROWERS.has(decoder)) return decoder;
    return (bytes, at) => {
      const result = decoder(bytes, at);
      if (catchIfPromise(result) && !hasWarned) {
        hasWarned = true;
        logger.warn(
          `the ${at.field} decoder returns a promise, which is not awaited: message.${at.field} is that promise. ` +
            'Wrap the decoder in decoders.awaited(...), so that messages have its result',
        );
      }
      return result;
    };
  };
  const { keyDecoder, valueDecoder } = options;
  return {
    ...options,
    ...(keyDecoder && { keyDecoder: guarded(keyDecoder) }),
    ...(valueDecoder && { valueDecoder: guarded(valueDecoder) }),
  };
}

/** Runs for each message, so the cheap check comes first. */
export function catchIfPromise(result: unknown): boolean {
  if (typeof result !== 'object' || result === null || !('then' in result) || !isPromise(result))
    return false;
  result.catch(() => undefined);
  return true;
}

/** Messages up to the first one that cannot be decoded. */
export interface Decoded<K, V> {
  readonly messages: Message<K, V>[];
  readonly failure: { readonly offset: number; readonly error: ConnectorError } | null;
}

/** Applies the decoders of a stream. */
export class MessageDecoder<K, V> {
  /** Whether a decoder is awaited. Only `decodeAwaited` may be used then. */
  readonly awaits: boolean;
  /** Creates messages for this decoder to decode later: for retries, for `onFailure` and for the next loop. */
  readonly raw: MessageDecoder<Buffer, Buffer>;
  readonly #given: StreamOptions<K, V>;
  readonly #isRaw: boolean;
  /** undefined: the bytes are delivered without a decoder call, which is faster. */
  readonly #key: Decoder<K> | undefined;
  readonly #value: Decoder<V> | undefined;
  /** Without any, `read` and `decode` stay small enough for V8 to inline. */
  readonly #hasDecoders: boolean;
  readonly #borrowsKey: boolean;
  readonly #borrowsValue: boolean;

  constructor(given: StreamOptions<K, V>, isRaw = false) {
    const { keyDecoder, valueDecoder } = (this.#given = given);
    this.#isRaw = isRaw;
    this.#hasDecoders = keyDecoder !== undefined || valueDecoder !== undefined;
    this.raw = (isRaw ? this : new MessageDecoder(given, true)) as MessageDecoder<Buffer, Buffer>;
    this.awaits = isAwaited(keyDecoder) || isAwaited(valueDecoder);
    this.#key = isRaw ? undefined : plainOf(keyDecoder);
    this.#value = isRaw ? undefined : plainOf(valueDecoder);
    this.#borrowsKey = keyDecoder !== undefined && BORROWERS.has(keyDecoder);
    this.#borrowsValue = valueDecoder !== undefined && BORROWERS.has(valueDecoder);
  }

  /** Creates the message at a cursor. */
  read(origin: Origin, cursor: CurrentMessage): Message<K, V> {
    if (this.#hasDecoders) return this.#readForDecoders(origin, cursor);
    return new PlainMessage(origin, cursor, cursor.key as K | null, cursor.value as V | null);
  }

  /** Creates a new message from a raw one. */
  decode(raw: Message): Message<K, V> {
    if (this.#hasDecoders) return this.#message(raw, raw, raw.key, raw.value);
    return new PlainMessage(raw, raw, raw.key as K | null, raw.value as V | null);
  }

  /** Like `decode`, for a raw message that nobody needs afterwards. */
  finish(raw: Message): Message<K, V> {
    return this.#key === undefined && this.#value === undefined ? (raw as Message<K, V>) : this.decode(raw);
  }

  /** Like `decode`. The key comes first, and the value's decoder is not called if that fails. */
  async decodeAwaited(raw: Message): Promise<Message<K, V>> {
    const [key] = await decodeAnyField(this.#given.keyDecoder, raw, 'key');
    const [value] = await decodeAnyField(this.#given.valueDecoder, raw, 'value');
    return { ...raw, key, value };
  }

  decodeAll(raws: readonly Message[]): Decoded<K, V> {
    const messages: Message<K, V>[] = [];
    for (const raw of raws) {
      try {
        messages.push(this.decode(raw));
      } catch (error) {
        return { messages, failure: { offset: raw.offset, error: error as ConnectorError } };
      }
    }
    return { messages, failure: null };
  }

  #readForDecoders(origin: Origin, cursor: CurrentMessage): Message<K, V> {
    const key = !this.#borrowsKey ? cursor.key : this.#isRaw ? cursor.keptKey : cursor.lentKey;
    const value = !this.#borrowsValue ? cursor.value : this.#isRaw ? cursor.keptValue : cursor.lentValue;
    return this.#message(origin, cursor, key, value);
  }

  #message(origin: Origin, fields: MessageFields, key: Buffer | null, value: Buffer | null): Message<K, V> {
    const { topic, partition } = origin;
    const { offset, headers } = fields;
    // Without a decoder K and V are Buffer.
    return new PlainMessage(
      origin,
      fields,
      key === null || this.#key === undefined
        ? (key as K | null)
        : decodeField(this.#key, key, { topic, partition, offset, field: 'key', headers }),
      value === null || this.#value === undefined
        ? (value as V | null)
        : decodeField(this.#value, value, { topic, partition, offset, field: 'value', headers }),
    );
  }
}

function plainOf<T>(decoder: AnyDecoder<T> | undefined): Decoder<T> | undefined {
  return typeof decoder === 'function' && decoder !== (decoders.view as unknown) ? decoder : undefined;
}

function decodeField<T>(decoder: Decoder<T>, bytes: Buffer, at: DecodedField): T {
  try {
    return decoder(bytes, at);
  } catch (cause) {
    throw decodeError(cause, at);
  }
}

/** The result is wrapped, so that the promise of a plain decoder stays one. */
async function decodeAnyField<T>(
  decoder: AnyDecoder<T> | undefined,
  raw: Message,
  field: DecodedField['field'],
): Promise<[T | null]> {
  const { topic, partition, offset, headers, [field]: bytes } = raw;
  if (bytes === null || decoder === undefined) return [bytes as T | null];
  const at = { topic, partition, offset, field, headers };
  try {
    return [typeof decoder === 'function' ? decoder(bytes, at) : await decoder.awaited(bytes, at)];
  } catch (cause) {
    throw decodeError(cause, at);
  }
}

function decodeError(cause: unknown, { topic, partition, offset, field }: DecodedField): ConnectorError {
  if (cause instanceof WrongDecoder) return wrongArguments([cause.message]);
  return new ConnectorError(
    'DECODE_FAILED',
    `the ${field} decoder threw at ${topic}/${partition}, offset ${offset}: ${thrownText(cause)}; ` +
      'fix the decoder, or skip the message (seek to nextOffset, or onFailure of forEach)',
    { topic, partition, offset, nextOffset: offset + 1, cause },
  );
}

/** Anything can be thrown, even a value that cannot be converted to a string. */
function thrownText(thrown: unknown): string {
  try {
    return String(thrown);
  } catch {
    return 'a value that cannot be printed';
  }
}
