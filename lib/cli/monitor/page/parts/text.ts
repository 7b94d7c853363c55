import { h, type Child, type Markup } from '../dom/markup';

export type Tone = 'good' | 'warning' | 'bad' | 'info' | 'plain';

const INVISIBLE = /^[\s\p{Control}\p{Default_Ignorable_Code_Point}]+$/u;

/**
 * Renders a user-controlled name. It is wrapped in `bdi`, so that right-to-left characters cannot affect the
 * surrounding text. A name without a visible character is put in quotes.
 */
export function name(text: string): Markup {
  return text === '' ? h('i', {}, 'no name') : h('bdi.name', {}, INVISIBLE.test(text) ? `"${text}"` : text);
}

export function badge(text: string, tone: Tone, explanation: string | null = null): Markup {
  return h('span.badge', { 'data-tone': tone, title: explanation }, text);
}

/**
 * Renders a label next to a value in a table. The label is visible only on narrow screens, where it takes the place of
 * the column's title.
 */
export function unit(text: string): Markup {
  return h('span.unit', { 'aria-hidden': 'true' }, text);
}

/** Renders the first `limit` names, followed by the number of remaining ones. */
export function someOf(names: readonly string[], limit: number): Child[] {
  const shown = names.slice(0, limit).flatMap((one, index) => [index === 0 ? null : ', ', name(one)]);
  return names.length > limit ? [...shown, ` and ${names.length - limit} more`] : shown;
}

/** Renders the message shown in place of an empty list or view. */
export function emptyState(title: string, ...advice: readonly Child[]): Markup {
  return h('div.empty', {}, h('p', {}, h('strong', {}, title)), h('p', {}, ...advice));
}
