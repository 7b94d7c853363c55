import { h, type Markup } from '../dom/markup';

/** The id of a member or thread, without the group's name, with which all of them start in ZooKeeper. */
export function memberName(id: string, group: string): Markup {
  const prefix = `${group}_`;
  return h('bdi.name', { title: id }, id.startsWith(prefix) && id !== prefix ? id.slice(prefix.length) : id);
}
