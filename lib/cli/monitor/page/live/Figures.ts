import type { GroupRow, GroupsView, GroupView, Status } from '../../views';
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

/**
 * How current the view is. With `partial` and `stale`, the server polls on time, but cannot read some or all of the
 * groups in the view.
 */
export type Condition =
  'connecting' | 'reading' | 'live' | 'partial' | 'stale' | 'late' | 'unreachable' | Ending;

/** The data that the server has sent for the current view, and its age. */
export class Figures {
  status: Status | null = null;
  groups: GroupsView | null = null;
  group: GroupView | null = null;
  /**
   * The selected group's row from the cached list of groups. The page shows this summary when neither the server nor
   * the cache can provide the group's details. Null at all other times.
   */
  outline: GroupRow | null = null;
  /**
   * Why the server has sent no details of the selected group: it is `missing` from the complete list of groups, or
   * `unlisted` because that list is incomplete.
   */
  absence: 'missing' | 'unlisted' | null = null;
  /** The name of the group being shown, or null for the list of groups. */
  #name: string | null;
  #keptList: Kept<GroupsView> | undefined;
  readonly #keptGroups = new Map<string, Kept<GroupView>>();
  #ending: Ending | null = null;
  /** When the poll that produced the view began, on the server's clock. */
  #readAtMs: number | null = null;
  /** How far the server's clock is ahead of the browser's. */
  #skewMs = 0;

  constructor(name: string | null) {
    this.#name = name;
  }

  take(event: FeedEvent): void {
    this.#ending = event.name === 'lost' || event.name === 'refused' ? event.name : null;
    if (event.name === 'status') {
      this.status = event.data;
      this.#skewMs = event.data.nowMs - Date.now();
    } else if (event.name === 'groups') {
      this.groups = event.data;
      this.#readAtMs = this.status?.readAtMs ?? null;
    } else if (event.name === 'group' && event.data.exists === null) {
      // Keep the previous figures and their age. A server that has restarted during an outage has no newer ones.
      this.absence = 'unlisted';
    } else if (event.name === 'group') {
      this.group = event.data.exists ? event.data : null;
      this.outline = null;
      this.absence = event.data.exists ? null : 'missing';
      this.#readAtMs = this.status?.readAtMs ?? null;
    }
    this.#recall();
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
    this.groups = this.group = this.outline = this.absence = null;
    this.#recall();
  }

  /** Falls back on cached data, with its original age, if the server is unreachable or has no data for the view. */
  #recall(): void {
    const isDataComing = this.#ending === null && this.status?.readAtMs !== null && this.absence === null;
    if (this.hasView || isDataComing) return;
    const list = this.#keptList;
    const kept = this.#name === null ? undefined : this.#keptGroups.get(this.#name);
    if (this.#name === null) this.groups = list?.view ?? null;
    else if (kept !== undefined) this.group = kept.view;
    else this.outline = list?.view.groups.find(({ group }) => group === this.#name) ?? null;
    this.#readAtMs = (kept ?? list)?.readAtMs ?? null;
  }

  get hasView(): boolean {
    return this.groups !== null || this.#rows.length > 0 || this.absence === 'missing';
  }

  /** The time on the server's clock. It advances even without a connection. */
  get nowMs(): number {
    return Date.now() + this.#skewMs;
  }

  /** The age of the oldest figures in the view, and whether others are newer. Null if there are no figures. */
  get age(): { readonly ms: number; readonly isMixed: boolean } | null {
    const readAtMs = this.#readAtMs;
    if (readAtMs === null || !this.hasView) return null;
    const times = new Set(this.#rows.map(({ staleSinceMs }) => staleSinceMs ?? readAtMs));
    return { ms: this.nowMs - Math.min(readAtMs, ...times), isMixed: times.size > 1 };
  }

  get condition(): Condition {
    if (this.#ending !== null) return this.#ending;
    if (this.status === null) return 'connecting';
    const { failure, readAtMs, intervalMs } = this.status;
    if (failure !== null) return 'unreachable';
    if (readAtMs === null) return 'reading';
    if (this.hasView && this.nowMs - readAtMs > 2 * intervalMs + LATE_MARGIN_MS) return 'late';
    if (this.absence === 'unlisted') return 'stale';
    const stale = this.#rows.filter(({ staleSinceMs }) => staleSinceMs !== null).length;
    if (stale === 0) return 'live';
    return stale < this.#rows.length ? 'partial' : 'stale';
  }

  /** The summaries of the groups in the view. */
  get #rows(): readonly GroupRow[] {
    const selected = this.group?.summary ?? this.outline;
    return this.groups?.groups ?? (selected === null ? [] : [selected]);
  }
}
