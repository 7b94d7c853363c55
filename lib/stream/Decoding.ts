import type { ConnectorError } from '../common/errors';
import type { Logger } from '../common/logger';
import { keyOf } from '../common/partitionNames';
import type { Message } from '../common/types';
import type { Decoded, MessageDecoder } from './decoders';

const WARN_AFTER_MS = 10_000;

type State<K, V> =
  | { readonly name: 'running' }
  | { readonly name: 'done'; readonly result: Decoded<K, V> }
  | { readonly name: 'cancelled' };

/**
 * Runs asynchronous decoders on a list of messages, one message at a time. A decoder call cannot be aborted, but
 * `cancel` lets the caller stop waiting for it.
 */
export class Decoding<K, V> {
  /**
   * The message that is being decoded. Once decoding has ended, this is the last message that was passed to a decoder.
   */
  current: Message | undefined;
  /** Resolves when the decoding has finished or has been cancelled. */
  readonly ended: Promise<void>;
  #state: State<K, V> = { name: 'running' };
  #onEnd: () => void = () => undefined;
  readonly #warning: NodeJS.Timeout;

  constructor(decoder: MessageDecoder<K, V>, raws: readonly Message[], logger: Logger) {
    this.current = raws[0];
    this.ended = new Promise((resolve) => (this.#onEnd = resolve));
    this.#warning = setTimeout(() => this.#warn(logger), WARN_AFTER_MS).unref();
    void this.#run(decoder, raws);
  }

  /** The decoded messages. Null while the decoding is running, and after it has been cancelled. */
  get result(): Decoded<K, V> | null {
    return this.#state.name === 'done' ? this.#state.result : null;
  }

  /** Stops the decoding after the current decoder call, and discards the result. */
  cancel(): void {
    this.#end({ name: 'cancelled' });
  }

  async #run(decoder: MessageDecoder<K, V>, raws: readonly Message[]): Promise<void> {
    const messages: Message<K, V>[] = [];
    let failure: Decoded<K, V>['failure'] = null;
    // Let the constructor return before any decoder runs, so that the stream's loop has a reference to this object. The
    // loop needs that reference to cancel the decoding if a decoder calls seek or shutdown.
    await Promise.resolve();
    for (const raw of raws) {
      if (this.#state.name !== 'running') return;
      this.current = raw;
      try {
        messages.push(await decoder.decodeAwaited(raw));
      } catch (error) {
        failure = { offset: raw.offset, error: error as ConnectorError };
        break;
      }
    }
    if (this.#state.name === 'running') this.#end({ name: 'done', result: { messages, failure } });
  }

  #end(state: State<K, V>): void {
    this.#state = state;
    clearTimeout(this.#warning);
    this.#onEnd();
  }

  #warn(logger: Logger): void {
    if (this.current === undefined) return;
    logger.warn(
      `decoding ${keyOf(this.current)} has not finished after ${WARN_AFTER_MS / 1000} s, and is at offset ${this.current.offset}. ` +
        'Later messages wait for it. Give the requests of your decoder a time limit',
    );
  }
}
