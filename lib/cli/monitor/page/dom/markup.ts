/**
 * The attributes of an element. A name that starts with `--` sets a CSS custom property. `key` identifies the element
 * among its siblings when they are reordered. A null value omits the attribute.
 */
export type Attributes = Readonly<Record<string, string | number | null>>;

/** A virtual DOM node: the description of an element to render. */
export interface Markup {
  readonly tag: string;
  readonly attributes: Attributes;
  readonly children: readonly Child[];
}

/**
 * A child of a virtual DOM node. A string is rendered as text, never as HTML. A real `Element` is inserted unchanged.
 * Null is a placeholder for an optional child, so that its siblings keep their indexes.
 */
export type Child = Markup | Element | string | null;

/**
 * Creates a virtual DOM node.
 *
 * @param selector - a tag with its classes, such as `td.number`
 */
export function h(selector: string, attributes: Attributes = {}, ...children: readonly Child[]): Markup {
  const [tag = '', ...classes] = selector.split('.');
  return { tag, attributes: { class: classes.join(' ') || null, ...attributes }, children };
}
