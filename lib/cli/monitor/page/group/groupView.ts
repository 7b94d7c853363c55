import type { GroupRow, GroupView } from '../../views';
import { h, type Child, type Markup } from '../dom/markup';
import { counted } from '../format';
import { badges, state } from '../parts/groupFacts';
import { section } from '../parts/section';
import { sorted } from '../parts/sorting';
import { spanText } from '../parts/sparkline';
import type { SteadyOrder } from '../parts/SteadyOrder';
import { emptyState, name, someOf } from '../parts/text';
import { routeTo, urlOf, type List, type Route } from '../route';
import { changes } from './changes';
import { keyFigures, setup } from './facts';
import { findings } from './findings';
import type { LagChart } from './LagChart';
import { memberPicture } from './memberPicture';
import { partitionsOf, type Partition } from './partitions';
import { PARTITION_KEYS, partitionTable } from './partitionTable';

const DELETED_SHOWN = 8;

/** The stateful objects of a group's page, which are kept from one render to the next. */
interface Lasting {
  readonly chart: LagChart;
  readonly order: SteadyOrder<Partition>;
}

export function groupView(
  view: GroupView,
  route: Route,
  listRoute: Route,
  nowMs: number,
  { chart, order }: Lasting,
): Child[] {
  const { summary, history } = view;
  const partitions = partitionsOf(view);
  const legend = h(
    'div.legend',
    { 'aria-hidden': 'true' },
    chart.readout,
    view.changes.length === 0 ? null : h('span', {}, h('span.dashes'), 'change of owners'),
  );
  const chartTitle = `Lag, ${spanText(history, history.lags.length).toLowerCase()}`;
  return [
    groupTitle(summary.group, listRoute, [state(summary), ...badges(summary, nowMs)], shortcuts(route)),
    deletedNote(summary),
    recreatedNote(summary),
    keyFigures(summary),
    h('div.pair', {}, section('lag', chartTitle, legend, chart.element), setup(view)),
    findings(view),
    memberPicture(view, partitions, route),
    partitionTable(view, order.arrange(sorted(partitions, PARTITION_KEYS, route)), route),
    changes(view, route, nowMs),
  ];
}

/**
 * Renders a reduced page for a group whose details are not available. It uses only the group's summary from the list of
 * groups.
 */
export function groupOutline(summary: GroupRow, listRoute: Route, nowMs: number): Child[] {
  return [
    groupTitle(summary.group, listRoute, [state(summary), ...badges(summary, nowMs)]),
    deletedNote(summary),
    recreatedNote(summary),
    keyFigures(summary),
    h(
      'div.panel',
      {},
      emptyState(
        'The members and partitions cannot be read now.',
        'They will appear as soon as they can be read.',
      ),
    ),
  ];
}

function deletedNote({ deleted }: GroupRow): Child {
  if (deleted.length === 0) return null;
  return h(
    'p.notice',
    { 'data-tone': 'plain' },
    'This group still has offsets for ',
    ...someOf(deleted, DELETED_SHOWN),
    ', which the brokers no longer list. If the topic was deleted, remove them with ',
    h('code', {}, 'zkconsumer delete-offsets'),
    '. Otherwise, give the monitor Describe permission for it.',
  );
}

function recreatedNote({ recreated }: GroupRow): Child {
  if (recreated === 0) return null;
  return h(
    'p.notice',
    { 'data-tone': 'warning' },
    `A topic was deleted and created again, so this group's old offsets no longer apply, and it will read ${counted(recreated, 'partition')} from the first message.`,
  );
}

function shortcuts(route: Route): Markup {
  const link = (list: List, text: string): Markup => h('a.button', { href: urlOf(route, list) }, text);
  return h(
    'nav.shortcuts',
    { 'aria-label': 'Parts of this group' },
    link('members', 'Members'),
    link('partitions', 'Partitions'),
    link('changes', 'Changes'),
  );
}

export function missingGroup(group: string, listRoute: Route): Child[] {
  const search = h('a', { href: urlOf(routeTo(null, group)) }, 'search for this name');
  return [
    groupTitle(group, listRoute),
    h(
      'div.panel',
      {},
      emptyState(
        'There is no such group.',
        'It will appear here when a member joins it. You can also ',
        search,
        '.',
      ),
    ),
  ];
}

/** Renders the page of a group that may or may not exist. */
export function unlistedGroup(group: string, listRoute: Route): Child[] {
  const text = emptyState(
    'This group cannot be read now.',
    'If it exists, it will appear as soon as it can be read.',
  );
  return [groupTitle(group, listRoute), h('div.panel', {}, text)];
}

export function groupTitle(
  group: string,
  listRoute: Route,
  labels: readonly Child[] = [],
  aside: Child = null,
): Markup {
  return h(
    'div.title',
    {},
    h(
      'div',
      {},
      h('a.back', { href: urlOf(listRoute) }, 'All groups'),
      h('div.badges', {}, h('h1', { tabindex: -1 }, name(group)), ...labels),
    ),
    aside,
  );
}
