import type { JuteReader } from '../protocol/JuteReader';
import type { JuteWriter } from '../protocol/JuteWriter';

/** The permission bits in the `perms` field of an ACL entry. */
export const PERMISSION = { read: 1, write: 2, create: 4, delete: 8, admin: 16 } as const;

/** A ZooKeeper identity, as held by an authenticated client or named in an ACL entry. */
export interface AccessId {
  readonly scheme: string;
  readonly id: string;
}

/** One entry of a znode's ACL. */
export interface AccessEntry extends AccessId {
  readonly perms: number;
}

/** An ACL entry as a client sent it, before validation. */
export interface RequestedEntry {
  readonly perms: number;
  readonly scheme: string | null;
  readonly id: string | null;
}

export const OPEN: readonly AccessEntry[] = [{ perms: 31, scheme: 'world', id: 'anyone' }];
export const READ_ONLY: readonly AccessEntry[] = [{ perms: PERMISSION.read, scheme: 'world', id: 'anyone' }];

export function readAccessList(request: JuteReader): readonly RequestedEntry[] | null {
  return request.listOrNull(() => ({
    perms: request.int32(),
    scheme: request.textOrNull(),
    id: request.textOrNull(),
  }));
}

export function writeAccessList(entries: readonly AccessEntry[], response: JuteWriter): void {
  response.list(entries, ({ perms, scheme, id }) => response.int32(perms).text(scheme).text(id));
}
