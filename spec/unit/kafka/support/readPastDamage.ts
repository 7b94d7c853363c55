import { ConnectorError } from '../../../../lib/common/errors';
import type { AbortedTransaction } from '../../../../lib/kafka/records/AbortedTransactions';
import { MessageCursor } from '../../../../lib/kafka/records/MessageCursor';
import { messageAt, type DecodedMessage } from './captures';
import type { Entry } from './damage';

export interface ReadFailure {
  readonly code: string;
  readonly offset: number;
  readonly nextOffset: number;
}

export interface Reading {
  readonly messages: readonly DecodedMessage[];
  readonly failures: readonly ReadFailure[];
}

const FAILURE_CODES: readonly string[] = [
  'MESSAGE_CORRUPT',
  'MESSAGE_TOO_LARGE',
  'CODEC_UNSUPPORTED',
  'FORMAT_UNSUPPORTED',
];
const MAX_FAILURES = 100;

/**
 * Reads like an application that seeks past each failure. The simulated broker has these bytes and responds
 * from the entry that contains the requested offset. It finds that entry in `entries`, which describe the set
 * before the damage. Throws for anything but a message or a failure with the right context.
 */
export function readPastDamage(
  records: Buffer,
  entries: readonly Entry[],
  aborted: readonly AbortedTransaction[],
): Reading {
  const messages: DecodedMessage[] = [];
  const failures: ReadFailure[] = [];
  for (let from = 0; ;) {
    const first = entries.find(({ last }) => last >= from);
    if (first === undefined) return { messages, failures };
    const abortedTransactions = aborted.filter((one) => endOf(one, entries) >= from);
    const cursor = new MessageCursor(records.subarray(first.at), from, 'orders', 3, { abortedTransactions });
    const failure = readToFailure(cursor, from, messages);
    if (failure === null) return { messages, failures };
    failures.push(failure);
    if (failures.length > MAX_FAILURES) throw new Error(`cannot get past ${JSON.stringify(failure)}`);
    from = failure.nextOffset;
  }
}

/** The marker that ends the transaction: a broker lists only transactions that overlap its response. */
function endOf({ producerId, firstOffset }: AbortedTransaction, entries: readonly Entry[]): number {
  return (
    entries.find(({ markerOf, last }) => markerOf === producerId && last > firstOffset)?.last ?? Infinity
  );
}

function readToFailure(cursor: MessageCursor, from: number, messages: DecodedMessage[]): ReadFailure | null {
  let min = from;
  try {
    while (cursor.advance()) {
      if (cursor.offset < min)
        throw new Error(`offset ${cursor.offset} is below the expected minimum ${min}`);
      min = cursor.offset + 1;
      messages.push(messageAt(cursor));
    }
    return null;
  } catch (error) {
    if (!ConnectorError.is(error) || !FAILURE_CODES.includes(error.code)) throw error;
    const { topic, partition, offset = NaN, nextOffset = NaN } = error.context;
    if (
      topic !== 'orders' ||
      partition !== 3 ||
      !(offset >= from) ||
      !(nextOffset > offset && nextOffset >= min)
    ) {
      throw new Error(`a wrong context: ${JSON.stringify(error.context)}`, { cause: error });
    }
    return { code: error.code, offset, nextOffset };
  }
}
