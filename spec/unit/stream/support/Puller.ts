import type { KafkaStream, Message, MessageBatch } from '../../../../lib/common/types';
import { isPending } from './parts';

/** Asks a stream for one item at a time. It keeps its loop, unless it finds nothing or asks for another kind of item. */
export class Puller {
  readonly #stream: KafkaStream;
  #ending = new AbortController();
  #messages: AsyncIterator<Message> | null = null;
  #batches: { readonly loop: AsyncIterator<MessageBatch>; readonly maxMessages: number } | null = null;

  constructor(stream: KafkaStream) {
    this.#stream = stream;
  }

  /** Undefined if none is ready. */
  async message(): Promise<Message | undefined> {
    if (this.#messages === null) await this.#finish();
    return this.#pull((this.#messages ??= this.#stream.messages({ signal: this.#ending.signal })));
  }

  async batch(maxMessages: number): Promise<MessageBatch | undefined> {
    if (this.#batches?.maxMessages !== maxMessages) await this.#finish();
    const { signal } = this.#ending;
    this.#batches ??= { loop: this.#stream.batches({ maxMessages, signal }), maxMessages };
    return this.#pull(this.#batches.loop);
  }

  /** Leaves the loop as `break` does, so that its last item stays unprocessed. */
  async leave(): Promise<void> {
    await (this.#messages ?? this.#batches?.loop)?.return?.();
    this.#messages = this.#batches = null;
  }

  async #pull<Item>(loop: AsyncIterator<Item>): Promise<Item | undefined> {
    const next = loop.next();
    if (await Promise.race([next.then(() => false), isPending(next)])) await this.leave();
    const result = await next;
    return result.done === true ? undefined : result.value;
  }

  /** Ends the loop with its last item processed. */
  async #finish(): Promise<void> {
    this.#ending.abort();
    this.#ending = new AbortController();
    await (this.#messages ?? this.#batches?.loop)?.next();
    this.#messages = this.#batches = null;
  }
}
