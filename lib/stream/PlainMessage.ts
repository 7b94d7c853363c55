import type { Message } from '../common/types';
import type { MessageFields } from '../kafka/records/MessageFields';

export type Origin = Pick<Message, 'topic' | 'partition' | 'highWatermark'>;

type Writable<T> = { -readonly [Name in keyof T]: T[Name] };

function fill<K, V>(
  this: Writable<Message<K, V>>,
  origin: Origin,
  fields: MessageFields,
  key: K | null,
  value: V | null,
): void {
  this.topic = origin.topic;
  this.partition = origin.partition;
  this.offset = fields.offset;
  this.key = key;
  this.value = value;
  this.highWatermark = origin.highWatermark;
  this.timestamp = fields.timestamp;
  this.timestampType = fields.timestampType;
  this.headers = fields.headers;
}
fill.prototype = Object.prototype;

/**
 * A constructor that creates messages as plain objects. It avoids a V8 optimization that makes object literals slow
 * here.
 *
 * V8 watches whether the first objects created by a literal survive a garbage collection. The messages of a batch often
 * do. V8 then allocates all later objects of that literal in the old generation. That halves the throughput for the
 * life of the process.
 */
export const PlainMessage = fill as unknown as new <K, V>(
  origin: Origin,
  fields: MessageFields,
  key: K | null,
  value: V | null,
) => Message<K, V>;
