import fc from 'fast-check';

import { capturedResponses, capturedTopics } from '../support/records/capturedResponses';
import { crc32, crc32c, xxHash32 } from '../support/records/checksums';
import { CODECS, compress, LZ4 } from '../support/records/compress';
import { BATCH_RECORDS_AT, encodeBatch, finishBatch } from '../support/records/encodeBatch';
import { encodeResponse } from '../support/records/fetchResponse';
import { openCompressed } from '../support/records/openCompressed';
import { readResponse } from '../support/records/readResponse';
import { decodeByReference, type ReferenceMessage } from '../support/records/referenceDecoder';
import { sampleResponses } from '../support/records/sampleResponses';
import { lz4Frame } from '../support/records/writeLz4';
import type { Capture, CapturedMessage } from '../tools/capture/captured';
import { zstdOfLib } from '../tools/fuzz/limits';

const MAX_BYTES = 1_000_000;
const noZstd = (): never => {
  throw new Error('this frame needs entropy coding');
};

/** The fields of a message that every version of Fetch has. */
const inShort = ({ offset, key, value }: ReferenceMessage): unknown => [
  Number(offset),
  key?.toString() ?? null,
  value?.toString() ?? null,
];

/** With the fields that only record batches have. */
const inFull = (one: ReferenceMessage): unknown => [
  inShort(one),
  one.timestamp === null ? null : Number(one.timestamp),
  one.timestampType,
  one.headers.map(({ key, value }) => [key, value?.toString() ?? null]),
];

/** The produced messages that a fetch should return. */
function producedFor(
  { isolation, offset, endsAt }: Capture,
  all: readonly CapturedMessage[],
): CapturedMessage[] {
  const gone = isolation === 'read_committed' ? ['aborted', 'compacted'] : ['compacted'];
  return all.filter(
    (one) => one.offset >= offset && one.offset < (endsAt ?? 0) && !gone.includes(one.fate ?? ''),
  );
}

describe('the reference decoder', () => {
  it('computes the published check values of all checksums', () => {
    const digits = Buffer.from('123456789');

    expect(crc32(digits)).toBe(0xcbf4_3926);
    expect(crc32c(digits)).toBe(0xe306_9283);
    expect(xxHash32(Buffer.alloc(0))).toBe(0x02cc_5d05);
    expect(xxHash32(Buffer.from('Nobody inspects the spammish repetition'))).toBe(0xe229_3b2f);
  });

  it('decompresses each codec in each way that the samples use', () => {
    const words = fc.array(fc.constantFrom('a', 'aaaaaaaa', 'order ', 'ordered again ', '\0'), {
      maxLength: 300,
    });
    fc.assert(
      fc.property(words, fc.constantFrom(...CODECS), fc.nat(4), (list, codec, style) => {
        const bytes = Buffer.from(list.join(''));

        expect(openCompressed(codec, 1, compress(codec, bytes, style), MAX_BYTES, noZstd)).toEqual(bytes);
      }),
      { numRuns: 500 },
    );
  });

  it('accepts the old checksum of an lz4 header only in format 0', () => {
    const bytes = Buffer.from('order order order order');
    const frame = lz4Frame(bytes, { oldHeaderChecksum: true });

    expect(openCompressed(LZ4, 0, frame, MAX_BYTES, noZstd)).toEqual(bytes);
    expect(openCompressed(LZ4, 1, frame, MAX_BYTES, noZstd)).toMatchObject({ code: 'MESSAGE_CORRUPT' });
  });

  it('encodes the responses of real brokers exactly as it decoded them', () => {
    for (const { name, response } of capturedResponses()) {
      const { body } = encodeResponse(response);

      expect([name, readResponse(response.version, body)]).toEqual([name, response]);
    }
  });

  it.each(capturedTopics().map((one) => ({ ...one, name: `Kafka ${one.kafka}, ${one.topic}` })))(
    'decodes what producers sent to $name',
    ({ captures, messages }) => {
      for (const capture of captures.filter(({ errorCode }) => errorCode === 0)) {
        for (const version of capture.fetchVersions) {
          const body = Buffer.from(capture.body, 'base64');
          const [partition] = readResponse(version, body).topics.flatMap(({ partitions }) => partitions);
          const result = decodeByReference(partition?.records ?? Buffer.alloc(0), {
            fromOffset: BigInt(capture.offset),
            maxInflatedBytes: MAX_BYTES,
            zstd: zstdOfLib,
            aborted: partition?.aborted ?? [],
          });
          const produced = producedFor(capture, messages);

          expect(result.failure).toBeNull();
          expect(result.messages.map(inShort)).toEqual(
            produced.map(({ offset, key, value }) => [offset, key, value]),
          );

          const isNative = version >= 4 && produced.every(({ format }) => format === 2);
          expect(isNative ? result.messages.map(inFull) : []).toEqual(
            (isNative ? produced : []).map(({ offset, key, value, timestamp, timestampType, headers }) => [
              ...[[offset, key, value], timestamp, timestampType],
              (headers ?? []).map((header) => [header.key, header.value]),
            ]),
          );
        }
      }
    },
  );

  it.each(CODECS)(
    'skips a marker without records that names codec %d, as the Java consumer does',
    (codec) => {
      const marker = encodeBatch({ baseOffset: 0, records: [], producerId: 7, isControl: true, codec });
      const next = encodeBatch({ baseOffset: 1, records: [{ offsetDelta: 0, value: Buffer.from('next') }] });
      const set = Buffer.concat([finishBatch(marker.subarray(0, BATCH_RECORDS_AT)), next]);

      const result = decodeByReference(set, {
        fromOffset: 0n,
        maxInflatedBytes: MAX_BYTES,
        aborted: [{ producerId: 7n, firstOffset: 0n }],
        zstd: noZstd,
      });

      expect(result.failure).toBeNull();
      expect(result.messages.map(inShort)).toEqual([[1, null, 'next']]);
    },
  );

  it('finds no failure in the samples', () => {
    for (const { name, response } of sampleResponses(1)) {
      for (const { records, aborted } of response.topics.flatMap(({ partitions }) => partitions)) {
        const result = decodeByReference(records ?? Buffer.alloc(0), {
          fromOffset: 0n,
          maxInflatedBytes: MAX_BYTES,
          aborted: aborted ?? [],
          zstd: noZstd,
        });

        expect([name, result.failure]).toEqual([name, null]);
      }
    }
  });
});
