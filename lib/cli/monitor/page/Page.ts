import type { GroupRow } from '../views';
import { h, type Child } from './dom/markup';
import { patch } from './dom/patch';
import { groupOutline, groupTitle, groupView, missingGroup } from './group/groupView';
import { LagChart } from './group/LagChart';
import { rowKeyOf, type Partition } from './group/partitions';
import { GROUPS_TITLE, groupsView } from './groups/groupsView';
import { GROUP_KEYS } from './groups/groupTable';
import { Feed } from './live/Feed';
import { Figures } from './live/Figures';
import { header, warnings } from './live/header';
import { Navigation } from './Navigation';
import { sorted } from './parts/sorting';
import { SteadyOrder } from './parts/SteadyOrder';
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
    setInterval(() => this.#drawFrame(), 1_000);
  }

  #follow(): Feed {
    return new Feed(this.#navigation.route.group, (event) => {
      const { hasView } = this.#figures;
      this.#figures.take(event);
      if (event.name === 'groups' || event.name === 'group' || !hasView) this.#draw();
      else this.#drawFrame();
    });
  }

  #navigate(): void {
    if (this.#navigation.route.group !== this.#feed.group) {
      this.#feed.end();
      this.#figures.turnTo(this.#navigation.route.group);
      this.#feed = this.#follow();
    }
    this.#draw();
  }

  #draw(): void {
    document.title = `${this.#navigation.route.group ?? GROUPS_TITLE} · zkconsumer`;
    patch(this.#content, this.#view());
    this.#drawFrame();
    if (this.#figures.hasView) this.#navigation.arrive();
  }

  /**
   * Renders the page header, and the warnings above the main content. This method runs every second, because the header
   * and the warnings show the age of the data.
   */
  #drawFrame(): void {
    const figures = this.#figures;
    const main = h(
      'main.stack',
      { 'data-condition': figures.condition },
      ...warnings(figures),
      this.#content,
    );
    patch(this.#root, [header(figures), main]);
  }

  #view(): Child[] {
    const { route } = this.#navigation;
    const { groups, group, outline, status } = this.#figures;
    const nowMs = status?.nowMs ?? Date.now();
    if (groups !== null)
      return groupsView(
        this.#groupOrder.arrange(sorted(groups.groups, GROUP_KEYS, route)),
        groups.axis,
        route,
        nowMs,
      );
    if (group === null) return outline === null ? this.#waiting() : groupOutline(outline, nowMs);
    if (!group.exists) return missingGroup(route.group ?? '');
    this.#chart.show(group);
    return groupView(group, route, nowMs, { chart: this.#chart, order: this.#partitionOrder });
  }

  #waiting(): Child[] {
    const { group } = this.#navigation.route;
    const { condition } = this.#figures;
    const text = ['lost', 'refused', 'unreachable'].includes(condition)
      ? emptyState('No figures yet.', 'They will appear as soon as they can be read.')
      : emptyState('Reading the cluster…', 'On a large cluster, this takes a few seconds.');
    return [
      group === null ? h('div.title', {}, h('div', {}, h('h1', {}, GROUPS_TITLE))) : groupTitle(group),
      h('div.panel.waiting', {}, text),
    ];
  }
}
