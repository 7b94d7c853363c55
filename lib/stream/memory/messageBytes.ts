import type { Message } from '../../common/types';
import { NO_HEADERS } from '../../kafka/records/MessageFields';

/** The heap that the objects of one header take, although the header may have as little as 2 bytes in the log. */
export const HEADER_OBJECT_BYTES = 160;

/** Returns the size of a message's key and value together. */
export function bytesOf({ key, value }: Message): number {
  return (key?.length ?? 0) + (value?.length ?? 0);
}

/** Returns how much an undecoded message counts towards a limit on the messages that a loop holds. */
export function heldBytesOf(message: Message): number {
  const { headers } = message;
  if (headers === NO_HEADERS) return bytesOf(message);
  return bytesOf(message) + headerBytesOf(message) + headers.length * HEADER_OBJECT_BYTES;
}

/** Returns the size of the names and values of a message's headers. */
export function headerBytesOf({ headers }: Pick<Message, 'headers'>): number {
  let bytes = 0;
  for (const { key, value } of headers) bytes += key.length + (value?.length ?? 0);
  return bytes;
}
