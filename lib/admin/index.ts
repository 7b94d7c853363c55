export { GroupAdmin } from './GroupAdmin';
export { formatOffsets, loadOffsets } from './offsetsFile';
export type {
  AdminOptions,
  AdminSettings,
  DeletedGroup,
  Finding,
  GroupDescription,
  GroupList,
  GroupSummary,
  MemberDescription,
  OffsetChange,
  OffsetReset,
  OffsetsStorage,
  PartitionDescription,
  PartitionMark,
  Progress,
  ResetOptions,
  ResetTarget,
  Verification,
} from './types';
