import { KafkaRequest, type ResponseFields } from '../proxy/kafkaFrames';
import { framed, goOn, type Chance, type Corrupted, type Response } from './corruption';

const LENGTH_BYTES = 4;
/* Byte positions in a request, which starts with its length prefix. */
const API_AT = 4;
const CLIENT_ID_AT = 12;

type FetchedPart = ResponseFields<'Fetch'>['responses'][number]['partitions'][number];

export function apiOf(request: Buffer | null): number | null {
  return request === null ? null : request.readInt16BE(API_AT);
}

/** The client id of a request; null if it has none. */
export function clientIdOf(request: Buffer | null): string | null {
  if (request === null) return null;
  const sizeBytes = request.readInt16BE(CLIENT_ID_AT);
  return sizeBytes < 0 ? null : request.toString('utf8', CLIENT_ID_AT + 2, CLIENT_ID_AT + 2 + sizeBytes);
}

/**
 * Re-encodes a Fetch response after overwriting the fields of one random partition with those that `change` returns.
 * Returns null for the response of any other API, or if `change` returns null for all partitions.
 */
export function withChangedPart(
  { frame, request }: Response,
  chance: Chance,
  change: (part: FetchedPart, version: number) => Partial<FetchedPart> | null,
): Corrupted | null {
  const fetch = request && new KafkaRequest(request.subarray(LENGTH_BYTES));
  if (fetch?.api !== 'Fetch') return null;
  const response = fetch.readResponse('Fetch', frame.subarray(LENGTH_BYTES));
  for (const part of chance.shuffled(response.responses.flatMap(({ partitions }) => partitions))) {
    const fields = change(part, fetch.header.version);
    if (fields === null) continue;
    const responses = response.responses.map((topic) => ({
      ...topic,
      partitions: topic.partitions.map((one) => (one === part ? { ...one, ...fields } : one)),
    }));
    return goOn(framed(fetch.writeResponse('Fetch', { ...response, responses })));
  }
  return null;
}
