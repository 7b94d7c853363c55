import type { FetchedPartition } from '../../../lib/kafka/protocol/fetch';
import { scanMessageSet } from '../../../lib/kafka/records/messageSet';
import type { PartitionResponse } from '../../support/records/fetchResponse';
import {
  decodeByReference,
  type ReferenceFailure,
  type ReferenceMessage,
  type ReferenceResult,
} from '../../support/records/referenceDecoder';
import { scanByReference } from '../../support/records/referenceScan';
import type { AllocationMeter } from './AllocationMeter';
import { must } from './FuzzFailure';
import { MAX_INFLATED_BYTES, maxSetBytes, zstdOfLib } from './limits';
import { readSetByLib, type LibMessage, type LibResult } from './readByLib';

/** A decompression limit that no message set of the fuzzer reaches. It is the highest that node:zlib accepts. */
const WITHOUT_LIMIT = 2 ** 32;

function sameBytes(one: Buffer | null, other: Buffer | null): boolean {
  return one === null || other === null ? one === other : one.equals(other);
}

function sameMessage(ours: LibMessage, theirs: ReferenceMessage): boolean {
  const time = theirs.timestamp === null ? null : Number(theirs.timestamp);
  return (
    BigInt(ours.offset) === theirs.offset &&
    sameBytes(ours.key, theirs.key) &&
    sameBytes(ours.value, theirs.value) &&
    ours.timestampType === theirs.timestampType &&
    (theirs.isTimeExact ? ours.timestamp === time : typeof ours.timestamp === 'number') &&
    ours.headers.length === theirs.headers.length &&
    theirs.headers.every(({ key, value }, index) => {
      const header = ours.headers[index];
      return header?.key === key && sameBytes(header.value, value);
    })
  );
}

function textOf(message: LibMessage | ReferenceMessage | undefined): string {
  if (message === undefined) return 'nothing';
  const { offset, key, value, timestamp, timestampType, headers } = message;
  const hex = (bytes: Buffer | null): string => bytes?.toString('hex').slice(0, 80) ?? 'null';
  const pairs = headers.map((header) => `${header.key}=${hex(header.value)}`);
  return `${offset}: ${hex(key)} = ${hex(value)}, ${timestampType} ${timestamp}, [${pairs.join()}]`;
}

function mustHaveSameMessages(ours: LibResult, theirs: ReferenceResult): void {
  const count = Math.max(ours.messages.length, theirs.messages.length);
  for (let n = 0; n < count; n += 1) {
    const [one, right] = [ours.messages[n], theirs.messages[n]];
    const isSame = one !== undefined && right !== undefined && sameMessage(one, right);
    const end = `${ours.error?.message ?? 'no failure'} / ${theirs.failure?.why ?? 'no failure'}`;
    must(isSame, () => `message ${n} is ${textOf(one)}\n  instead of  ${textOf(right)}\n  (${end})`);
  }
}

function mustHaveSameFailure(
  { error }: LibResult,
  failure: ReferenceFailure | null,
  { topic, partition }: FetchedPartition,
  fromOffset: number,
): void {
  if (error === null || failure === null) {
    const instead = failure === null ? 'no failure' : `${failure.code}: ${failure.why}`;
    must(error === null && failure === null, () => `${error?.message ?? 'no error'} for ${instead}`);
    return;
  }
  const { context } = error;
  must(
    context.topic === topic && context.partition === partition,
    () => `an error for another partition: ${error.message}`,
  );
  const { offset = -1, nextOffset = -1 } = context;
  must(nextOffset > fromOffset && nextOffset > offset, () => `cannot get past: ${error.message}`);
  const isSame =
    error.code === failure.code &&
    BigInt(offset) === failure.offset &&
    BigInt(nextOffset) === failure.nextOffset;
  must(
    isSame,
    () =>
      `${error.code} at ${offset}, next ${nextOffset} (${error.message})\n` +
      `  instead of ${failure.code} at ${failure.offset}, next ${failure.nextOffset} (${failure.why})`,
  );
}

function checkScan(records: Buffer): void {
  const ours = scanMessageSet(records);
  const theirs = scanByReference(records);
  const isSame =
    ours.validBytes === theirs.validBytes &&
    BigInt(ours.nextOffset) === theirs.nextOffset &&
    ours.damaged === theirs.damaged;
  must(
    isSame,
    () => `the scan returns ${JSON.stringify(ours)} instead of the next offset ${theirs.nextOffset}`,
  );
}

/** One partition of a Fetch response, as decoded by the client (`fetched`) and by the reference decoder. */
export interface ReadPartition {
  readonly fetched: FetchedPartition;
  readonly byReference: PartitionResponse;
}

/**
 * Reads a message set from an offset with the client and the reference decoder. Throws FuzzFailure if the results
 * differ, or if the client allocates too much.
 */
export function checkSet(
  { fetched, byReference }: ReadPartition,
  fromOffset: number,
  { isCommittedOnly, unpinAt }: { readonly isCommittedOnly: boolean; readonly unpinAt: number },
  meter: AllocationMeter,
): ReferenceResult {
  const { records, abortedTransactions } = fetched;
  const aborted = isCommittedOnly ? abortedTransactions : [];
  const decode = (maxInflatedBytes: number): ReferenceResult =>
    decodeByReference(records, {
      fromOffset: BigInt(fromOffset),
      maxInflatedBytes,
      zstd: zstdOfLib,
      aborted: isCommittedOnly ? (byReference.aborted ?? []) : [],
    });
  const theirs = decode(MAX_INFLATED_BYTES);
  checkScan(records);
  const read = (maxInflatedBytes: number): LibResult => {
    const options = { maxInflatedBytes, abortedTransactions: aborted };
    const how = { fromOffset, unpinAt, maxMessages: theirs.messages.length };
    return readSetByLib(fetched, how, options);
  };
  let ours: LibResult = { messages: [], error: null };
  const bytes = meter.measure(() => (ours = read(MAX_INFLATED_BYTES)));
  mustHaveSameMessages(ours, theirs);
  // If a set is both damaged and too large, the two decoders may report different errors. The decoder that reported
  // MESSAGE_TOO_LARGE then runs again without a size limit, and must find the same damage as the other.
  const codes = `${ours.error?.code} ${theirs.failure?.code}`;
  if (codes === 'MESSAGE_CORRUPT MESSAGE_TOO_LARGE') {
    mustHaveSameFailure(ours, decode(WITHOUT_LIMIT).failure, fetched, fromOffset);
  } else if (codes === 'MESSAGE_TOO_LARGE MESSAGE_CORRUPT') {
    mustHaveSameFailure(read(WITHOUT_LIMIT), theirs.failure, fetched, fromOffset);
  } else mustHaveSameFailure(ours, theirs.failure, fetched, fromOffset);
  // The client may decompress one more message set than the reference decoder did, so allow memory for that set.
  const max = maxSetBytes(records, theirs.setsOpened + 1);
  must(bytes <= max, () => `allocates ${bytes} bytes, above the maximum of ${max}`);
  return theirs;
}
