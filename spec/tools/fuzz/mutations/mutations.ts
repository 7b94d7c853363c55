import { batchMutations } from './batchMutations';
import { responseMutations, blindRecordMutations } from './byteMutations';
import { compressedMutations, insideMutation, nestedMutation } from './compressedMutations';
import { headerMutations, messageMutations, rowMutations } from './entryMutations';
import { fieldMutations } from './fieldMutations';
import type { FuzzMutation, RecordMutation } from './mutation';

const recordMutations: readonly RecordMutation[] = [
  ...blindRecordMutations,
  ...rowMutations,
  ...headerMutations,
  ...messageMutations,
  ...batchMutations,
  ...compressedMutations,
  nestedMutation,
];

/** All mutations of a response. */
export const FUZZ_MUTATIONS: readonly FuzzMutation[] = [
  ...recordMutations,
  insideMutation(recordMutations),
  ...fieldMutations,
  ...responseMutations,
];
