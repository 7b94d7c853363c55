import type { GroupView, Move, OwnerChange } from '../../views';
import { h, type Child, type Markup } from '../dom/markup';
import { clock, count, duration } from '../format';
import { pageOf } from '../parts/paging';
import { section } from '../parts/section';
import { badge, emptyState, name } from '../parts/text';
import type { Route } from '../route';
import { memberName } from './memberName';

/** Renders the section that lists which members joined and left, and which partitions moved. */
export function changes(view: GroupView, route: Route, nowMs: number): Markup {
  const { items, pager } = pageOf('changes', view.changes, route);
  return section(
    'changes',
    'Changes of owners',
    null,
    items.length === 0
      ? emptyState('None seen.', 'Joins, leaves and moved partitions stay here for an hour.')
      : h('ol.changes', {}, ...items.map((change) => entry(change, view.summary.group, nowMs))),
    pager,
  );
}

function entry({ atMs, joined, left, moves, omitted }: OwnerChange, group: string, nowMs: number): Markup {
  const line = (label: Markup, ...text: readonly Child[]): Markup =>
    h('li', {}, label, ' ', h('span', {}, ...text));
  return h(
    'li',
    { key: atMs },
    h(
      'div',
      {},
      h('time', { datetime: new Date(atMs).toISOString() }, clock(atMs)),
      ' ',
      h('span.detail', {}, `${duration((nowMs - atMs) / 1000)} ago`),
    ),
    h(
      'ul',
      {},
      ...joined.map((id) => line(badge('joined', 'good'), memberName(id, group))),
      ...left.map((id) => line(badge('left', 'bad'), memberName(id, group))),
      ...moves.map((move) => line(badge('moved', 'plain'), ...moveText(move, group))),
      omitted === 0 ? null : h('li.detail', {}, `and ${count(omitted)} more`),
    ),
  );
}

function moveText({ topic, partitions, from, to }: Move, group: string): Child[] {
  const owner = (id: string | null): Child => (id === null ? 'nobody' : memberName(id, group));
  const word = (text: string): Markup => h('span.muted', {}, ` ${text} `);
  return [name(topic), ' ', h('strong', {}, partitions), word('from'), owner(from), word('to'), owner(to)];
}
