import { GROUP_PARAMETER } from '../views';

/** The lists that come in pages. Each name is a parameter of the URL, and the id of the list's heading. */
const LISTS = ['groups', 'members', 'partitions', 'changes'] as const;
const SEARCH_PARAMETER = 'search';
const SORT_PARAMETER = 'sort';
const HIDE_PARAMETER = 'hide';

export type List = (typeof LISTS)[number];

/** All that a URL says. */
export interface Route {
  /** Null for the list of all groups. */
  readonly group: string | null;
  readonly search: string;
  /** A column of the view's table, after a `-` for the largest first. Empty for the worst first. */
  readonly sort: string;
  readonly hidesStopped: boolean;
  /** From 1, which is the default. */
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

/** With its question mark, unless it is empty. */
export function queryOf({ group, search, sort, hidesStopped, pages }: Route): string {
  const parameters = new URLSearchParams();
  if (group !== null) parameters.set(GROUP_PARAMETER, group);
  if (search !== '') parameters.set(SEARCH_PARAMETER, search);
  if (sort !== '') parameters.set(SORT_PARAMETER, sort);
  if (hidesStopped) parameters.set(HIDE_PARAMETER, 'stopped');
  for (const [list, page] of Object.entries(pages)) if (page > 1) parameters.set(list, String(page));
  return String(parameters).replace(/^./, '?$&');
}

/** Relative, so that the page also works below the path of a proxy. */
export function urlOf(route: Route, list?: List): string {
  return `./${queryOf(route)}${list === undefined ? '' : `#${list}`}`;
}

/** A new search starts at the first page of its results. */
export function withSearch(route: Route, search: string): Route {
  return { ...route, search, pages: { ...route.pages, groups: 1, partitions: 1 } };
}
