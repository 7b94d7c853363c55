import { queryOf, routeOf, urlOf, withSearch, type Route } from './route';

/** The scroll position and focus that the user had in a view, to be restored on going back. */
interface Place {
  readonly scrollY: number;
  /** The `href` of the focused link, or null if no link had the focus. */
  readonly link: string | null;
}

/** Handles link clicks and the browser's history without reloading the page, and keeps the URL up to date. */
export class Navigation {
  #route = routeOf(location.search);
  /** Each history entry holds this route's query string as its state, so that the route survives a reload. */
  #listRoute = routeOf(typeof history.state === 'string' ? history.state : '');
  /** The saved scroll position and focus of each visited view, keyed by its query string. */
  readonly #places = new Map<string, Place>();
  /**
   * The pending action that sets the focus and scroll position once the new view has been rendered. Null if there is
   * none.
   */
  #arrival: (() => void) | null = location.hash === '' ? null : showTarget;

  constructor(onChange: () => void) {
    // Restore the scroll position ourselves, because the browser would do it before the data has loaded.
    history.scrollRestoration = 'manual';
    document.addEventListener('click', (event) => {
      const url = followedUrl(event);
      if (url === null) return;
      event.preventDefault();
      this.#leave();
      const list = queryOf(this.#listRoute);
      if (new URL(url, location.href).search === location.search) history.replaceState(list, '', url);
      else history.pushState(list, '', url);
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
      history.replaceState(history.state, '', urlOf(this.#route));
    });
  }

  get route(): Route {
    return this.#route;
  }

  /** The list of groups as the user last left it, with its search, filter, order and page. */
  get listRoute(): Route {
    return this.#listRoute;
  }

  /**
   * Call this when the view has been rendered with data. The first call after a navigation sets the focus and scroll
   * position.
   */
  arrive(): void {
    this.#arrival?.();
    this.#arrival = null;
  }

  #leave(): void {
    if (this.#route.group === null) this.#listRoute = this.#route;
    if (this.#arrival !== null) return;
    const link = document.activeElement?.getAttribute('href') ?? null;
    this.#places.set(queryOf(this.#route), { scrollY: window.scrollY, link });
  }
}

/**
 * Returns the URL of the clicked link if the link leads to a view of this monitor. Returns null for any other click, or
 * if a modifier key is held.
 */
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
