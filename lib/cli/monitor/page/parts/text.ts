import { h, type Child, type Markup } from '../dom/markup';

export type Tone = 'good' | 'warning' | 'bad' | 'info' | 'plain';

/** A name that users control. Its direction of writing does not spread to the text around it. */
export function name(text: string): Markup {
  return text === '' ? h('i', {}, 'no name') : h('bdi.name', {}, text);
}

export function badge(text: string, tone: Tone, explanation: string | null = null): Markup {
  return h('span.badge', { 'data-tone': tone, title: explanation }, text);
}

/** Takes the place of a column's title on a phone. */
export function unit(text: string): Markup {
  return h('span.unit', { 'aria-hidden': 'true' }, text);
}

/** The first few, and how many more there are. */
export function someOf(names: readonly string[], limit: number): Child[] {
  const shown = names.slice(0, limit).flatMap((one, index) => [index === 0 ? null : ', ', name(one)]);
  return names.length > limit ? [...shown, ` and ${names.length - limit} more`] : shown;
}

/** In place of a list or a view that has nothing to show. */
export function emptyState(title: string, ...advice: readonly Child[]): Markup {
  return h('div.empty', {}, h('p', {}, h('strong', {}, title)), h('p', {}, ...advice));
}
