import { EVENTS_PATH, STATUS_INTERVAL_MS } from '../../views';
import { queryOf, routeTo } from '../route';
import { readEvents, type ServerEvent } from './readEvents';

const SILENCE_MS = 3 * STATUS_INTERVAL_MS;
const FIRST_PAUSE_MS = 500;
const LONGEST_PAUSE_MS = 5_000;

/** Why a connection ended: `refused` if the server rejected the password, and `lost` for any other reason. */
export type Ending = 'lost' | 'refused';

export type FeedEvent = ServerEvent | { readonly name: Ending };

type State =
  /** Connected. The timer closes the connection if no event arrives in time. */
  | { readonly name: 'listening'; readonly connection: AbortController; readonly timer: number }
  /** Waiting to reconnect. The timer starts the next attempt. */
  | { readonly name: 'waiting'; readonly timer: number }
  | { readonly name: 'closed' };

/** Receives the server's events for one view. It reconnects automatically, even after the password was rejected. */
export class Feed {
  readonly group: string | null;
  readonly #onEvent: (event: FeedEvent) => void;
  readonly #ended = new AbortController();
  #state: State = { name: 'closed' };
  #pauseMs = FIRST_PAUSE_MS;

  constructor(group: string | null, onEvent: (event: FeedEvent) => void) {
    this.group = group;
    this.#onEvent = onEvent;
    document.addEventListener('visibilitychange', () => this.#connect(), { signal: this.#ended.signal });
    this.#connect();
  }

  end(): void {
    this.#ended.abort();
    this.#close();
  }

  #connect(): void {
    this.#close();
    // Do not connect while the tab is hidden. Each tab would hold a connection open, and browsers allow only six
    // connections to a server across all tabs.
    if (document.hidden) return;
    void this.#read(new AbortController());
  }

  async #read(connection: AbortController): Promise<void> {
    this.#listen(connection);
    const path = `.${EVENTS_PATH}${queryOf(routeTo(this.group))}`;
    let ending: Ending = 'lost';
    for await (const event of readEvents(path, connection.signal, () => (ending = 'refused'))) {
      this.#pauseMs = FIRST_PAUSE_MS;
      this.#listen(connection);
      this.#onEvent(event);
    }
    if (!connection.signal.aborted) this.#lose(ending);
  }

  #listen(connection: AbortController): void {
    if (this.#state.name === 'listening') clearTimeout(this.#state.timer);
    this.#state = {
      name: 'listening',
      connection,
      timer: window.setTimeout(() => this.#lose('lost'), SILENCE_MS),
    };
  }

  #lose(ending: Ending): void {
    this.#close();
    this.#state = { name: 'waiting', timer: window.setTimeout(() => this.#connect(), this.#pauseMs) };
    this.#pauseMs = Math.min(2 * this.#pauseMs, LONGEST_PAUSE_MS);
    this.#onEvent({ name: ending });
  }

  #close(): void {
    if (this.#state.name === 'listening') this.#state.connection.abort();
    if (this.#state.name !== 'closed') clearTimeout(this.#state.timer);
    this.#state = { name: 'closed' };
  }
}
