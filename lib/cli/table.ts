import type { DeletedOffset, OffsetChange, PartitionDescription } from '../admin/types';
import { printable } from '../common/printable';
import { shortened, textWidth, wrapped } from './textWidth';

export interface Column<Row> {
  readonly title: string;
  /** A shorter title, which is used if the table is too wide for the terminal. */
  readonly shortTitle?: string;
  /**
   * What to do with text that does not fit into this column when the table is too wide for the terminal:
   * - `above` prints the text on its own line above the row. Use it for names.
   * - `shortened` cuts out the middle of the text. Use it for ids.
   * - `below` prints the text below the row. Use it for remarks in the last column.
   *
   * If this is omitted, the column is never narrowed.
   */
  readonly overflow?: 'above' | 'shortened' | 'below';
  /**
   * Allows omitting the column if the table is too wide for the terminal. `first` omits it before the table is narrowed
   * in any other way, but only if its non-empty cells all have the same value. `last` omits it as a last resort.
   */
  readonly dropped?: 'first' | 'last';
  readonly isNumber?: true;
  /**
   * Returns the content of a row's cell. Null and empty values are printed as `-`, so that every row has the same
   * number of fields.
   */
  readonly cell: (row: Row) => string | number | null;
}

interface Filled extends Omit<Column<never>, 'cell'> {
  readonly texts: readonly string[];
  /** The width of the widest cell, not counting the title. */
  readonly cellWidth: number;
}

/**
 * The limit on a column's width when the output is a pipe or file. A wider cell is printed in full, but does not widen
 * its column. It only pushes the rest of its own row to the right.
 */
const MAX_WIDTH = 100;
const MIN_WIDTHS = { above: 10, shortened: 13, below: 0 };
const EMPTY = '-';
const GAP = '  ';

/**
 * Formats rows as the lines of a text table.
 *
 * @param width - the width of the terminal, or Infinity to print all columns in full with one line per row
 */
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

/**
 * Chooses the columns and titles that fit into `width`. It first drops columns that are the same in every row, then
 * shortens titles, and only then drops columns with real data.
 */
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

/**
 * Computes the column widths. Each column first gets its minimum width. The remaining space is handed out by the
 * columns' `overflow` setting: first to `above` (names), then to `below` (remarks), then to `shortened` (ids).
 */
function widthsWithin(width: number, columns: readonly Filled[]): number[] {
  const widths = new Map(columns.map((column) => [column, minWidth(column)]));
  for (const kind of ['above', 'below', 'shortened']) {
    for (const column of columns.filter(({ overflow }) => overflow === kind)) {
      const room = minWidth(column) + Math.max(0, width - totalOf([...widths.values()]));
      // `room` is the most width that this column can get. Ignore texts that are wider, because they are printed on a
      // separate line anyway. This leaves more width for the next column. The exception is a `shortened` column: it
      // cuts long texts to fit, so it can use all of `room`.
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
