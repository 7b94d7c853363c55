import type { EntryOf, History, Period } from './History';

/** A seek or commit that lasts longer than this counts as slow. On a fast network, its requests take far less time. */
export const CALL_LIMIT_MS = 350;

/** One seek or `commitOffsets` call that a member's application has made, with its outcome. */
export interface Call extends EntryOf<'call'> {
  /** When the call resolved or rejected; Infinity if it did neither. */
  readonly endMs: number;
  readonly hasResolved: boolean;
  /** The error's code and message if the call has rejected; otherwise null. */
  readonly error: string | null;
  /** The partition's position after the call, if the call named a single partition that the member still owns. */
  readonly position: number | undefined;
}

export type CommitCall = Call & { readonly request: { readonly kind: 'commit' } };

export function isCommit(call: Call): call is CommitCall {
  return call.request.kind === 'commit';
}

/**
 * The start and end time of each `commitOffsets` call in which the member asked to store this offset for the partition.
 */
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
