import { h, type Child } from '../dom/markup';

export function errorList(errors: readonly string[]): Child {
  if (errors.length === 0) return null;
  return h(
    'details.notice',
    { 'data-tone': 'warning' },
    h('summary', {}, h('strong', {}, 'Some figures are missing or old.'), ' Show why'),
    h('ul.detail', {}, ...errors.map((error) => h('li', {}, error))),
  );
}
