import type { EntryOf, History, Period } from './History';

/** Much longer than the requests of a seek or commit take on a fast network. */
export const CALL_LIMIT_MS = 350;

/** A seek or commit of an application. */
export interface Call extends EntryOf<'call'> {
  /** Infinity if the call has not ended. */
  readonly endMs: number;
  readonly hasResolved: boolean;
  /** The code and message, if the call has rejected. */
  readonly error: string | null;
  /** See the fact `call ended`. */
  readonly position: number | undefined;
}

export type CommitCall = Call & { readonly request: { readonly kind: 'commit' } };

export function isCommit(call: Call): call is CommitCall {
  return call.request.kind === 'commit';
}

/** The member's calls of `commitOffsets` that ask for this offset. */
export function callsFor(
  history: History,
  { member, partition, offset }: Pick<EntryOf<'commit'>, 'member' | 'partition' | 'offset'>,
): Period[] {
  return history
    .of(member, 'call')
    .filter(({ request }) => request.kind === 'commit' && request.positions[partition] === offset)
    .map(({ id, atMs }) => ({
      fromMs: atMs,
      toMs: history.of(member, 'call ended').find((end) => end.id === id)?.atMs ?? Infinity,
    }));
}

export function callsOf(history: History): Call[] {
  const ends = new Map(history.all('call ended').map((end) => [`${end.member} ${end.id}`, end]));
  return history.all('call').map((call) => {
    const end = ends.get(`${call.member} ${call.id}`);
    const { atMs: endMs = Infinity, error = null, position } = end ?? {};
    return { ...call, endMs, hasResolved: end?.error === null, error, position };
  });
}
