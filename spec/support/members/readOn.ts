import { ConnectorError, type Message } from '../../../lib';
import type { LocalMember } from './LocalMember';

/** The messages and errors that `readOn` has collected from a stream. */
export interface ReadOn {
  readonly messages: Message[];
  /** The errors that the stream has thrown. After each error, `readOn` resumed reading. */
  readonly errors: ConnectorError[];
  /** Resolves when the connector is shut down. */
  readonly ended: Promise<void>;
}

/**
 * Reads stream number `n` of `topic` (default: the member's first topic) until the connector is shut down. If the
 * stream throws a `ConnectorError`, this function records the error and keeps reading.
 */
export function readOn(member: LocalMember, topic?: string, n = 0): ReadOn {
  const stream = member.stream(topic, n);
  const messages: Message[] = [];
  const errors: ConnectorError[] = [];
  const run = async (): Promise<void> => {
    for (;;) {
      try {
        for await (const message of stream) messages.push(message);
        return;
      } catch (error) {
        if (!ConnectorError.is(error)) throw error;
        errors.push(error);
      }
    }
  };
  const ended = run();
  ended.catch(() => undefined); // callers that await it get the error
  return { messages, errors, ended };
}

/** Returns the offsets of the messages from one partition, in the order of delivery. */
export function offsetsIn(
  messages: readonly { readonly partition: number; readonly offset: number }[],
  partition: number,
): number[] {
  return messages.filter((message) => message.partition === partition).map(({ offset }) => offset);
}

/** The numbers from `from` to `to` - 1. */
export function range(from: number, to: number): number[] {
  return Array.from({ length: Math.max(to - from, 0) }, (_, n) => from + n);
}
