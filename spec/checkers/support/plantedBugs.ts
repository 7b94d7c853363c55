import type { Edit } from '../../support/Edit';

/** A realistic bug in a decoder. */
export interface PlantedBug {
  readonly fault: string;
  readonly edits: readonly Edit[];
  /** What the fuzzer prints about it. */
  readonly found: RegExp;
}

const RECORDS = 'lib/kafka/records/';
const PROTOCOL = 'lib/kafka/protocol/';
const COMPRESSION = 'lib/kafka/compression/';

/** One for each kind of length, one that allocates too much memory, and one that never ends. */
export const PLANTED_BUGS: readonly PlantedBug[] = [
  {
    fault: 'a negative key length in format 0 or 1 is read as null',
    edits: [
      {
        file: `${RECORDS}readMessage.ts`,
        find: 'if (keyBytes < -1 || keyEnd + 4 > end)',
        replace: 'if (keyEnd + 4 > end)',
      },
    ],
    found: /instead of {2}nothing|instead of MESSAGE_CORRUPT|for MESSAGE_CORRUPT/,
  },
  {
    fault: 'a negative number of headers in format 2 is read as zero',
    edits: [
      {
        file: `${RECORDS}RecordReader.ts`,
        find: 'count < 0 || count * MIN_HEADER_BYTES',
        replace: 'count * MIN_HEADER_BYTES',
      },
      { file: `${RECORDS}RecordReader.ts`, find: '<MessageHeader>(count)', replace: '<MessageHeader>()' },
    ],
    found: /instead of {2}nothing|instead of MESSAGE_CORRUPT|for MESSAGE_CORRUPT/,
  },
  {
    fault: 'extra bytes after the last record of a batch are not detected',
    edits: [
      {
        file: `${RECORDS}RecordReader.ts`,
        find: ' || (this.#left === 1 && end !== this.#end)',
        replace: '',
      },
    ],
    found: /instead of {2}nothing|instead of MESSAGE_CORRUPT|for MESSAGE_CORRUPT/,
  },
  {
    fault: 'the tagged fields of an aborted transaction are not skipped',
    edits: [
      {
        file: `${PROTOCOL}fetch.ts`,
        find: '  reader.tags();\n  return aborted;',
        replace: '  return aborted;',
      },
    ],
    found: /FAILED: Fetch v1[23]: /,
  },
  {
    fault: 'a string may end after the end of its response',
    edits: [
      {
        file: `${PROTOCOL}encoding/ByteReader.ts`,
        find: "this.#take(sizeBytes);\n    return this.#bytes.toString('utf8'",
        replace:
          "this.#take(Math.min(sizeBytes, this.remainingBytes));\n    return this.#bytes.toString('utf8'",
      },
    ],
    found: /an invalid response is accepted/,
  },
  {
    fault: 'an lz4 match may start before its block',
    edits: [
      {
        file: `${COMPRESSION}lz4Block.ts`,
        find: 'distance === 0 || distance > out - windowStart',
        replace: 'distance === 0',
      },
    ],
    found: /FAILED/,
  },
  {
    fault: 'a snappy literal may be longer than its block',
    edits: [
      {
        file: `${COMPRESSION}snappyBlock.ts`,
        find: "if (length > end - at) throw new DamagedError('a snappy block ends inside a literal', tagAt);",
        replace: '',
      },
    ],
    found: /FAILED/,
  },
  {
    fault: 'the size of a snappy block is not checked against its length',
    edits: [
      {
        file: `${COMPRESSION}snappyBlock.ts`,
        find: 'if (size > (end - at) * MAX_BYTES_PER_BYTE) {',
        replace: 'if (size < 0) {',
      },
      {
        file: `${COMPRESSION}snappy.ts`,
        find: 'if (sizeBytes > maxBytes) throw new TooLargeError(maxBytes);',
        replace: '',
      },
    ],
    found: /allocates \d+ bytes/,
  },
  {
    fault: 'an aborted transaction starts again and again',
    edits: [{ file: `${RECORDS}AbortedTransactions.ts`, find: '      this.#ahead.pop();\n', replace: '' }],
    found: /does not end/,
  },
];
