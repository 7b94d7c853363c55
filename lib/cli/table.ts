import type { OffsetChange, PartitionDescription } from '../admin/types';
import { printable } from '../common/printable';

export interface Column<Row> {
  readonly title: string;
  readonly isNumber?: true;
  /** Null and empty cells become `-`, so that each row has all its fields. */
  readonly cell: (row: Row) => string | number | null;
}

/** A longer name shifts only its own row. */
const MAX_WIDTH = 100;

export function tableLines<Row>(columns: readonly Column<Row>[], rows: readonly Row[]): string[] {
  const padded = columns.map(({ title, isNumber, cell }) => {
    const texts = [title, ...rows.map((row) => printable(String(cell(row) ?? '')) || '-')];
    const width = texts.reduce((max, { length }) => (length > MAX_WIDTH ? max : Math.max(max, length)), 0);
    return texts.map((text) => (isNumber ? text.padStart(width) : text.padEnd(width)));
  });
  return Array.from({ length: rows.length + 1 }, (_, n) =>
    padded
      .map((texts) => texts[n])
      .join('  ')
      .trimEnd(),
  );
}

/** `1 member`, `2 members` */
export function counted(count: number, noun: string): string {
  return `${count} ${noun}${count === 1 ? '' : 's'}`;
}

/** The first columns of each table that has a row per partition. */
export const OFFSET_COLUMNS: readonly Column<OffsetChange | PartitionDescription>[] = [
  { title: 'GROUP', cell: ({ group }) => group },
  { title: 'TOPIC', cell: ({ topic }) => topic },
  { title: 'PARTITION', isNumber: true, cell: ({ partition }) => partition },
  { title: 'CURRENT-OFFSET', isNumber: true, cell: ({ currentOffset }) => currentOffset },
];
