import { createHash } from 'node:crypto';

import { zstd } from '../../../../../../lib/kafka/compression/zstd';
import type { MessageFormat } from '../../../../../../lib/testing/kafka/log/PartitionLog';
import type { Generation } from '../../../../../../lib/testing/kafka/protocol/Generation';
import { capturedTopics } from '../../../../../support/records/capturedResponses';
import { readResponse } from '../../../../../support/records/readResponse';
import { decodeByReference } from '../../../../../support/records/referenceDecoder';
import type { CapturedTopic, FetchVersion } from '../../../../../tools/capture/captured';

type CapturedGeneration = Exclude<Generation, '4'>;

const GENERATION_OF: Readonly<Record<string, CapturedGeneration>> = {
  '0.8.2.2': '0.8',
  '0.9.0.1': '0.9',
  '0.10.2.2': '0.10.2',
  '1.1.1': '1.1',
  '3.9.1': '3.9',
};

/** One response of a real broker. */
export interface CapturedRead {
  readonly fetchVersion: FetchVersion;
  readonly isolation: 'read_committed' | null;
  readonly offset: number;
  readonly maxBytes: number;
  readonly errorCode: number;
  readonly records: Buffer;
}

export interface CapturedLog {
  readonly name: string;
  readonly generation: CapturedGeneration;
  readonly scenario: string;
  readonly codec: string;
  readonly reads: readonly CapturedRead[];
}

/** The responses of real brokers of the releases that embedded brokers imitate. */
export function capturedLogs(): CapturedLog[] {
  return capturedTopics().flatMap((topic) => {
    const generation = GENERATION_OF[topic.kafka];
    if (generation === undefined) return [];
    const { kafka, topic: name, scenario, codec } = topic;
    return [{ name: `${kafka}, ${name}`, generation, scenario, codec, reads: readsOf(topic) }];
  });
}

function readsOf({ captures }: CapturedTopic): CapturedRead[] {
  return captures.flatMap(({ fetchVersions, isolation = null, offset, maxBytes, errorCode, body }) =>
    fetchVersions.map((fetchVersion) => {
      const response = readResponse(fetchVersion, Buffer.from(body, 'base64'));
      const records = response.topics[0]?.partitions[0]?.records ?? Buffer.alloc(0);
      return { fetchVersion, isolation, offset, maxBytes, errorCode, records };
    }),
  );
}

/** The newest format that a client of this version can read. */
export function formatOf(fetchVersion: FetchVersion): MessageFormat {
  return fetchVersion < 2 ? 0 : fetchVersion < 4 ? 1 : 2;
}

/**
 * The messages of a set from an offset on, read by the specs' own decoder. They are strings, so that differences are
 * readable.
 */
export function messagesIn(records: Buffer, fromOffset = 0): string[] {
  const result = decodeByReference(records, {
    fromOffset: BigInt(fromOffset),
    maxInflatedBytes: 10_000_000,
    aborted: [],
    zstd: (bytes, maxBytes) => zstd(bytes, maxBytes),
  });
  if (result.failure !== null) throw new Error(`${result.failure.code}: ${result.failure.why}`);
  return result.messages.map((message) => {
    const { offset, key, value, timestamp, timestampType, headers } = message;
    const shown = headers.map((header) => `${header.key}=${String(header.value)}`);
    return [offset, textOf(key), textOf(value), timestamp, timestampType, ...shown].join(' | ');
  });
}

/** Long values are shown as a hash. */
export function textOf(bytes: Buffer | null): string {
  if (bytes === null) return 'null';
  if (bytes.length > 100) return `${bytes.length} bytes ${createHash('sha1').update(bytes).digest('hex')}`;
  return JSON.stringify(bytes.toString('latin1'));
}
