import { h, type Markup } from '../dom/markup';
import { urlOf, type List, type Route } from '../route';

/** What a table can be sorted by, under the names that the URL has. */
export type SortKeys<Row> = Readonly<Record<string, (row: Row, index: number) => string | number | null>>;

const NAMES = new Intl.Collator('en', { numeric: true });

/** What is unknown comes last in both directions. */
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

/** @param first - the order after one click. The second one reverses it, and the third leads back to the worst first. */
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
