import type { EntryOf, History } from './History';

/** A seek or commit of an application. */
export interface Call extends EntryOf<'call'> {
  /** Infinite if it has not ended. */
  readonly endMs: number;
  readonly hasResolved: boolean;
  /** The code and message, if it has rejected. */
  readonly error: string | null;
  /** See the fact `call ended`. */
  readonly position: number | undefined;
}

export function callsOf(history: History): Call[] {
  const ends = new Map(history.all('call ended').map((end) => [`${end.member} ${end.id}`, end]));
  return history.all('call').map((call) => {
    const end = ends.get(`${call.member} ${call.id}`);
    const { atMs: endMs = Infinity, error = null, position } = end ?? {};
    return { ...call, endMs, hasResolved: end?.error === null, error, position };
  });
}
