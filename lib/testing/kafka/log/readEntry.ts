import { NO_CODEC } from './codecs';
import { CODEC_BITS, type LoggedMessage, MAGIC_AT } from './entryLayout';
import { innerMessages, MESSAGE_ATTRIBUTES_AT, readMessage } from './messageEntry';
import { BATCH_CODEC_AT, readBatchHeader } from './recordBatch';
import { RecordCursor } from './RecordCursor';

/** The decoded messages of one log entry, with the codec and append time that they share. */
export interface MessageGroup {
  readonly messages: readonly LoggedMessage[];
  readonly codec: number;
  /** The broker's timestamp if the entry uses LogAppendTime, and otherwise null. */
  readonly appendTimeMs: number | null;
}

/** Decodes all messages of a stored message, compressed message set or record batch. */
export function messagesOf(entry: Buffer): MessageGroup {
  if (entry.readInt8(MAGIC_AT) === 2) return recordsOf(entry);
  const message = readMessage(entry);
  const { codec, isAppendTime, timestampMs } = message;
  const messages = codec === NO_CODEC ? [message] : innerMessages(message);
  return { messages, codec, appendTimeMs: isAppendTime ? timestampMs : null };
}

function recordsOf(batch: Buffer): MessageGroup {
  const header = readBatchHeader(batch);
  const messages: LoggedMessage[] = [];
  const cursor = new RecordCursor(batch, header);
  while (cursor.next()) messages.push(cursor.message());
  const { codec, isAppendTime, maxTimestampMs } = header;
  return { messages, codec, appendTimeMs: isAppendTime ? maxTimestampMs : null };
}

/** Returns the codec that a broker applies to a whole message set, which is the codec of its last compressed entry. */
export function codecOf(entries: readonly Buffer[]): number {
  return entries.map(codecOfEntry).findLast((codec) => codec !== NO_CODEC) ?? NO_CODEC;
}

export function codecOfEntry(entry: Buffer): number {
  const at = entry.readInt8(MAGIC_AT) === 2 ? BATCH_CODEC_AT : MESSAGE_ATTRIBUTES_AT;
  return entry.readInt8(at) & CODEC_BITS;
}
