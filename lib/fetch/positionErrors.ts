/** The errors for `auto.offset.reset=none`. With that setting, only the application may choose a new offset. */
import { ConnectorError } from '../common/errors';
import { keyOf } from '../common/partitionNames';
import type { TopicPartition } from '../common/types';

const STOPS = 'With auto.offset.reset=none, the partition stops until you call seek';

export function offsetMissing({ topic, partition }: TopicPartition, isRecreated: boolean): ConnectorError {
  const why = isRecreated ? ', whose topic was deleted and created again' : '';
  const text =
    `no offset is stored for ${keyOf({ topic, partition })}${why}. ${STOPS} with "smallest", "largest", a Date or an offset. ` +
    'Or stop the group, and store an offset with zkconsumer reset-offsets';
  return new ConnectorError('OFFSET_MISSING', text, { topic, partition });
}

export function offsetOutOfRange(
  at: TopicPartition,
  offset: number,
  log: { readonly start: number; readonly end: number },
): ConnectorError {
  return offset < log.start
    ? notInLog(at, offset, log.start, `the messages before offset ${log.start} have been deleted`)
    : notInLog(at, offset, log.end, `it ends at offset ${log.end}`);
}

export function logTruncated(at: TopicPartition, offset: number, divergesAt: number): ConnectorError {
  const why = `it was truncated at offset ${divergesAt}, and may have other messages from there on`;
  return notInLog(at, offset, divergesAt, why);
}

function notInLog(
  { topic, partition }: TopicPartition,
  offset: number,
  nextOffset: number,
  why: string,
): ConnectorError {
  const text =
    `position ${offset} is not in the log of ${keyOf({ topic, partition })}: ${why}. ${STOPS}; ` +
    `the nearest position in the log is ${nextOffset} (nextOffset)`;
  return new ConnectorError('OFFSET_OUT_OF_RANGE', text, { topic, partition, offset, nextOffset });
}
