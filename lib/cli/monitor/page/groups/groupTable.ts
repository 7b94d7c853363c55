import type { GroupRow, TimeAxis } from '../../views';
import { h, type Child, type Markup } from '../dom/markup';
import { count, duration } from '../format';
import { badges, KINDS, lagText, outlook, state, trendText } from '../parts/groupFacts';
import { spanText, sparkline } from '../parts/sparkline';
import { table, type Column } from '../parts/table';
import { name, someOf, unit } from '../parts/text';
import { routeTo, urlOf } from '../route';

const TOPICS_SHOWN = 3;

/** @param words - those of the search */
export function groupTable(
  groups: readonly GroupRow[],
  axis: TimeAxis,
  words: readonly string[],
  nowMs: number,
): Markup {
  const columns: Column<GroupRow>[] = [
    { title: 'Group', classes: 'subject', cell: (group) => subject(group, words, nowMs) },
    { title: 'Lag', classes: 'lag.number', cell: (group) => [lagText(group)] },
    {
      title: 'Behind by',
      classes: 'age.number',
      cell: ({ lagSeconds }) => [duration(lagSeconds), unit(' behind')],
    },
    {
      title: spanText(axis, groups[0]?.curve[1].length ?? 0),
      classes: 'curve',
      cell: ({ curve }) => [sparkline(curve)],
    },
    {
      title: 'Outlook',
      classes: 'catch-up',
      cell: (group) => [outlook(group), ' ', h('span.trend', {}, trendText(group))],
    },
    {
      title: 'Members',
      classes: 'size.number',
      cell: ({ members }) => [count(members), unit(members === 1 ? ' member' : ' members')],
    },
    { title: 'State', classes: 'status', cell: (group) => [state(group)] },
  ];
  return table('groups', columns, groups, ({ group }) => group);
}

function subject(group: GroupRow, words: readonly string[], nowMs: number): Child[] {
  // The topics that were searched for come first, to show why the group was found.
  const isFound = (topic: string): boolean => words.some((word) => topic.toLowerCase().includes(word));
  const topics = [...group.topics.filter(isFound), ...group.topics.filter((topic) => !isFound(topic))];
  return [
    h(
      'div.badges',
      {},
      h('a', { href: urlOf(routeTo(group.group)) }, name(group.group)),
      ...badges(group, nowMs),
    ),
    h(
      'div.detail',
      {},
      KINDS[group.kind],
      topics.length === 0 ? null : ' · ',
      ...someOf(topics, TOPICS_SHOWN),
    ),
  ];
}
