import { gzipSync } from 'node:zlib';

import { crc32 } from '@node-rs/crc32';

import { encodeBatch } from '../records/encodeBatch';
import { ByteWriter } from './bytes';

export interface ProducedMessage {
  readonly key?: Buffer | string | null;
  readonly value?: Buffer | string | null;
  /** The timestamp in milliseconds, for formats 1 and 2. Default: the current time. */
  readonly timestamp?: number;
}

export interface MessageSetOptions {
  /**
   * The message format version. Formats 1 (since Kafka 0.10) and 2 (since 0.11) have timestamps. Kafka 4 accepts only
   * format 2.
   */
  readonly magic?: 0 | 1 | 2;
  /** Whether to compress the messages together with gzip. */
  readonly gzip?: boolean;
}

const GZIP = 1;

/**
 * Encodes a message set for a Produce request.
 *
 * In formats 0 and 1, gzip puts the messages inside one wrapper message. As in older Kafka producers, the inner
 * messages are numbered from 0, and the wrapper has the offset of the last one. The broker later replaces the inner
 * offsets with absolute ones in format 0, but leaves them relative in format 1.
 */
export function encodeMessageSet(
  messages: readonly ProducedMessage[],
  { magic = 0, gzip = false }: MessageSetOptions = {},
): Buffer {
  const now = Date.now();
  if (magic === 2) return batch(messages, now, gzip);
  const plain = Buffer.concat(
    messages.map(({ key, value, timestamp }, index) =>
      entry(index, message(magic, 0, timestamp ?? now, toBytes(key), toBytes(value))),
    ),
  );
  if (!gzip) return plain;
  const latest = Math.max(...messages.map(({ timestamp }) => timestamp ?? now));
  return entry(messages.length - 1, message(magic, GZIP, latest, null, gzipSync(plain)));
}

function batch(messages: readonly ProducedMessage[], now: number, gzip: boolean): Buffer {
  return encodeBatch({
    baseOffset: 0,
    codec: gzip ? GZIP : 0,
    baseTimestamp: now,
    maxTimestamp: Math.max(...messages.map(({ timestamp }) => timestamp ?? now)),
    records: messages.map(({ key, value, timestamp }, offsetDelta) => ({
      offsetDelta,
      timestampDelta: (timestamp ?? now) - now,
      key: toBytes(key),
      value: toBytes(value),
    })),
  });
}

function entry(offset: number, content: Buffer): Buffer {
  return new ByteWriter().int64(offset).bytes(content).toBuffer();
}

function message(
  magic: 0 | 1,
  codec: number,
  timestamp: number,
  key: Buffer | null,
  value: Buffer | null,
): Buffer {
  const body = new ByteWriter().int8(magic).int8(codec);
  if (magic === 1) body.int64(timestamp);
  const bytes = body.bytes(key).bytes(value).toBuffer();
  return new ByteWriter().uint32(crc32(bytes)).raw(bytes).toBuffer();
}

function toBytes(value: Buffer | string | null | undefined): Buffer | null {
  return value === null || value === undefined ? null : Buffer.from(value);
}
