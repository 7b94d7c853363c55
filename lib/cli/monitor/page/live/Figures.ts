import {
  isFullyRead,
  type Events,
  type GroupRow,
  type GroupsView,
  type GroupView,
  type Status,
} from '../../views';
import type { Ending, FeedEvent } from './Feed';
import { Memory } from './Memory';

/**
 * The page warns that its data is late once the data is older than twice the server's update interval plus this margin.
 */
const LATE_MARGIN_MS = 15_000;

/**
 * How current the view is:
 *
 * - `live`: the latest poll has read everything in the view.
 * - `partial`: some groups cannot be listed, are old, or are partly read.
 * - `stale`: the server polls on time, but no figures in the view are from its latest poll.
 * - `late`: no poll has ended for too long (see `LATE_MARGIN_MS`).
 * - `unreachable`: the latest poll reached no broker, whether or not ZooKeeper answered.
 * - An `Ending`: the page has lost its connection to the server, or the password was rejected.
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
  readonly #memory = new Memory();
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
      this.#memory.takeList(event.data, this.#polledAtMs);
      this.#show();
    } else if (event.name === 'group') {
      this.#takeGroup(event.data);
      this.#show();
    }
    this.#recall();
  }

  selectGroup(name: string | null): void {
    this.#name = name;
    this.groups = this.group = this.outline = this.absence = null;
    this.#recall();
  }

  #takeGroup(data: Events['group']): void {
    if (data.exists) {
      this.absence = null;
      this.#memory.takeGroup(data, this.#polledAtMs);
    } else {
      this.absence = data.exists === null ? 'unlisted' : 'missing';
      if (this.#name !== null) this.#memory.takeMissing(this.#name, data, this.#polledAtMs);
    }
  }

  /** When the server's latest poll began. The server sends its status before each view. */
  get #polledAtMs(): number {
    return this.status?.readAtMs ?? this.nowMs;
  }

  /** Falls back on the last known figures if the server is unreachable, or has not read the cluster yet. */
  #recall(): void {
    const isDataComing = this.#ending === null && this.status?.readAtMs !== null;
    if (!this.hasView && !isDataComing) this.#show();
  }

  #show(): void {
    const name = this.#name;
    const list = name === null ? this.#memory.list : undefined;
    const group = name === null ? undefined : this.#memory.group(name);
    const row = name === null || group !== undefined ? undefined : this.#memory.row(name);
    this.groups = list?.view ?? null;
    this.group = group?.view ?? null;
    this.outline = row?.view ?? null;
    this.#readAtMs =
      this.absence === 'missing' ? this.#polledAtMs : ((list ?? group ?? row)?.readAtMs ?? null);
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
    const times = this.#rows.map(({ staleSinceMs }) => staleSinceMs ?? readAtMs);
    const oldestMs = Math.min(readAtMs, ...times);
    return { ms: this.nowMs - oldestMs, isMixed: times.some((ms) => ms > oldestMs) };
  }

  get condition(): Condition {
    if (this.#ending !== null) return this.#ending;
    if (this.status === null) return 'connecting';
    const { failure, readAtMs, intervalMs } = this.status;
    if (failure !== null) return 'unreachable';
    if (readAtMs === null) return 'reading';
    if (this.hasView && this.nowMs - readAtMs > 2 * intervalMs + LATE_MARGIN_MS) return 'late';
    if (this.absence === 'unlisted') return 'stale';
    if (!this.hasView) return 'connecting';
    const current = this.#rows.filter(({ staleSinceMs }) => staleSinceMs === null);
    if (this.unlisted.length === 0 && this.#rows.every(isFullyRead)) return 'live';
    return current.length > 0 ? 'partial' : 'stale';
  }

  /** The stores whose groups may be missing from the list. Empty on a group's page. */
  get unlisted(): GroupsView['unlisted'] {
    return this.groups?.unlisted ?? [];
  }

  /** True if the list shows all groups that exist now. */
  get isListComplete(): boolean {
    return this.unlisted.length === 0 && ['live', 'partial', 'stale'].includes(this.condition);
  }

  /** The summaries of the groups in the view. */
  get #rows(): readonly GroupRow[] {
    const selected = this.group?.summary ?? this.outline;
    return this.groups?.groups ?? (selected === null ? [] : [selected]);
  }
}
