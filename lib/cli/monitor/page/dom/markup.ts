/**
 * A name that starts with `--` is a custom property of the style, and `key` tells an element from its siblings when
 * they change places. Null leaves the attribute out.
 */
export type Attributes = Readonly<Record<string, string | number | null>>;

/** What an element should look like. */
export interface Markup {
  readonly tag: string;
  readonly attributes: Attributes;
  readonly children: readonly Child[];
}

/** A string is always text. An element is left as it is. Null holds the place of something that comes and goes. */
export type Child = Markup | Element | string | null;

/** @param selector - a tag with its classes, such as `td.number` */
export function h(selector: string, attributes: Attributes = {}, ...children: readonly Child[]): Markup {
  const [tag = '', ...classes] = selector.split('.');
  return { tag, attributes: { class: classes.join(' ') || null, ...attributes }, children };
}
