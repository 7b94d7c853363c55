import { ConnectorError } from '../../../lib/common/errors';
import { FETCH, fetchRequest } from '../../../lib/kafka/protocol/fetch';
import { decodeResponse, type KafkaRequest } from '../../../lib/kafka/protocol/wire';
import type { Chance } from '../../support/corruption/corruption';
import { SlowReader, Unreadable } from '../../support/records/SlowReader';
import { kafkaMessages, type KafkaMessage } from '../../support/testing/kafkaSchemas';
import { CLIENT_REQUESTS, clientVersionsOf, FETCH_ARGUMENTS } from '../../unit/kafka/support/clientRequests';
import type { AllocationMeter } from './AllocationMeter';
import { BLIND_CHANGES } from '../../support/corruption/responses/byteCorruptions';
import { must } from './FuzzFailure';
import { maxResponseBytes } from './limits';
import { decoderOf, numberOf, skipTags, type Fields, type Value } from './readBySchema';

/** Two encodings of the tagged fields at the end of a response header: an empty list, and a list with one field. */
const HEADERS = [Buffer.from([0]), Buffer.from([1, 9, 2, 0xff, 0xff])];

/**
 * A response to fuzz, for one API and version. It includes the client's request, which decodes the response, and an
 * independent reference decoder to compare with.
 */
interface Target extends KafkaMessage {
  readonly request: KafkaRequest<unknown>;
  readonly decode: (reader: SlowReader) => Fields;
}

/**
 * Damages sample responses that were encoded by Kafka itself, for every API and version that the client uses. Checks
 * that the client decodes each damaged response in the same way as a reference decoder built from Kafka's schemas.
 */
export class LayoutCheck {
  readonly #meter: AllocationMeter;
  readonly #targets: readonly Target[];

  constructor(meter: AllocationMeter) {
    this.#meter = meter;
    const messages = kafkaMessages('response');
    this.#targets = CLIENT_REQUESTS.flatMap((request) =>
      messages
        .filter(
          ({ key, version }) => key === request.api.key && clientVersionsOf(request.api).includes(version),
        )
        .map((message) => ({ ...message, request, decode: decoderOf(message.fields) })),
    );
  }

  /** Damages and checks one random response. Returns the API's name and the outcome, such as `Metadata rejected`. */
  check(chance: Chance): string {
    const target = chance.of(this.#targets);
    const { version, request } = target;
    const { api } = request;
    let bytes = target.hasTaggedHeader ? Buffer.concat([chance.of(HEADERS), target.sample]) : target.sample;
    for (let left = chance.of([1, 1, 1, 2, 3]); left > 0; left -= 1) {
      bytes = chance.of(BLIND_CHANGES)(bytes, { chance, otherRecords: target.sample }) ?? bytes;
    }
    const failed = (why: string) => (): string => `${api.name} v${version}: ${why}: ${bytes.toString('hex')}`;
    const read = (how: KafkaRequest<unknown>): unknown => {
      let result: unknown;
      const allocated = this.#meter.measure(() => (result = byClient(how, bytes, version)));
      must(allocated <= maxResponseBytes(bytes), failed(`allocates ${allocated} bytes`));
      return result;
    };

    const theirs = byReference(target, bytes);
    const ours = read(api === FETCH ? fetchOfTopicsIn(theirs) : request);
    if (ConnectorError.is(ours)) {
      must(theirs === null, failed(`a valid response is rejected (${ours.message})`));
      return `${api.name} rejected`;
    }
    must(theirs !== null, failed('an invalid response is accepted'));
    const isRight =
      api === FETCH
        ? hasAll(ours, fetchResultOf(theirs))
        : hasAll(read({ ...request, read: (reader) => api.response.read(reader) }), theirs);
    must(isRight, failed('a response is decoded incorrectly'));
    return `${api.name} read`;
  }
}

/** Decodes a response with the client. Returns the result or a BROKER_ERROR, and throws any other error. */
function byClient(request: KafkaRequest<unknown>, bytes: Buffer, version: number): unknown {
  try {
    return decodeResponse(request, bytes, { version, broker: 'broker:9092', isCut: false });
  } catch (error) {
    if (ConnectorError.is(error) && error.code === 'BROKER_ERROR') return error;
    throw error;
  }
}

function byReference({ hasTaggedHeader, decode }: Target, bytes: Buffer): Fields | null {
  const reader = new SlowReader(bytes);
  try {
    if (hasTaggedHeader) skipTags(reader);
    return decode(reader);
  } catch (error) {
    if (error instanceof Unreadable) return null;
    throw error;
  }
}

/**
 * Whether the client's result (`ours`) contains every value in the reference decoder's result (`theirs`). The client's
 * result may have extra fields, which belong to other versions of the response.
 */
function hasAll(ours: unknown, theirs: Value): boolean {
  if (typeof theirs === 'bigint') return ours === numberOf(theirs);
  if (Buffer.isBuffer(theirs)) return Buffer.isBuffer(ours) && ours.equals(theirs);
  if (typeof theirs !== 'object' || theirs === null) return ours === theirs;
  if (typeof ours !== 'object' || ours === null) return false;
  if (Array.isArray(theirs) && (!Array.isArray(ours) || ours.length !== theirs.length)) return false;
  return Object.entries<Value>(theirs).every(([name, value]) => hasAll(Reflect.get(ours, name), value));
}

const listOf = (value: Value | undefined): readonly Fields[] => (value ?? []) as readonly Fields[];

/**
 * Returns a Fetch request with which the client can decode `response`. The client needs a topic name for each topic id
 * in the response, so the request uses each id as its own name.
 */
function fetchOfTopicsIn(response: Fields | null): KafkaRequest<unknown> {
  const ids = listOf(response?.['responses']).flatMap(({ topicId }) =>
    typeof topicId === 'string' ? [topicId] : [],
  );
  return fetchRequest({ ...FETCH_ARGUMENTS, topicNames: new Map(ids.map((id) => [id, id])) });
}

/** Converts the reference decoder's result into what the client's hand-written Fetch decoder must return. */
function fetchResultOf({ throttleTimeMs = 0, errorCode = 0, sessionId = 0, responses }: Fields): Fields {
  const partitions = listOf(responses).flatMap(({ topicId = null, topic = topicId, partitions }) =>
    listOf(partitions).map(
      ({ partitionIndex = null, errorCode = null, highWatermark = null, records = null, ...newer }) => ({
        topic,
        partition: partitionIndex,
        errorCode,
        highWatermark,
        lastStableOffset:
          Number(newer['lastStableOffset'] ?? -1) < 0 ? highWatermark : (newer['lastStableOffset'] ?? null),
        abortedTransactions: listOf(newer['abortedTransactions']).map((one) => ({
          ...one,
          producerId: Number(one['producerId']),
        })),
        preferredReplica: newer['preferredReadReplica'] ?? -1,
        records,
      }),
    ),
  );
  return { throttleMs: throttleTimeMs, errorCode, sessionId, partitions };
}
