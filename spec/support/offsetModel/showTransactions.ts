import type { KafkaTap } from '../proxy/KafkaTap';
import {
  BATCH_BASE_TIMESTAMP_AT,
  BATCH_LENGTH_AT,
  BATCH_RECORDS_AT,
  controlBatch,
  encodeBatch,
} from '../records/encodeBatch';
import type { Entry, Log } from './Log';

const READ_COMMITTED = 1;

/**
 * Embedded brokers have no transactions, so they store each entry as a batch of one plain message. This function makes
 * their Fetch responses look like those of a broker with the model's transactions.
 *
 * ListOffsets is not changed, so it never stops at an open transaction. The commands ask it with `read_uncommitted`.
 */
export function showTransactions(tap: KafkaTap, logByTime: ReadonlyMap<number, Log>): void {
  tap.rewrite('Fetch', (response, request) => {
    const isCommittedOnly = request.as('Fetch')?.isolationLevel === READ_COMMITTED;
    const responses = response.responses.map((topic) => ({
      ...topic,
      partitions: topic.partitions.map((fetched) => {
        const times = batchTimes(fetched.records ?? Buffer.alloc(0));
        const log = logByTime.get(times[0] ?? NaN);
        if (log === undefined) return fetched;
        const end = isCommittedOnly ? log.stableEnd : log.end;
        const entries = log.entries.filter(({ offset, timeMs }) => offset < end && times.includes(timeMs));
        return {
          ...fetched,
          records: Buffer.concat(entries.map(batchOf)),
          lastStableOffset: log.stableEnd,
          abortedTransactions: isCommittedOnly ? abortedAmong(entries) : null,
        };
      }),
    }));
    return { ...response, responses };
  });
}

function batchTimes(records: Buffer): number[] {
  const times: number[] = [];
  for (let at = 0; at + BATCH_RECORDS_AT <= records.length;) {
    times.push(Number(records.readBigInt64BE(at + BATCH_BASE_TIMESTAMP_AT)));
    at += BATCH_LENGTH_AT + 4 + records.readInt32BE(at + BATCH_LENGTH_AT);
  }
  return times;
}

/** Each transaction has a producer of its own, whose id is the transaction's first offset. */
function batchOf({ offset, timeMs, transaction, isMarker }: Entry): Buffer {
  if (isMarker && transaction !== null)
    return controlBatch(offset, transaction.firstOffset, transaction.state === 'abort' ? 'abort' : 'commit');
  return encodeBatch({
    baseOffset: offset,
    baseTimestamp: timeMs,
    records: [{ offsetDelta: 0, value: Buffer.from('x') }],
    ...(transaction && { isTransactional: true, producerId: transaction.firstOffset }),
  });
}

function abortedAmong(entries: readonly Entry[]): { producerId: number; firstOffset: number }[] {
  const firsts = entries.flatMap(({ transaction }) =>
    transaction?.state === 'abort' ? transaction.firstOffset : [],
  );
  return Array.from(new Set(firsts), (firstOffset) => ({ producerId: firstOffset, firstOffset }));
}
