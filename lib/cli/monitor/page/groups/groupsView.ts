import type { GroupRow, TimeAxis } from '../../views';
import { h, type Child, type Markup } from '../dom/markup';
import { count, counted, lagCount } from '../format';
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
  const found = groups.filter(
    ({ group, topics, verdict }) =>
      !(route.hidesStopped && verdict === 'stopped') &&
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
        h('p.overview', {}, ...overview(groups, route)),
      ),
      searchBox('Search by group or topic', route.search, found.length, groups.length, 'group'),
    ),
    h('div.panel', {}, found.length === 0 ? nothing(groups) : groupTable(items, axis, route, nowMs), pager),
  ];
}

function overview(groups: readonly GroupRow[], route: Route): Child[] {
  if (groups.length === 0) return [];
  const judged = (verdict: GroupRow['verdict']): number =>
    groups.filter((one) => one.verdict === verdict).length;
  const tally = (n: number, text: string): string => `${n === 0 ? 'none' : count(n)} ${text}`;
  const ifAny = (n: number, text: string): string[] => (n === 0 ? [] : [tally(n, text)]);
  const lag = groups.reduce((sum, group) => sum + (group.lag ?? 0), 0);
  const href = urlOf({ ...route, hidesStopped: !route.hidesStopped, pages: {} });
  const parts = [
    counted(groups.length, 'group'),
    `total lag ${groups.every(({ isLagComplete }) => isLagComplete) ? '' : '≥ '}${lagCount(lag)}`,
    ...ifAny(groups.filter(({ outOfRange }) => outOfRange > 0).length, 'out of range'),
    tally(judged('stalled'), 'stalled'),
    tally(judged('falling-behind'), 'falling behind'),
    ...ifAny(judged('unknown'), 'not known yet'),
    ...ifAny(judged('stopped'), 'stopped').map((text) =>
      h('a', { href }, `${route.hidesStopped ? 'show' : 'hide'} ${text}`),
    ),
  ];
  return parts.flatMap((part, n) => [h('span', {}, part, n < parts.length - 1 ? ' ·' : null), ' ']);
}

function nothing(groups: readonly GroupRow[]): Markup {
  if (groups.length > 0) {
    return emptyState(
      'No group or topic matches.',
      h('a', { href: urlOf(routeTo(null)) }, 'Show all groups'),
    );
  }
  return emptyState(
    'There are no consumer groups to show yet.',
    'A group appears here when a member joins it. To see the groups in ZooKeeper, start the monitor with ',
    h('code', {}, '--zookeeper'),
    ', including the chroot.',
  );
}
