import { h, type Markup } from '../dom/markup';

/** Its last characters, which tell threads and random ids apart, and all before them. */
const HEAD_AND_TAIL = /^(.*?)(.{0,6})$/su;

/** The id of a member or thread. */
export function memberName(id: string, group: string): Markup {
  return h('bdi.name', { title: id }, withoutGroup(id, group));
}

/** The same in two parts, so that a narrow column can leave out the middle. */
export function shrinkingMemberName(id: string, group: string): Markup {
  const [, head = '', tail = ''] = HEAD_AND_TAIL.exec(withoutGroup(id, group)) ?? [];
  return h('bdi.name', { title: id }, h('span.head', {}, head), tail);
}

/** In ZooKeeper, all ids start with the group's name. */
function withoutGroup(id: string, group: string): string {
  const prefix = `${group}_`;
  return id.startsWith(prefix) && id !== prefix ? id.slice(prefix.length) : id;
}
