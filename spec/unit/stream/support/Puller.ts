import type { KafkaStream, Message, MessageBatch } from '../../../../lib/common/types';
import { isPending } from './parts';

/** Asks a stream for one item at a time. It keeps its loop, unless it finds nothing or asks for another kind of item. */
export class Puller {
  readonly #stream: KafkaStream;
  #messages: AsyncIterator<Message> | null = null;
  #batches: { readonly loop: AsyncIterator<MessageBatch>; readonly maxMessages: number } | null = null;

  constructor(stream: KafkaStream) {
    this.#stream = stream;
  }

  /** Undefined if none is ready. */
  async message(): Promise<Message | undefined> {
    if (this.#messages === null) await this.#leave();
    return this.#pull((this.#messages ??= this.#stream.messages()));
  }

  async batch(maxMessages: number): Promise<MessageBatch | undefined> {
    if (this.#batches?.maxMessages !== maxMessages) await this.#leave();
    this.#batches ??= { loop: this.#stream.batches({ maxMessages }), maxMessages };
    return this.#pull(this.#batches.loop);
  }

  async #pull<Item>(loop: AsyncIterator<Item>): Promise<Item | undefined> {
    const next = loop.next();
    if (await Promise.race([next.then(() => false), isPending(next)])) await this.#leave();
    const result = await next;
    return result.done === true ? undefined : result.value;
  }

  async #leave(): Promise<void> {
    await (this.#messages ?? this.#batches?.loop)?.return?.();
    this.#messages = this.#batches = null;
  }
}
