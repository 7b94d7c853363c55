import { GROUP_PARAMETER } from '../views';

/** The paginated lists. Each name is both the URL parameter for the page number and the id of the list's heading. */
const LISTS = ['groups', 'members', 'partitions', 'changes'] as const;
const SEARCH_PARAMETER = 'search';
const SORT_PARAMETER = 'sort';
const HIDE_PARAMETER = 'hide';

export type List = (typeof LISTS)[number];

/** The state of the page that is encoded in its URL. */
export interface Route {
  /** The group to show, or null for the list of all groups. */
  readonly group: string | null;
  readonly search: string;
  /**
   * The column to sort by, prefixed with `-` for descending order. An empty string means the default order, worst
   * first.
   */
  readonly sort: string;
  readonly hidesStopped: boolean;
  /** The page number of each list, starting at 1, which is the default. */
  readonly pages: Readonly<Partial<Record<List, number>>>;
}

export function routeTo(group: string | null, search = ''): Route {
  return { group, search, sort: '', hidesStopped: false, pages: {} };
}

export function routeOf(query: string): Route {
  const parameters = new URLSearchParams(query);
  const pages = LISTS.map((list) => [list, Number(parameters.get(list))] as const);
  return {
    group: parameters.get(GROUP_PARAMETER),
    search: parameters.get(SEARCH_PARAMETER) ?? '',
    sort: parameters.get(SORT_PARAMETER) ?? '',
    hidesStopped: parameters.get(HIDE_PARAMETER) === 'stopped',
    pages: Object.fromEntries(pages.filter(([, page]) => Number.isInteger(page) && page > 1)),
  };
}

/** Returns the query string for a route, including the leading `?`, or an empty string if there are no parameters. */
export function queryOf({ group, search, sort, hidesStopped, pages }: Route): string {
  const parameters = new URLSearchParams();
  if (group !== null) parameters.set(GROUP_PARAMETER, group);
  if (search !== '') parameters.set(SEARCH_PARAMETER, search);
  if (sort !== '') parameters.set(SORT_PARAMETER, sort);
  if (hidesStopped) parameters.set(HIDE_PARAMETER, 'stopped');
  for (const [list, page] of Object.entries(pages)) if (page > 1) parameters.set(list, String(page));
  return String(parameters).replace(/^./, '?$&');
}

/** Returns the URL of a route. It is relative, so that the page also works under a reverse proxy's path prefix. */
export function urlOf(route: Route, list?: List): string {
  return `./${queryOf(route)}${list === undefined ? '' : `#${list}`}`;
}

/** Returns the route with a new search text, and resets the searchable lists to their first page. */
export function withSearch(route: Route, search: string): Route {
  return { ...route, search, pages: { ...route.pages, groups: 1, partitions: 1 } };
}
