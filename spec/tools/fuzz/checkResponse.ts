import { ConnectorError } from '../../../lib/common/errors';
import type { FetchResponse as LibResponse } from '../../../lib/kafka/protocol/fetch';
import type { FetchResponse } from '../../support/records/fetchResponse';
import { readResponse } from '../../support/records/readResponse';
import { Unreadable } from '../../support/records/SlowReader';
import type { AllocationMeter } from './AllocationMeter';
import type { FuzzCase } from './FuzzCase';
import { must } from './FuzzFailure';
import { maxResponseBytes } from './limits';
import { readResponseByLib } from './readByLib';
import { numberOf } from './readBySchema';

function byReference({ version, body }: FuzzCase): FetchResponse | null {
  try {
    return readResponse(version, body);
  } catch (error) {
    if (error instanceof Unreadable) return null;
    throw error;
  }
}

/** Throws unless the client (`ours`) and the reference decoder (`theirs`) found the same partitions and fields. */
function mustAgree(ours: LibResponse, theirs: FetchResponse): void {
  must(ours.errorCode === theirs.errorCode, () => `error ${ours.errorCode}, not ${theirs.errorCode}`);
  const expected = theirs.topics.flatMap(({ topic, partitions }) =>
    partitions.map((one) => ({ topic, ...one })),
  );
  must(
    ours.partitions.length === expected.length,
    () => `${ours.partitions.length} partitions instead of ${expected.length}`,
  );
  ours.partitions.forEach((one, index) => {
    const right = expected[index];
    const isRight =
      right !== undefined &&
      one.topic === right.topic &&
      one.partition === right.partition &&
      one.errorCode === right.errorCode &&
      one.highWatermark === numberOf(right.highWatermark) &&
      one.records.equals(right.records ?? Buffer.alloc(0)) &&
      listText(one.abortedTransactions) === listText(right.aborted ?? []);
    must(isRight, () => `partition ${index} of the response is decoded incorrectly`);
  });
}

function listText(
  list: readonly { readonly producerId: number | bigint; readonly firstOffset: number | bigint }[],
): string {
  return list.map(({ producerId, firstOffset }) => `${Number(producerId)}@${numberOf(firstOffset)}`).join();
}

/**
 * Decodes a response with both the client and the reference decoder, and compares the results. The messages inside are
 * not decoded. Returns null if the layout is invalid, after checking that the client reported a BROKER_ERROR.
 */
export function checkResponse(
  one: FuzzCase,
  meter: AllocationMeter,
): { readonly ours: LibResponse; readonly theirs: FetchResponse } | null {
  const theirs = byReference(one);
  let ours: LibResponse | ConnectorError | undefined;
  const bytes = meter.measure(() => (ours = readResponseByLib(one.version, one.body)));
  must(bytes <= maxResponseBytes(one.body), () => `allocates ${bytes} bytes to read a response`);
  if (ours === undefined) return null;
  if (ConnectorError.is(ours)) {
    const { code, message } = ours;
    must(code === 'BROKER_ERROR', () => `a response fails with ${code}`);
    must(theirs === null, () => `a valid response is rejected: ${message}`);
    return null;
  }
  must(theirs !== null, () => 'an invalid response is accepted');
  mustAgree(ours, theirs);
  return { ours, theirs };
}
