import { h, type Child, type Markup } from '../dom/markup';
import { count } from '../format';
import { urlOf, type List, type Route } from '../route';

/** The number of items per page of each list. Paging keeps rendering fast on a large cluster. */
const PAGE_SIZES: Readonly<Record<List, number>> = { groups: 25, members: 12, partitions: 24, changes: 10 };

/**
 * Splits a list into pages. Returns the items of the page that the URL selects, and the links to the previous and next
 * page.
 */
export function pageOf<Item>(
  list: List,
  all: readonly Item[],
  route: Route,
): { items: Item[]; pager: Child } {
  const size = PAGE_SIZES[list];
  const last = Math.max(1, Math.ceil(all.length / size));
  const page = Math.min(route.pages[list] ?? 1, last);
  const start = (page - 1) * size;
  const items = all.slice(start, start + size);
  const link = (text: string, to: number): Markup => {
    const href = urlOf({ ...route, pages: { ...route.pages, [list]: to } }, list);
    return h('a.button', to < 1 || to > last ? { role: 'link', 'aria-disabled': 'true' } : { href }, text);
  };
  const pager = h(
    'nav.pager',
    { 'aria-label': `Pages of ${list}` },
    h('span', {}, `${count(start + 1)}–${count(start + items.length)} of ${count(all.length)}`),
    link('Previous', page - 1),
    link('Next', page + 1),
  );
  return { items, pager: last === 1 ? null : pager };
}
