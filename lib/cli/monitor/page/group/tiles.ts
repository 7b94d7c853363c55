import { h, type Child, type Markup } from '../dom/markup';
import { count, shortCount } from '../format';
import type { Tone } from '../parts/text';
import type { Partition } from './partitions';

const TOPICS_SHOWN = 4;

/**
 * Renders a member's partitions as tiles, grouped by topic. Each tile is filled in proportion to its partition's lag.
 *
 * @param partitions - the most urgent partitions must come first, because the rest may not be shown
 * @param fullLag - the lag at which a tile is completely filled
 * @param room - the maximum number of tiles
 */
export function tiles(partitions: readonly Partition[], fullLag: number, room: number): Child[] {
  const worst = partitions.slice(0, room);
  const topics = [...new Set(worst.map(({ topic }) => topic))].slice(0, TOPICS_SHOWN).sort();
  const lines = topics.map((topic) => {
    const own = worst.filter((one) => one.topic === topic).sort((a, b) => a.partition - b.partition);
    return h(
      'div.topic',
      {},
      h('p.detail', { title: topic }, topic),
      h('ul.tiles', {}, ...own.map((one) => tile(one, fullLag))),
    );
  });
  const hidden = partitions.length - worst.filter(({ topic }) => topics.includes(topic)).length;
  return [...lines, hidden === 0 ? null : h('p.detail', {}, `and ${count(hidden)} more`)];
}

function tile({ topic, partition, lag, member, marks }: Partition, fullLag: number): Markup {
  const isStalled = marks.includes('standing-still');
  const tone = member === null ? 'bad' : isStalled ? 'warning' : 'info';
  return h(
    'li.tile',
    {
      title: `${topic} ${partition}: lag ${count(lag)}${isStalled ? ', stalled' : ''}`,
      'data-tone': tone,
      '--fill': `${Math.round((100 * (lag ?? 0)) / (fullLag || 1))}%`,
    },
    String(partition),
  );
}

export function legend(fullLag: number): Markup {
  const entry = (tone: Tone, text: string): Markup =>
    h('span', {}, h('span.tile', { 'data-tone': tone }), text);
  return h(
    'div.legend',
    { 'aria-hidden': 'true' },
    entry('info', fullLag === 0 ? 'lag' : `lag, up to ${shortCount(fullLag)}`),
    entry('warning', 'stalled'),
    entry('bad', 'unowned'),
  );
}
