import { isFullyRead, type GroupView } from '../../views';
import { h, type Child, type Markup } from '../dom/markup';
import { duration } from '../format';
import { errorList } from '../parts/errorList';
import { routeTo, urlOf } from '../route';
import type { Condition, Figures } from './Figures';

const LABELS: Readonly<Record<Condition, string>> = {
  connecting: 'Connecting',
  reading: 'Reading',
  live: 'Live',
  partial: 'Partly live',
  stale: 'Not live',
  late: 'Late',
  unreachable: 'No cluster',
  lost: 'Offline',
  refused: 'Offline',
};

const WARNINGS: Readonly<Partial<Record<Condition, string>>> = {
  late: 'The figures are late.',
  unreachable: 'The cluster cannot be read.',
  lost: 'The connection to zkconsumer monitor is lost.',
  refused: 'zkconsumer monitor does not accept the password.',
};

/** Renders the bar at the top, which always shows the age of the data. */
export function header({ status, condition, age }: Figures): Markup {
  return h(
    'header.top',
    {},
    h('a.brand', { href: urlOf(routeTo(null)) }, h('img', { src: 'icon.svg', alt: '' }), 'zkconsumer'),
    h('span.cluster', { title: status?.cluster ?? null }, status?.cluster ?? ''),
    h(
      'span.freshness',
      { 'data-condition': condition },
      h('strong', { role: 'status' }, LABELS[condition]),
      ' ',
      age === null ? null : h('span', {}, ageText(age)),
    ),
  );
}

/** Renders the notices that explain why the data is stale or incomplete. */
export function warnings({ status, condition, age, group, absence, unlisted }: Figures): Child[] {
  const warning = WARNINGS[condition];
  const gap =
    unlisted.length === 0 ? null : 'Some groups cannot be listed now, so the list may be incomplete.';
  // A group's page lists that group's errors, unless the server knows nothing of the group.
  const own = absence === null ? group : null;
  const ageNote = age === null ? '' : ` What you see is ${ageText(age)}.`;
  return [
    warning === undefined
      ? null
      : h(
          'div.notice',
          { 'data-tone': condition === 'late' ? 'warning' : 'bad' },
          // Give the role `alert` only to the warning, not to the text after it. That text contains the age of the
          // data, which changes every second, and screen readers announce an alert again whenever it changes.
          h('strong', { role: 'alert' }, warning),
          gap === null ? null : ` ${gap}`,
          `${ageNote} ${condition === 'refused' ? 'Reload the page to enter it.' : 'The page recovers by itself.'}`,
          condition === 'unreachable' ? h('p.detail', {}, status?.failure ?? '') : null,
        ),
    warning === undefined ? errorList(gap ?? errorTitle(own), (own ?? status)?.errors ?? []) : null,
  ];
}

function errorTitle(group: GroupView | null): string {
  return group !== null && isFullyRead(group.summary) && group.coverage.unread.includes('zookeeper')
    ? 'ZooKeeper cannot be read, so these figures come from the brokers alone.'
    : 'Some figures are missing or old.';
}

function ageText({ ms, isMixed }: NonNullable<Figures['age']>): string {
  return `${isMixed ? 'up to ' : ''}${duration(ms / 1000)} old`;
}
