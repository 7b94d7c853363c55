import { h, type Markup } from '../dom/markup';

/**
 * Splits off the last six characters of a member id or thread id. Similar ids differ in that part, which holds a thread
 * number or the end of a random string.
 */
const HEAD_AND_TAIL = /^(.*?)(.{0,6})$/su;

/** Renders the id of a member or consumer thread. */
export function memberName(id: string, group: string): Markup {
  return h('bdi.name', { title: id }, withoutGroup(id, group));
}

/** Renders a member's id in two parts, so that a narrow column can truncate the middle and keep the end. */
export function shrinkingMemberName(id: string, group: string): Markup {
  const [, head = '', tail = ''] = HEAD_AND_TAIL.exec(withoutGroup(id, group)) ?? [];
  return h('bdi.name', { title: id }, h('span.head', {}, head), tail);
}

/** Removes the group's name from the start of an id. In ZooKeeper groups, every id has that prefix. */
function withoutGroup(id: string, group: string): string {
  const prefix = `${group}_`;
  return id.startsWith(prefix) && id !== prefix ? id.slice(prefix.length) : id;
}
