import { headerName } from './headerName';
import type { MessageHeader } from './MessageFields';
import type { SetBytes } from './SetBytes';

/** One of these bits is set in the first byte of a varint that is negative, or has a second byte. */
const UNUSUAL_BITS = 0x81;

/**
 * Reads the headers in `source[at..end)` for `RecordReader.readUsual`, with numbers in zigzag form as there. Returns null
 * unless they are well-formed, and their count and name lengths have one byte. A value whose length has a third byte
 * would not fit into such a record.
 */
export function usualHeaders(source: SetBytes, at: number, end: number): MessageHeader[] | null {
  const { bytes } = source;
  const count = bytes[at++] ?? 0;
  if ((count & UNUSUAL_BITS) !== 0) return null;
  const headers = new Array<MessageHeader>(count >> 1);
  for (let index = 0; index < headers.length; index++) {
    const name = bytes[at++] ?? 0;
    const nameAt = at;
    at += name >> 1;
    let value = bytes[at++] ?? 0;
    if (value >= 0x80) value += ((bytes[at++] ?? 0) - 1) << 7;
    const valueAt = at;
    at += value >> 1;
    if ((name & UNUSUAL_BITS) !== 0 || (value !== 1 && (value & 1) !== 0) || at > end) return null;
    headers[index] = {
      key: headerName(source, nameAt, nameAt + (name >> 1)),
      value: value === 1 ? null : source.shareSmall(valueAt, value >> 1),
    };
  }
  return at === end ? headers : null;
}
