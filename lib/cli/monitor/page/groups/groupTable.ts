import type { GroupRow, TimeAxis } from '../../views';
import { h, type Child, type Markup } from '../dom/markup';
import { count } from '../format';
import {
  ageText,
  badges,
  commitText,
  kindText,
  lagText,
  outlook,
  state,
  trendText,
} from '../parts/groupFacts';
import { wordsOf } from '../parts/search';
import type { SortKeys } from '../parts/sorting';
import { spanText, sparkline } from '../parts/sparkline';
import { table, type Column } from '../parts/table';
import { name, someOf, unit } from '../parts/text';
import { routeTo, urlOf, type Route } from '../route';

const TOPICS_SHOWN = 3;

export const GROUP_KEYS: SortKeys<GroupRow> = {
  group: ({ group }) => group,
  lag: ({ lag }) => lag,
  age: ({ lagSeconds }) => lagSeconds,
  // Sorting by "outlook" keeps the original row order, because the server sends the groups sorted from worst to best.
  outlook: (_, index) => index,
  members: ({ members }) => members,
  state: (group) => group.state,
};

export function groupTable(groups: readonly GroupRow[], axis: TimeAxis, route: Route, nowMs: number): Markup {
  const words = wordsOf(route.search);
  const columns: Column<GroupRow>[] = [
    { title: 'Group', sort: 'group', classes: 'subject', cell: (group) => subject(group, words, nowMs) },
    { title: 'Lag', sort: '-lag', classes: 'lag.number', cell: (group) => [lagText(group)] },
    {
      title: 'Behind by',
      sort: '-age',
      classes: 'age.number',
      cell: (group) => [ageText(group), unit(' behind')],
    },
    {
      // Rows from before a restart of the server have longer curves than the axis.
      title: spanText(axis, Math.min(...groups.map(({ curve }) => curve[1].length))),
      classes: 'curve',
      cell: ({ curve }) => [sparkline(curve)],
    },
    {
      title: 'Outlook',
      sort: 'outlook',
      classes: 'catch-up',
      cell: (group) => [outlook(group), ' ', h('span.trend', {}, trendText(group))],
    },
    {
      title: 'Members',
      sort: '-members',
      classes: 'size.number',
      cell: ({ members }) => [count(members), unit(members === 1 ? ' member' : ' members')],
    },
    { title: 'State', sort: 'state', classes: 'status', cell: (group) => [state(group)] },
  ];
  return table({ list: 'groups', route }, columns, groups, ({ group }) => group);
}

function subject(group: GroupRow, words: readonly string[], nowMs: number): Child[] {
  // List the topics that match the search first, to show why the group matched.
  const isFound = (topic: string): boolean => words.some((word) => topic.toLowerCase().includes(word));
  const topics = [...group.topics.filter(isFound), ...group.topics.filter((topic) => !isFound(topic))];
  return [
    h(
      'div.badges',
      {},
      h('a', { href: urlOf(routeTo(group.group)) }, name(group.group)),
      ...badges(group, nowMs),
    ),
    h('div.detail', {}, kindText(group), topics.length === 0 ? null : ' · ', ...someOf(topics, TOPICS_SHOWN)),
    h('div.detail.commits', {}, commitText(group)),
  ];
}
