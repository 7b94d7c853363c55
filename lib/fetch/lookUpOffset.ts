import { setImmediate as nextTurn } from 'node:timers/promises';

import type { Cluster } from '../cluster/Cluster';
import { ConnectorError } from '../common/errors';
import type { LogPlace } from '../common/partitionArguments';
import { keyOf } from '../common/partitionNames';
import type { TopicPartition } from '../common/types';
import type { Context } from '../config/Context';
import { NONE, UNSUPPORTED_FOR_MESSAGE_FORMAT } from '../kafka/protocol/errorCodes';
import { NO_EPOCH } from '../kafka/protocol/leaderEpoch';
import { LIST_OFFSETS } from '../kafka/protocol/listOffsets';

/** If the leader finds no offset, the error names that broker and has the `brokerCode` NONE. */
export type FoundOffset = { readonly offset: number; readonly leaderEpoch: number } | ConnectorError;

/** The leaders of some partitions. */
export interface OffsetSource<P> {
  readonly list: (at: P, place: LogPlace) => Promise<FoundOffset>;
  /** The version of ListOffsets that they support, once they have been asked anything. */
  readonly version: () => number | null | undefined;
}

interface OffsetQuestion<P> {
  readonly at: P;
  readonly place: LogPlace;
  readonly resolve: (found: FoundOffset) => void;
  readonly reject: (error: unknown) => void;
}

/**
 * The offset at a place in a log. For a time, it is that of the first message that is at least as new, or the end of the
 * log if all are older. Messages without timestamps give an error, because they may be new.
 */
export async function lookUpOffset<P extends TopicPartition>(
  at: P,
  place: LogPlace,
  { list, version }: OffsetSource<P>,
): Promise<FoundOffset> {
  if (typeof place !== 'number') return list(at, place);
  // The end comes first. Asked later, it could lie beyond a message that has arrived in between.
  const end = await list(at, 'largest');
  if (ConnectorError.is(end)) return end;
  if (version() === 0) return noTimestamps(at, 'that needs Kafka 0.10.1 or later');
  // Negative times have special meanings.
  const found = await list(at, Math.max(0, place));
  if (ConnectorError.is(found) && found.context.brokerCode === UNSUPPORTED_FOR_MESSAGE_FORMAT)
    return noTimestamps(at, 'its message.format.version is older than 0.10.0');
  if (!isNotFound(found)) return found;
  // Brokers find nothing if all messages are older, but also if there are none, or if they have no timestamps.
  const first = await list(at, 0);
  if (!isNotFound(first)) return ConnectorError.is(first) ? first : end;
  const start = await list(at, 'smallest');
  if (ConnectorError.is(start) || start.offset >= end.offset) return start;
  return noTimestamps(at, 'its messages have no timestamps');
}

/** Collects the questions of one turn of the event loop, so that they share their requests. They are passed by key. */
export function askedTogether<P extends TopicPartition>(
  send: (questions: ReadonlyMap<string, OffsetQuestion<P>>) => Promise<void>,
): OffsetSource<P>['list'] {
  let open: Map<string, OffsetQuestion<P>> | null = null;
  const sendSoon = async (questions: Map<string, OffsetQuestion<P>>): Promise<void> => {
    await nextTurn();
    if (open === questions) open = null;
    await send(questions).catch((error: unknown) => {
      for (const { reject } of questions.values()) reject(error);
    });
  };
  return (at, place) =>
    new Promise((resolve, reject) => {
      // Brokers refuse a request that names a partition twice.
      if (open === null || open.has(keyOf(at))) {
        open = new Map();
        void sendSoon(open);
      }
      open.set(keyOf(at), { at, place, resolve, reject });
    });
}

/** Asks the cluster itself. That needs no fetcher, so it works at any point of a rebalance. */
export function offsetsOf({ config, signal }: Context, cluster: Cluster): OffsetSource<TopicPartition> {
  const list = askedTogether<TopicPartition>(async (questions) => {
    const questionOf = (at: TopicPartition): OffsetQuestion<TopicPartition> =>
      questions.get(keyOf(at)) as OffsetQuestion<TopicPartition>;
    await cluster.lookUpOffsets(
      Array.from(questions.values(), ({ at }) => at),
      {
        time: (at) => questionOf(at).place,
        isolationLevel: config['isolation.level'],
        signal,
        onOffset: (at, offset) => questionOf(at).resolve({ offset, leaderEpoch: NO_EPOCH }),
        onError: (at, error) =>
          ConnectorError.is(error) ? questionOf(at).resolve(error) : questionOf(at).reject(error),
      },
    );
  });
  return { list, version: () => cluster.metadata.versions?.of(LIST_OFFSETS) };
}

/** Metadata may also have no error code, for a partition whose leader is gone. */
function isNotFound(found: FoundOffset): boolean {
  return ConnectorError.is(found) && found.context.brokerCode === NONE && found.context.broker !== undefined;
}

function noTimestamps({ topic, partition }: TopicPartition, why: string): ConnectorError {
  const text =
    `the brokers cannot find a message of ${keyOf({ topic, partition })} by its time: ${why}. Instead of a Date or ` +
    'auto.offset.reset=by_duration, use "smallest" or "largest", or seek to an offset';
  return new ConnectorError('BROKER_ERROR', text, { topic, partition });
}
