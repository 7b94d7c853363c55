import type { Events, GroupRow, Status } from '../../views';
import type { Ending, FeedEvent } from './Feed';

/**
 * The page warns that its data is late once the data is older than twice the server's update interval plus this margin.
 */
const LATE_MARGIN_MS = 15_000;
/** How many visited groups are cached, to be shown while the server is unreachable. */
const KEPT_GROUPS = 10;

interface Kept<View> {
  readonly view: View;
  readonly readAtMs: number | null;
}

export type Condition = 'connecting' | 'reading' | 'live' | 'late' | 'unreachable' | Ending;

/** The data that the server has sent for the current view, and its age. */
export class Figures {
  status: Status | null = null;
  groups: Events['groups'] | null = null;
  group: Events['group'] | null = null;
  /**
   * The selected group's row from the cached list of groups. The page shows this summary when neither the server nor
   * the cache can provide the group's details. Null at all other times.
   */
  outline: GroupRow | null = null;
  /** The name of the group being shown, or null for the list of groups. */
  #name: string | null;
  #keptList: Kept<Events['groups']> | undefined;
  readonly #keptGroups = new Map<string, Kept<Events['group']>>();
  #ending: Ending | null = null;
  /** When the data was read from the cluster, converted to the browser's clock, which may differ from the server's. */
  #readAtMs: number | null = null;

  constructor(name: string | null) {
    this.#name = name;
  }

  take(event: FeedEvent): void {
    this.#ending = event.name === 'lost' || event.name === 'refused' ? event.name : null;
    if (event.name === 'groups') this.groups = event.data;
    if (event.name === 'group') this.group = event.data;
    this.#recall();
    if (event.name !== 'status') return;
    this.status = event.data;
    const { nowMs, readAtMs } = event.data;
    // `readAtMs` is null if the server has just restarted and has not read the cluster yet. Keep the previous time in
    // that case, because the page continues to show the previous data.
    if (readAtMs !== null) this.#readAtMs = Date.now() - (nowMs - readAtMs);
  }

  turnTo(name: string | null): void {
    const readAtMs = this.#readAtMs;
    if (this.groups !== null) this.#keptList = { view: this.groups, readAtMs };
    if (this.group !== null && this.#name !== null) {
      this.#keptGroups.delete(this.#name);
      this.#keptGroups.set(this.#name, { view: this.group, readAtMs });
      for (const old of [...this.#keptGroups.keys()].slice(0, -KEPT_GROUPS)) this.#keptGroups.delete(old);
    }
    this.#name = name;
    this.groups = this.group = this.outline = null;
    this.#recall();
  }

  /** Falls back on cached data, with its original age, if the server is unreachable or has no data yet. */
  #recall(): void {
    if (this.hasView || (this.#ending === null && this.status?.readAtMs !== null)) return;
    const list = this.#keptList;
    const kept = this.#name === null ? undefined : this.#keptGroups.get(this.#name);
    if (this.#name === null) this.groups = list?.view ?? null;
    else if (kept !== undefined) this.group = kept.view;
    else this.outline = list?.view.groups.find(({ group }) => group === this.#name) ?? null;
    this.#readAtMs = (kept ?? list)?.readAtMs ?? null;
  }

  get hasView(): boolean {
    return this.groups !== null || this.group !== null || this.outline !== null;
  }

  /** The age of the data being shown, or null if there is none. */
  get ageMs(): number | null {
    return this.#readAtMs === null || !this.hasView ? null : Date.now() - this.#readAtMs;
  }

  get condition(): Condition {
    if (this.#ending !== null) return this.#ending;
    if (this.status === null) return 'connecting';
    if (this.status.failure !== null) return 'unreachable';
    if (this.status.readAtMs === null) return 'reading';
    return (this.ageMs ?? 0) > 2 * this.status.intervalMs + LATE_MARGIN_MS ? 'late' : 'live';
  }
}
