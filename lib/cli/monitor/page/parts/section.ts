import { h, type Child, type Markup } from '../dom/markup';

/** Renders a section of a view. `id` is the link target of its heading, and `aside` is shown next to the heading. */
export function section(id: string, title: string, aside: Child, ...content: readonly Child[]): Markup {
  return h(
    'section.panel',
    { key: id, 'aria-labelledby': id },
    h('div.heading', {}, h('h2', { id, tabindex: -1 }, title), aside),
    ...content,
  );
}
