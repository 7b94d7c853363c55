import { batchCorruptions } from './batchCorruptions';
import { responseCorruptions, blindRecordCorruptions } from './byteCorruptions';
import { compressedCorruptions, insideCorruption, nestedCorruption } from './compressedCorruptions';
import type { FuzzCorruption, RecordCorruption } from './corruption';
import { headerCorruptions, messageCorruptions, rowCorruptions } from './entryCorruptions';
import { fieldCorruptions } from './fieldCorruptions';

const recordCorruptions: readonly RecordCorruption[] = [
  ...blindRecordCorruptions,
  ...rowCorruptions,
  ...headerCorruptions,
  ...messageCorruptions,
  ...batchCorruptions,
  ...compressedCorruptions,
  nestedCorruption,
];

/** All corruptions of the records of one partition. */
export const RECORD_CORRUPTIONS = [...recordCorruptions, insideCorruption(recordCorruptions)];

/** All corruptions of a Fetch response: those of its records, of its other fields, and of its encoded bytes. */
export const FUZZ_CORRUPTIONS: readonly FuzzCorruption[] = [
  ...RECORD_CORRUPTIONS,
  ...fieldCorruptions,
  ...responseCorruptions,
];
