import type { Events, Status } from '../../views';
import type { Ending, FeedEvent } from './Feed';

/** A round may take this much longer than two intervals before the figures count as late. */
const PATIENCE_MS = 15_000;

export type Condition = 'connecting' | 'reading' | 'live' | 'late' | 'unreachable' | Ending;

/** What the server has sent for the current view, and how old it is. */
export class Figures {
  status: Status | null = null;
  groups: Events['groups'] | null = null;
  group: Events['group'] | null = null;
  #ending: Ending | null = null;
  /** On the browser's clock, which may differ from the server's. */
  #readAtMs: number | null = null;

  take(event: FeedEvent): void {
    this.#ending = event.name === 'lost' || event.name === 'refused' ? event.name : null;
    if (event.name === 'groups') this.groups = event.data;
    if (event.name === 'group') this.group = event.data;
    if (event.name !== 'status') return;
    this.status = event.data;
    const { nowMs, readAtMs } = event.data;
    // A server that has just started again has no figures yet, and the page still shows the old ones.
    if (readAtMs !== null) this.#readAtMs = Date.now() - (nowMs - readAtMs);
  }

  forgetView(): void {
    this.groups = this.group = null;
  }

  get hasView(): boolean {
    return this.groups !== null || this.group !== null;
  }

  /** Null without figures. */
  get ageMs(): number | null {
    return this.#readAtMs === null || !this.hasView ? null : Date.now() - this.#readAtMs;
  }

  get condition(): Condition {
    if (this.#ending !== null) return this.#ending;
    if (this.status === null) return 'connecting';
    if (this.status.failure !== null) return 'unreachable';
    if (this.status.readAtMs === null) return 'reading';
    return (this.ageMs ?? 0) > 2 * this.status.intervalMs + PATIENCE_MS ? 'late' : 'live';
  }
}
