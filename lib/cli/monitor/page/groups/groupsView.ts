import type { GroupRow, TimeAxis } from '../../views';
import { h, type Child, type Markup } from '../dom/markup';
import { count, counted, lagCount } from '../format';
import { isFallingBehind } from '../parts/groupFacts';
import { pageOf } from '../parts/paging';
import { searchBox, wordsOf } from '../parts/search';
import { emptyState } from '../parts/text';
import { routeTo, urlOf, type Route } from '../route';
import { groupTable } from './groupTable';

export const GROUPS_TITLE = 'Consumer groups';

export function groupsView(
  groups: readonly GroupRow[],
  axis: TimeAxis,
  route: Route,
  nowMs: number,
): Child[] {
  const words = wordsOf(route.search);
  const found = groups.filter(({ group, topics }) =>
    words.every((word) => [group, ...topics].some((text) => text.toLowerCase().includes(word))),
  );
  const { items, pager } = pageOf('groups', found, route);
  return [
    h(
      'div.title',
      {},
      h(
        'div',
        {},
        h('h1', { id: 'groups', tabindex: -1 }, GROUPS_TITLE),
        h('p.overview', {}, ...overview(groups)),
      ),
      searchBox('Search by group or topic', route.search, found.length, groups.length, 'group'),
    ),
    h('div.panel', {}, found.length === 0 ? nothing(groups) : groupTable(items, axis, words, nowMs), pager),
  ];
}

function overview(groups: readonly GroupRow[]): Child[] {
  if (groups.length === 0) return [];
  const behind = groups.filter(isFallingBehind).length;
  const hasTrend = groups.some(({ trend }) => trend !== null);
  const lag = groups.reduce((sum, group) => sum + (group.lag ?? 0), 0);
  return [
    h('span', {}, `${counted(groups.length, 'group')} ·`),
    ' ',
    h('span', {}, `total lag ${lagCount(lag)} ·`),
    ' ',
    h('span', {}, hasTrend ? `${behind === 0 ? 'none' : count(behind)} falling behind` : 'no trend yet'),
  ];
}

function nothing(groups: readonly GroupRow[]): Markup {
  if (groups.length > 0) {
    return emptyState(
      'No group or topic matches.',
      h('a', { href: urlOf(routeTo(null)) }, 'Show all groups'),
    );
  }
  return emptyState(
    'This cluster has no consumer groups yet.',
    'A group appears here when a member joins it. To see the groups in ZooKeeper, start the monitor with ',
    h('code', {}, '--zookeeper'),
    ', including the chroot.',
  );
}
