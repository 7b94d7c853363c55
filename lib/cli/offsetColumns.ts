import type { OffsetChange, PartitionDescription } from '../admin/types';
import type { Column } from './table';

/** The first columns of each table that has a row per partition. */
export const OFFSET_COLUMNS: readonly Column<OffsetChange | PartitionDescription>[] = [
  { title: 'GROUP', cell: ({ group }) => group },
  { title: 'TOPIC', cell: ({ topic }) => topic },
  { title: 'PARTITION', isNumber: true, cell: ({ partition }) => partition },
  { title: 'CURRENT-OFFSET', isNumber: true, cell: ({ currentOffset }) => currentOffset },
];
