import { fixAccessList } from '../acl/access';
import { type RequestedEntry, PERMISSION, readAccessList } from '../acl/AccessEntry';
import type { JuteReader } from '../protocol/JuteReader';
import { ZookeeperError } from '../protocol/ZookeeperError';
import type { ZookeeperRelease } from '../protocol/ZookeeperRelease';
import type { Txn } from '../tree/DataTree';
import { requireParent, requireValid } from '../tree/paths';
import type { Transaction, WriteRequest } from '../tree/Transaction';
import { CONTAINER_OWNER, writeStat } from '../tree/TreeNode';

/**
 * The values of a create request's `flags` field. The two TTL modes are rejected, as they are by default on real
 * servers.
 */
export const FLAGS = {
  persistent: 0,
  ephemeral: 1,
  sequential: 2,
  ephemeralSequential: 3,
  container: 4,
  ttl: 5,
  ttlSequential: 6,
} as const;

/** The op codes that identify the result of a create in a multi response. */
const CREATED = 1;
const CREATED_WITH_STAT = 15;

const SEQUENCE_DIGITS = 10;

export interface CreateArguments {
  readonly path: string;
  readonly data: Buffer | null;
  readonly acl: readonly RequestedEntry[] | null;
  readonly flags: number;
}

type CreateKind = 'plain' | 'container';

/** Builds a create operation whose response contains only the path of the new znode. */
export function createRequest(args: CreateArguments): WriteRequest {
  return {
    type: 'create',
    path: args.path,
    data: args.data,
    resultType: CREATED,
    prepare: (transaction) => prepareCreate(args, 'plain', transaction),
    writeResult: ({ path }, response) => response.text(path),
  };
}

/** Builds a create operation whose response contains the path and the stat of the new znode. */
export function createWithStatRequest(args: CreateArguments, kind: CreateKind): WriteRequest {
  return {
    type: 'create',
    path: args.path,
    data: args.data,
    resultType: CREATED_WITH_STAT,
    prepare: (transaction) => prepareCreate(args, kind, transaction),
    writeResult: ({ path, stat }, response) => {
      response.text(path);
      if (stat !== null) writeStat(stat, response);
    },
  };
}

export function readCreate(request: JuteReader): CreateArguments {
  return {
    path: request.text(),
    data: request.bytesOrNull(),
    acl: readAccessList(request),
    flags: request.int32(),
  };
}

/**
 * Parses a createTTL request. The returned operation always fails, without checking the path. If the request's flags
 * select a TTL mode, the error is UNIMPLEMENTED, because real servers disable TTL znodes by default. With any other
 * flags, the error is BAD_ARGUMENTS.
 */
export function readCreateTtl(request: JuteReader): WriteRequest {
  const path = request.textOrNull() ?? '';
  const data = request.bytesOrNull();
  readAccessList(request);
  const flags = request.int32();
  request.int64();
  return {
    type: 'create',
    path,
    data,
    resultType: CREATED_WITH_STAT,
    prepare: ({ release }) => {
      requireFlags({ path, flags }, release);
      throw new ZookeeperError('BAD_ARGUMENTS', `a time to live with flags ${flags} for ${path}`);
    },
    writeResult: () => undefined,
  };
}

function isKnownFlag(flags: number, release: ZookeeperRelease): boolean {
  return flags >= 0 && flags <= (release === '3.4' ? FLAGS.ephemeralSequential : FLAGS.ttlSequential);
}

function prepareCreate(args: CreateArguments, kind: CreateKind, transaction: Transaction): Txn {
  const { release, author } = transaction;
  if (release === '3.8') requireFlags(args, release);
  const parentPath = requireParent(args.path);
  const acl = fixAccessList(args.acl, author.ids, release, args.path);
  const parent = transaction.node(parentPath);
  transaction.requireAccess(parent, PERMISSION.create, args.path);
  if (release === '3.4') requireFlags(args, release);
  const path = isSequential(args.flags) ? `${args.path}${sequenceOf(parent.createdChildren)}` : args.path;
  requireValid(path, release);
  if (transaction.find(path) !== undefined) throw new ZookeeperError('NODE_EXISTS', path);
  if (parent.owner !== 0n && parent.owner !== CONTAINER_OWNER) {
    throw new ZookeeperError('NO_CHILDREN_FOR_EPHEMERALS', path);
  }
  const owner = ownerOf(args.flags, kind, author.sessionId);
  transaction.prepare(parentPath, parent, {
    createdChildren: parent.createdChildren + 1,
    childCount: parent.childCount + 1,
  });
  transaction.prepare(path, { version: 0, aversion: 0, createdChildren: 0, childCount: 0, acl, owner });
  return { kind: 'create', path, data: args.data, acl, owner };
}

function requireFlags(
  { flags, path }: Pick<CreateArguments, 'flags' | 'path'>,
  release: ZookeeperRelease,
): void {
  if (!isKnownFlag(flags, release))
    throw new ZookeeperError('BAD_ARGUMENTS', `unknown flags ${flags} for ${path}`);
  if (flags >= FLAGS.ttl)
    throw new ZookeeperError('UNIMPLEMENTED', `cannot create ${path}: TTL nodes are not supported`);
}

function isSequential(flags: number): boolean {
  return flags === FLAGS.sequential || flags === FLAGS.ephemeralSequential;
}

function ownerOf(flags: number, kind: CreateKind, sessionId: bigint): bigint {
  if (kind === 'container') return CONTAINER_OWNER;
  return flags === FLAGS.ephemeral || flags === FLAGS.ephemeralSequential ? sessionId : 0n;
}

function sequenceOf(count: number): string {
  return String(count).padStart(SEQUENCE_DIGITS, '0');
}
