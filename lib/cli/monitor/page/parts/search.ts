import { h, type Markup } from '../dom/markup';
import { count, counted } from '../format';

const SHORTCUT = '/';

/** Renders the search box. Each view has only one, and `Navigation` handles its input events. */
export function searchBox(label: string, search: string, found: number, total: number, noun: string): Markup {
  return h(
    'div.search',
    { role: 'search' },
    h('span.muted', { role: 'status' }, search === '' ? '' : `${count(found)} of ${counted(total, noun)}`),
    h(
      'label',
      {},
      h('input', {
        type: 'search',
        name: 'search',
        value: search,
        placeholder: label,
        'aria-label': label,
        'aria-keyshortcuts': SHORTCUT,
        autocomplete: 'off',
        autocapitalize: 'off',
        spellcheck: 'false',
      }),
      h('kbd', { 'aria-hidden': 'true' }, SHORTCUT),
    ),
  );
}

export function focusSearchAtShortcut(event: KeyboardEvent): void {
  const input = document.querySelector('input');
  if (event.key !== SHORTCUT || event.ctrlKey || event.metaKey || input === null || event.target === input)
    return;
  event.preventDefault();
  input.focus();
  input.select();
}

/** Splits a search into lowercase words. An item matches the search only if it matches every word. */
export function wordsOf(search: string): string[] {
  return search.toLowerCase().match(/\S+/g) ?? [];
}
