import { readResponse } from '../../support/records/readResponse';
import { decodeByReference, type ReferenceMessage } from '../../support/records/referenceDecoder';
import type { Sample } from '../../support/records/sampleResponses';
import { entriesIn } from '../../support/corruption/responses/entries';
import type { FuzzCase } from './FuzzCase';
import { must } from './FuzzFailure';
import { MAX_INFLATED_BYTES, zstdOfLib } from './limits';

/** The content of a response before it is damaged. */
interface Content {
  /** Each message, serialized as a string without its offset. In `placed`, each string also includes the offset. */
  readonly messages: ReadonlySet<string>;
  readonly placed: ReadonlySet<string>;
  readonly entries: ReadonlySet<string>;
}

const KNOWN = new WeakMap<Sample, Content>();

function textOf({ key, value, timestamp, timestampType, headers }: ReferenceMessage): string {
  const latin = (bytes: Buffer | null): string | null => bytes?.toString('latin1') ?? null;
  const pairs = headers.map((header) => [header.key, latin(header.value)]);
  return JSON.stringify([latin(key), latin(value), String(timestamp), timestampType, pairs]);
}

function allRecords(sample: Sample): Buffer[] {
  return sample.response.topics.flatMap(({ partitions }) =>
    partitions.flatMap(({ records }) => records ?? []),
  );
}

function entryTexts(records: readonly Buffer[]): string[] {
  return records.flatMap((one) => entriesIn(one).entries.map((entry) => entry.toString('latin1')));
}

function contentOf(sample: Sample): Content {
  const known = KNOWN.get(sample);
  if (known !== undefined) return known;
  const messages = new Set<string>();
  const placed = new Set<string>();
  for (const records of allRecords(sample)) {
    // Decode each entry separately, because the decoder would skip an entry that follows one with a higher offset.
    for (const entry of entriesIn(records).entries) {
      const options = { fromOffset: 0n, maxInflatedBytes: MAX_INFLATED_BYTES, aborted: [], zstd: zstdOfLib };
      for (const message of decodeByReference(entry, options).messages) {
        messages.add(textOf(message));
        placed.add(`${message.offset} ${textOf(message)}`);
      }
    }
  }
  const content = { messages, placed, entries: new Set(entryTexts(allRecords(sample))) };
  KNOWN.set(sample, content);
  return content;
}

/**
 * Throws if any of `messages` is missing from the undamaged responses that the fuzz case was made from: the checksums
 * should have exposed any changed message. Do not call this if the fuzzer has recomputed the checksums.
 *
 * Checksums do not cover offsets, so a message with a damaged offset may still be delivered. Offsets are therefore
 * compared only if every message and batch in the response is byte for byte the same as an original.
 */
export function mustBeOriginal(one: FuzzCase, messages: readonly ReferenceMessage[]): void {
  const contents = one.samples.map(contentOf);
  const { topics } = readResponse(one.version, one.body);
  const records = topics.flatMap(({ partitions }) =>
    partitions.flatMap((partition) => partition.records ?? []),
  );
  const isUnchanged = entryTexts(records).every((text) => contents.some(({ entries }) => entries.has(text)));
  for (const message of messages) {
    const text = isUnchanged ? `${message.offset} ${textOf(message)}` : textOf(message);
    const isKnown = contents.some((content) => (isUnchanged ? content.placed : content.messages).has(text));
    must(isKnown, () => `a message that never existed: ${text}`);
  }
}
