import type { OffsetsStorage } from '../../admin/types';
import { HISTORY_MS } from './Curve';
import { needsHelp, type GroupRow } from './views';

/*
 * Decides when the last known figures of a group are shown instead of those of a poll in an outage. The server applies
 * these rules to its polls. The browser applies them to what the server sends, because a server that has restarted
 * knows nothing from before the outage.
 */

/** True if a group that is missing from a list stays in it, because a store that knew it could not list its groups. */
export function staysListed(known: GroupRow, unlisted: readonly OffsetsStorage[], ageMs: number): boolean {
  return ageMs < HISTORY_MS && known.coverage.stores.some((store) => unlisted.includes(store));
}

/** True if the `known` figures stay, because the `next` ones lack a part of them. */
export function staysShown(known: GroupRow, next: GroupRow, ageMs: number): boolean {
  if (ageMs >= HISTORY_MS) return false;
  const { unread, gaps, logs } = next.coverage;
  if (known.coverage.stores.some((store) => unread.includes(store))) return true;
  // Without its members, a group loses its verdict, unless it is known to have stopped.
  if (known.members !== null && next.members === null && next.verdict === 'unknown') return true;
  // Old figures must not hide new trouble in the partitions that can still be read.
  return gaps.includes('logs') && logs < known.coverage.logs && (needsHelp(known) || !needsHelp(next));
}
