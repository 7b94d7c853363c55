import { h, type Child, type Markup } from '../dom/markup';

/** A part of a view. Links lead to its heading by `id`, and `aside` stands beside that. */
export function section(id: string, title: string, aside: Child, ...content: readonly Child[]): Markup {
  return h(
    'section.panel',
    { key: id, 'aria-labelledby': id },
    h('div.heading', {}, h('h2', { id, tabindex: -1 }, title), aside),
    ...content,
  );
}
