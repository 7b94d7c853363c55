import { h, type Child } from '../dom/markup';

export function errorList(title: string, errors: readonly string[]): Child {
  if (errors.length === 0) return null;
  return h(
    'details.notice',
    { 'data-tone': 'warning' },
    h('summary', {}, h('strong', {}, title), ' Show why'),
    h('ul.detail', {}, ...errors.map((error) => h('li', {}, error))),
  );
}
