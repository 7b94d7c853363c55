import type { PartitionMark } from '../../../../admin/types';
import { lacksStore, type GroupView } from '../../views';
import { h, type Child, type Markup } from '../dom/markup';
import { count, duration, lagCount, UNKNOWN } from '../format';
import { pageOf } from '../parts/paging';
import { searchBox } from '../parts/search';
import { section } from '../parts/section';
import type { SortKeys } from '../parts/sorting';
import { spanText, sparkline } from '../parts/sparkline';
import { table, type Column } from '../parts/table';
import { badge, emptyState, name, unit } from '../parts/text';
import { urlOf, withSearch, type Route } from '../route';
import { STORES } from './facts';
import { shrinkingMemberName } from './memberName';
import { rowKeyOf, searchPartitions, type Partition } from './partitions';

const BADGES: Readonly<Record<PartitionMark, (partition: Partition) => Markup>> = {
  unowned: () => badge('unowned', 'bad', 'No member reads this partition.'),
  'stale-owner': () => badge('stale owner', 'bad', 'Its owner node belongs to no live member.'),
  'stale-offset': () =>
    badge('stale offset', 'plain', 'This offset is no longer used. The total leaves it out.'),
  'out-of-range': () =>
    badge('out of range', 'bad', 'The log does not contain this offset, so a member starts elsewhere.'),
  recreated: () =>
    badge('recreated', 'warning', 'This offset belongs to a deleted topic, so the lag is the whole log.'),
  'stores-differ': ({ store }) =>
    badge(`in ${STORES[store ?? 'both']}`, 'warning', 'ZooKeeper and Kafka hold different offsets.'),
  'standing-still': ({ stillSeconds }) =>
    badge(
      `stalled for ${duration(stillSeconds)}`,
      'warning',
      'Messages are waiting, and nothing is committed.',
    ),
};

export const PARTITION_KEYS: SortKeys<Partition> = {
  partition: ({ topic, partition }) => `${topic} ${partition}`,
  owner: ({ owner }) => owner,
  offset: ({ offset }) => offset,
  end: ({ logEnd }) => logEnd,
  lag: ({ lag }) => lag,
  age: ({ lagSeconds }) => lagSeconds,
};

export function partitionTable(view: GroupView, partitions: readonly Partition[], route: Route): Markup {
  const found = searchPartitions(partitions, view, route.search);
  const { items, pager } = pageOf('partitions', found, route);
  return section(
    'partitions',
    'Partitions',
    searchBox('Search by topic, number or owner', route.search, found.length, partitions.length, 'partition'),
    found.length === 0
      ? nothing(view, route)
      : table({ list: 'partitions', route }, columnsOf(view, route), items, rowKeyOf),
    pager,
  );
}

function columnsOf({ summary, axis }: GroupView, route: Route): Column<Partition>[] {
  return [
    { title: 'Partition', sort: 'partition', classes: 'subject', cell: subject },
    {
      title: 'Owner',
      sort: 'owner',
      classes: 'owner',
      cell: (partition) => [unit('Owner: '), ownerLink(partition, summary.group, route)],
    },
    {
      title: 'Offset',
      sort: '-offset',
      classes: 'offset.number',
      cell: ({ offset }) => [unit('Offset '), count(offset)],
    },
    { title: 'Log end', sort: '-end', classes: 'log-end.number', cell: ({ logEnd }) => [count(logEnd)] },
    { title: 'Lag', sort: '-lag', classes: 'lag.number', cell: ({ lag }) => [lagCount(lag)] },
    {
      title: 'Behind by',
      sort: '-age',
      classes: 'age.number',
      cell: ({ lagSeconds }) => [duration(lagSeconds), unit(' behind')],
    },
    {
      title: spanText(axis, summary.curve[1].length),
      classes: 'curve',
      cell: ({ curve }) => [sparkline(curve)],
    },
  ];
}

function subject(partition: Partition): Child[] {
  return [
    h(
      'div.badges',
      {},
      h('span', {}, name(partition.topic), ' ', h('strong', {}, String(partition.partition))),
      ...partition.marks.map((mark) => BADGES[mark](partition)),
    ),
    partition.error === null ? null : h('div.detail', {}, partition.error),
  ];
}

/** Renders a partition's owner as a link to all partitions of that owner. While focused, the link shows the full id. */
function ownerLink({ owner, member }: Partition, group: string, route: Route): Child {
  if (owner === null) return UNKNOWN;
  const href = urlOf(withSearch(route, member ?? owner), 'partitions');
  // The name is rendered in two parts so that its middle can be cut off. Screen readers would read them as separate
  // words, so give them the whole name in `aria-label`.
  return h('a', { href, 'aria-label': owner }, shrinkingMemberName(owner, group));
}

function nothing({ partitions, coverage }: GroupView, route: Route): Markup {
  if (partitions.length > 0)
    return emptyState(
      'No partition matches.',
      h('a', { href: urlOf(withSearch(route, ''), 'partitions') }, 'Show all partitions'),
    );
  return lacksStore(coverage)
    ? emptyState('The partitions cannot be read now.', 'They will appear as soon as they can be read.')
    : emptyState('No partitions.', 'The group has no offsets, and no member reads a topic that exists.');
}
