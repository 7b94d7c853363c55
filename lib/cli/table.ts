import type { DeletedOffset, OffsetChange, PartitionDescription } from '../admin/types';
import { printable } from '../common/printable';
import { shortened, textWidth, wrapped } from './textWidth';

export interface Column<Row> {
  readonly title: string;
  /** For a narrow terminal, as are the next two. */
  readonly shortTitle?: string;
  /**
   * What happens to a text that is too long: a name gets a line `above` its row, an id is `shortened`, and the remarks of
   * the last column go `below`. Without it, the column keeps its width.
   */
  readonly overflow?: 'above' | 'shortened' | 'below';
  /** When the column is left out: `first` if all its values are the same, or `last`, if nothing else helps. */
  readonly dropped?: 'first' | 'last';
  readonly isNumber?: true;
  /** Null and empty cells become `-`, so that each row has all its fields. */
  readonly cell: (row: Row) => string | number | null;
}

interface Filled extends Omit<Column<never>, 'cell'> {
  readonly texts: readonly string[];
  /** Of the cells, without the title. */
  readonly cellWidth: number;
}

/** A longer name shifts only its own row. */
const MAX_WIDTH = 100;
const MIN_WIDTHS = { above: 10, shortened: 13, below: 0 };
const EMPTY = '-';
const GAP = '  ';

/** @param width - of the terminal; Infinity for all columns in full, and one line per row */
export function tableLines<Row>(
  columns: readonly Column<Row>[],
  rows: readonly Row[],
  width: number,
): string[] {
  const shown = columnsWithin(
    width,
    columns.map(({ cell, ...column }) => {
      const texts = rows.map((row) => printable(String(cell(row) ?? '')) || EMPTY);
      const widths = texts.map(textWidth).filter((one) => one <= MAX_WIDTH || width < Infinity);
      return { ...column, texts, cellWidth: widths.reduce((max, one) => Math.max(max, one), 0) };
    }),
  );
  const widths = widthsWithin(width, shown);
  const header = shown.map((column, n) => padded(column, column.title, widths[n] ?? 0));
  const body = rows.flatMap((_, row) => {
    const above: string[] = [];
    const below: string[] = [];
    const cells = shown.map((column, n) => {
      const [text = '', room = 0] = [column.texts[row], widths[n]];
      if (width === Infinity || textWidth(text) <= room) return padded(column, text, room);
      if (column.overflow === 'shortened') return padded(column, shortened(text, room), room);
      if (column.overflow === 'below')
        below.push(...wrapped(text, width - GAP.length).map((line) => GAP + line));
      else if (text !== column.texts[row - 1]) above.push(text);
      return padded(column, '', room);
    });
    return [...above, cells.join(GAP), ...below];
  });
  return [header.join(GAP), ...body].map((line) => line.trimEnd());
}

/** Gives up as little as possible: first what is the same in each row, then long titles, and at last figures. */
function columnsWithin(width: number, all: readonly Filled[]): readonly Filled[] {
  if (totalOf(all.map(fullWidth)) <= width) return all;
  let columns = all.filter(({ dropped, texts }) => dropped !== 'first' || new Set(texts).add(EMPTY).size > 2);
  if (totalOf(columns.map(fullWidth)) <= width) return columns;
  columns = columns.map((column) => ({ ...column, title: column.shortTitle ?? column.title }));
  for (const spare of columns.filter(({ dropped }) => dropped === 'last')) {
    if (totalOf(columns.map(minWidth)) > width) columns = columns.filter((column) => column !== spare);
  }
  return columns;
}

/** Shares the room that is left among the columns that want more: names first, ids last. */
function widthsWithin(width: number, columns: readonly Filled[]): number[] {
  const widths = new Map(columns.map((column) => [column, minWidth(column)]));
  for (const kind of ['above', 'below', 'shortened']) {
    for (const column of columns.filter(({ overflow }) => overflow === kind)) {
      const room = minWidth(column) + Math.max(0, width - totalOf([...widths.values()]));
      // Room that is too small for the longest text is better spent on the next column.
      const fitting = column.texts.map(textWidth).filter((one) => kind === 'shortened' || one <= room);
      const wanted = fitting.reduce((max, one) => Math.max(max, one), minWidth(column));
      widths.set(column, width === Infinity ? fullWidth(column) : Math.min(wanted, room));
    }
  }
  return [...widths.values()];
}

function fullWidth({ title, cellWidth }: Filled): number {
  return Math.max(title.length, cellWidth);
}

function minWidth(column: Filled): number {
  const { title, overflow } = column;
  return Math.min(
    fullWidth(column),
    overflow === undefined ? Infinity : Math.max(title.length, MIN_WIDTHS[overflow]),
  );
}

function totalOf(widths: readonly number[]): number {
  return widths.reduce((sum, width) => sum + GAP.length + width, -GAP.length);
}

function padded({ isNumber }: Filled, text: string, width: number): string {
  const padding = ' '.repeat(Math.max(0, width - textWidth(text)));
  return isNumber ? padding + text : text + padding;
}

/** `1 member`, `2 members` */
export function counted(count: number, noun: string): string {
  return `${count} ${noun}${count === 1 ? '' : 's'}`;
}

/** The first columns of each table that has a row per partition. */
export const OFFSET_COLUMNS: readonly Column<DeletedOffset | OffsetChange | PartitionDescription>[] = [
  { title: 'GROUP', dropped: 'first', cell: ({ group }) => group },
  { title: 'TOPIC', overflow: 'above', cell: ({ topic }) => topic },
  { title: 'PARTITION', shortTitle: 'PART', isNumber: true, cell: ({ partition }) => partition },
  {
    title: 'CURRENT-OFFSET',
    shortTitle: 'OFFSET',
    isNumber: true,
    cell: ({ currentOffset }) => currentOffset,
  },
];
