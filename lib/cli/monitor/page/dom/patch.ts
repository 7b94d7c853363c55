import type { Attributes, Child, Markup } from './markup';

const SVG_TAGS = new Set(['svg', 'path']);

/** The attributes and children that each element got in the previous render. */
const attributesOf = new WeakMap<Element, Attributes>();
const childrenOf = new WeakMap<Element, ReadonlyMap<string, ChildNode>>();

/**
 * Updates the children of an element to match `children`. Only differences are applied, so focus and text selection are
 * preserved.
 */
export function patch(parent: Element, children: readonly Child[]): void {
  const before = childrenOf.get(parent);
  const after = new Map<string, ChildNode>();
  children.forEach((child, index) => {
    if (child === null) return;
    const key = keyOf(child, index);
    after.set(key, nodeFor(child, before?.get(key)));
  });
  for (const [key, node] of before ?? []) if (after.get(key) !== node) node.remove();
  arrange(parent, after.values());
  childrenOf.set(parent, after);
}

function keyOf(child: NonNullable<Child>, index: number): string {
  if (typeof child === 'string' || child instanceof Element) return `${typeof child} #${index}`;
  const { key = null } = child.attributes;
  return key === null ? `${child.tag} #${index}` : `${child.tag} =${key}`;
}

function nodeFor(child: NonNullable<Child>, old: ChildNode | undefined): ChildNode {
  if (child instanceof Element) return child;
  if (typeof child === 'string') {
    const text = old ?? new Text();
    if (text.nodeValue !== child) text.nodeValue = child;
    return text;
  }
  const element = old instanceof HTMLElement || old instanceof SVGElement ? old : create(child);
  setAttributes(element, child.attributes);
  patch(element, child.children);
  return element;
}

function create({ tag }: Markup): HTMLElement | SVGElement {
  return SVG_TAGS.has(tag)
    ? document.createElementNS('http://www.w3.org/2000/svg', tag)
    : document.createElement(tag);
}

function setAttributes(element: HTMLElement | SVGElement, attributes: Attributes): void {
  const before = attributesOf.get(element) ?? {};
  for (const name of Object.keys({ ...before, ...attributes })) {
    const value = attributes[name] ?? null;
    if (name === 'key' || value === (before[name] ?? null)) continue;
    if (name.startsWith('--')) element.style.setProperty(name, String(value ?? ''));
    else if (name === 'value' && element instanceof HTMLInputElement) setValue(element, String(value ?? ''));
    else if (value === null) element.removeAttribute(name);
    else element.setAttribute(name, String(value));
  }
  attributesOf.set(element, attributes);
}

/** Sets the value of an input only if it differs, because assigning it could move the caret while the user types. */
function setValue(input: HTMLInputElement, value: string): void {
  if (input.value !== value) input.value = value;
}

function arrange(parent: Element, nodes: Iterable<ChildNode>): void {
  let next = parent.firstChild;
  for (const node of nodes) {
    // Never move the node that has the focus, because it would lose it. Move the other nodes around it instead.
    if (node === next || node.contains(document.activeElement)) next = node.nextSibling;
    else parent.insertBefore(node, next);
  }
}
