import { h, type Child, type Markup } from '../dom/markup';
import type { List, Route } from '../route';
import { sortingTitle } from './sorting';

export interface Column<Row> {
  readonly title: string;
  /** The CSS classes of the column's cells, separated by dots, such as `lag.number`. */
  readonly classes: string;
  /**
   * The value of the URL's `sort` parameter after a click on the column's title. If it is omitted, the column is not
   * sortable.
   */
  readonly sort?: string;
  readonly cell: (row: Row) => readonly Child[];
}

/**
 * Renders a table whose first column holds the row headers.
 *
 * @param keyOf - identifies a row, so that it keeps the focus when it moves
 */
export function table<Row>(
  { list, route }: { readonly list: List; readonly route: Route },
  columns: readonly Column<Row>[],
  rows: readonly Row[],
  keyOf: (row: Row) => string,
): Markup {
  const titles = columns.map(({ title, classes, sort }) =>
    sort === undefined
      ? h(`th.${classes}`, { scope: 'col' }, title)
      : sortingTitle(`th.${classes}`, title, sort, list, route),
  );
  const cellsOf = (row: Row): Markup[] =>
    columns.map(({ classes, cell }, index) =>
      index === 0 ? h(`th.${classes}`, { scope: 'row' }, ...cell(row)) : h(`td.${classes}`, {}, ...cell(row)),
    );
  return h(
    `table.${list}`,
    { 'aria-labelledby': list },
    h('thead', {}, h('tr', {}, ...titles)),
    h('tbody', {}, ...rows.map((row) => h('tr', { key: keyOf(row) }, ...cellsOf(row)))),
  );
}
