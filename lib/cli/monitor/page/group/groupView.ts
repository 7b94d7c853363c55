import type { GroupRow, GroupView } from '../../views';
import { h, type Child, type Markup } from '../dom/markup';
import { errorList } from '../parts/errorList';
import { badges, state } from '../parts/groupFacts';
import { section } from '../parts/section';
import { sorted } from '../parts/sorting';
import { spanText } from '../parts/sparkline';
import type { SteadyOrder } from '../parts/SteadyOrder';
import { emptyState, name } from '../parts/text';
import { routeTo, urlOf, type List, type Route } from '../route';
import { changes } from './changes';
import { keyFigures, setup } from './facts';
import { findings } from './findings';
import type { LagChart } from './LagChart';
import { memberPicture } from './memberPicture';
import { partitionsOf, type Partition } from './partitions';
import { PARTITION_KEYS, partitionTable } from './partitionTable';

/** The stateful objects of a group's page, which are kept from one render to the next. */
interface Lasting {
  readonly chart: LagChart;
  readonly order: SteadyOrder<Partition>;
}

export function groupView(view: GroupView, route: Route, nowMs: number, { chart, order }: Lasting): Child[] {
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
    groupTitle(summary.group, [state(summary), ...badges(summary, nowMs)], shortcuts(route)),
    errorList(view.errors),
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
export function groupOutline(summary: GroupRow, nowMs: number): Child[] {
  return [
    groupTitle(summary.group, [state(summary), ...badges(summary, nowMs)]),
    keyFigures(summary),
    h(
      'div.panel',
      {},
      emptyState('No members and partitions yet.', 'They will appear as soon as they can be read.'),
    ),
  ];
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

export function missingGroup(group: string): Child[] {
  const search = h('a', { href: urlOf(routeTo(null, group)) }, 'search for this name');
  return [
    groupTitle(group),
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

export function groupTitle(group: string, marks: readonly Child[] = [], aside: Child = null): Markup {
  return h(
    'div.title',
    {},
    h(
      'div',
      {},
      h('a.back', { href: urlOf(routeTo(null)) }, 'All groups'),
      h('div.badges', {}, h('h1', { tabindex: -1 }, name(group)), ...marks),
    ),
    aside,
  );
}
