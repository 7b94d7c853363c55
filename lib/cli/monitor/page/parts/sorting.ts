import { h, type Markup } from '../dom/markup';
import { urlOf, type List, type Route } from '../route';

/**
 * The ways in which a table can be sorted. Each key is a value of the URL's `sort` parameter. Its function returns the
 * value to sort a row by.
 */
export type SortKeys<Row> = Readonly<Record<string, (row: Row, index: number) => string | number | null>>;

const NAMES = new Intl.Collator('en', { numeric: true });

/** Sorts the rows as the URL specifies. Unknown (null) values come last in both directions. */
export function sorted<Row>(rows: readonly Row[], keys: SortKeys<Row>, { sort }: Route): readonly Row[] {
  const valueOf = new Map(Object.entries(keys)).get(sort.replace(/^-/, ''));
  if (valueOf === undefined) return rows;
  const sign = sort.startsWith('-') ? -1 : 1;
  return rows
    .map((row, index) => ({ row, value: valueOf(row, index) }))
    .sort(({ value: a }, { value: b }) => {
      if (a === null || b === null) return Number(a === null) - Number(b === null);
      return sign * (typeof a === 'number' ? a - Number(b) : NAMES.compare(a, String(b)));
    })
    .map(({ row }) => row);
}

/**
 * Renders a column header that sorts the table when clicked.
 *
 * @param first - the sort order after one click. A second click reverses it, and a third restores the default (worst
 * first).
 */
export function sortingTitle(
  selector: string,
  title: string,
  first: string,
  list: List,
  route: Route,
): Markup {
  const orders = [first, first.startsWith('-') ? first.slice(1) : `-${first}`];
  const sort = orders[orders.indexOf(route.sort) + 1] ?? '';
  const direction = route.sort.startsWith('-') ? 'descending' : 'ascending';
  return h(
    selector,
    { scope: 'col', 'aria-sort': orders.includes(route.sort) ? direction : null },
    h('a', { href: urlOf({ ...route, sort, pages: { ...route.pages, [list]: 1 } }, list) }, title),
  );
}
