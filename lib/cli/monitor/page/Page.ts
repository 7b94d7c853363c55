import type { GroupRow } from '../views';
import { h, type Child } from './dom/markup';
import { patch } from './dom/patch';
import { groupOutline, groupTitle, groupView, missingGroup, unlistedGroup } from './group/groupView';
import { LagChart } from './group/LagChart';
import { rowKeyOf, type Partition } from './group/partitions';
import { GROUPS_TITLE, groupsView } from './groups/groupsView';
import { GROUP_KEYS } from './groups/groupTable';
import { Feed } from './live/Feed';
import { Figures } from './live/Figures';
import { header, warnings } from './live/header';
import { Navigation } from './Navigation';
import { sorted } from './parts/sorting';
import { heldOrderHint, SteadyOrder } from './parts/SteadyOrder';
import { emptyState } from './parts/text';

/** Renders the view that the URL selects, with the latest data. */
export class Page {
  readonly #root: Element;
  readonly #content = document.createElement('div');
  readonly #navigation = new Navigation(() => this.#navigate());
  readonly #figures = new Figures(this.#navigation.route.group);
  readonly #groupOrder = new SteadyOrder<GroupRow>('groups', ({ group }) => group);
  readonly #partitionOrder = new SteadyOrder<Partition>('partitions', rowKeyOf);
  readonly #chart = new LagChart();
  #feed = this.#follow();

  constructor(root: Element) {
    this.#root = root;
    this.#content.className = 'stack';
    this.#draw();
    setInterval(() => this.#refresh(), 1_000);
  }

  #follow(): Feed {
    return new Feed(this.#navigation.route.group, (event) => {
      const { hasView } = this.#figures;
      this.#figures.take(event);
      if (event.name === 'groups' || event.name === 'group' || !hasView) this.#draw();
      else this.#refresh();
    });
  }

  #navigate(): void {
    if (this.#navigation.route.group !== this.#feed.group) {
      this.#feed.end();
      this.#figures.selectGroup(this.#navigation.route.group);
      this.#feed = this.#follow();
      this.#chart.hidePointer();
    }
    this.#draw();
  }

  /**
   * Updates what changes without new data. That is normally just the age in the header. But old figures show their age
   * in the content too, and rows that are held in place must move when the user has stopped aiming at them.
   */
  #refresh(): void {
    if (this.#figures.condition === 'live' && !this.#isOrderHeld) this.#drawFrame();
    else this.#draw();
  }

  get #isOrderHeld(): boolean {
    return this.#groupOrder.isHolding || this.#partitionOrder.isHolding;
  }

  #draw(): void {
    document.title = `${this.#navigation.route.group ?? GROUPS_TITLE} · zkconsumer`;
    patch(this.#content, this.#view());
    this.#drawFrame();
    if (this.#figures.hasView) this.#navigation.arrive();
  }

  /** Renders the page header, and the warnings above the main content. */
  #drawFrame(): void {
    const figures = this.#figures;
    const main = h(
      'main.stack',
      { 'data-condition': figures.condition },
      ...warnings(figures),
      this.#content,
    );
    patch(this.#root, [header(figures), main, this.#isOrderHeld ? heldOrderHint() : null]);
  }

  #view(): Child[] {
    const { route, listRoute } = this.#navigation;
    const { groups, group, outline, absence, condition, isListComplete, nowMs } = this.#figures;
    if (groups !== null)
      return groupsView(
        this.#groupOrder.arrange(sorted(groups.groups, GROUP_KEYS, route)),
        groups.axis,
        route,
        nowMs,
        isListComplete,
      );
    if (group !== null) {
      this.#chart.show(group);
      return groupView(group, route, listRoute, nowMs, { chart: this.#chart, order: this.#partitionOrder });
    }
    if (outline !== null) return groupOutline(outline, listRoute, nowMs);
    if (route.group === null || absence === null) return this.#waiting();
    // A group that was missing before an outage may have been created since.
    return condition === 'live'
      ? missingGroup(route.group, listRoute)
      : unlistedGroup(route.group, listRoute);
  }

  #waiting(): Child[] {
    const { group } = this.#navigation.route;
    const { condition } = this.#figures;
    const text = ['lost', 'refused', 'unreachable'].includes(condition)
      ? emptyState('No figures yet.', 'They will appear as soon as they can be read.')
      : emptyState('Reading the cluster…', 'On a large cluster, this takes a few seconds.');
    return [
      group === null
        ? h('div.title', {}, h('div', {}, h('h1', {}, GROUPS_TITLE)))
        : groupTitle(group, this.#navigation.listRoute),
      h('div.panel.waiting', {}, text),
    ];
  }
}
