import { queryOf, routeOf, urlOf, withSearch, type Route } from './route';

/** Where the user was in a view. */
interface Place {
  readonly scrollY: number;
  /** The target of the link that had the focus. */
  readonly link: string | null;
}

/** Follows links and the browser's history without loading the page again, and keeps the URL up to date. */
export class Navigation {
  #route = routeOf(location.search);
  /** By the query of their view. */
  readonly #places = new Map<string, Place>();
  /** What is left to do when the view has its content. */
  #arrival: (() => void) | null = location.hash === '' ? null : showTarget;

  constructor(onChange: () => void) {
    // The browser would scroll before the figures are there.
    history.scrollRestoration = 'manual';
    document.addEventListener('click', (event) => {
      const url = followedUrl(event);
      if (url === null) return;
      event.preventDefault();
      this.#leave();
      if (new URL(url, location.href).search === location.search) history.replaceState(null, '', url);
      else history.pushState(null, '', url);
      this.#route = routeOf(location.search);
      this.#arrival = showTarget;
      onChange();
    });
    window.addEventListener('popstate', () => {
      this.#leave();
      this.#route = routeOf(location.search);
      const place = this.#places.get(queryOf(this.#route));
      this.#arrival = place === undefined ? showTarget : () => returnTo(place);
      onChange();
    });
    document.addEventListener('input', ({ target }) => {
      if (!(target instanceof HTMLInputElement)) return;
      this.#route = withSearch(this.#route, target.value);
      this.#arrival = null;
      onChange();
      history.replaceState(null, '', urlOf(this.#route));
    });
  }

  get route(): Route {
    return this.#route;
  }

  /** Call it when the view has its content. The first call after a step sets the focus and the scroll position. */
  arrive(): void {
    this.#arrival?.();
    this.#arrival = null;
  }

  #leave(): void {
    if (this.#arrival !== null) return;
    const link = document.activeElement?.getAttribute('href') ?? null;
    this.#places.set(queryOf(this.#route), { scrollY: window.scrollY, link });
  }
}

/** Null unless this is a plain click on a link to a view. */
function followedUrl({ target, ctrlKey, metaKey, shiftKey, altKey }: MouseEvent): string | null {
  if (ctrlKey || metaKey || shiftKey || altKey || !(target instanceof Element)) return null;
  return target.closest('a[href^="./"]')?.getAttribute('href') ?? null;
}

function showTarget(): void {
  const target = document.getElementById(location.hash.slice(1));
  (target ?? document.querySelector('h1'))?.focus({ preventScroll: true });
  if (target === null) window.scrollTo(0, 0);
  else target.scrollIntoView();
}

function returnTo({ scrollY, link }: Place): void {
  const focused = Array.from(document.links).find((one) => one.getAttribute('href') === link);
  (focused ?? document.querySelector('h1'))?.focus({ preventScroll: true });
  window.scrollTo(0, scrollY);
}
