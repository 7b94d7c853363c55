import { performance } from 'node:perf_hooks';
import { setTimeout as delay } from 'node:timers/promises';

import { silentLogger } from '../../../lib/common/logger';
import { ZookeeperSession, type SessionOptions } from '../../../lib/zookeeper/ZookeeperSession';
import { BUSY_MS } from '../waitFor';
import { reportFailure, runSubject, settled, type Outcomes } from './subject';

/** The options of this script, passed as JSON in its first argument. */
export interface SessionSubjectOptions {
  readonly servers: string;
  readonly chroot: string;
  readonly sessionTimeoutMs: number;
  /** The number of simultaneous sessions. */
  readonly slots: number;
}

/** How long this script uses each ZooKeeper session before closing it, even if requests are still pending. */
const LIFE_MS = 3000;
const OPEN_MS = 1000;
/** How long `ZookeeperSession.open` may take to give up after its connection timeout (`OPEN_MS`) has expired. */
const ABANDON_MS = 500;
/** How long closing a session may take before it is reported as a failure. */
const CLOSE_MS = 2000;
/**
 * The longest session timeout that the client may accept from a corrupted connect response. With a longer one, the
 * client would not notice a silent server, so the spec fails. The value is sixty times the timeout that the spec
 * requests, which is more than any real server grants.
 */
const MAX_GRANTED_MS = 60_000;

const options = JSON.parse(process.argv[2] ?? '{}') as SessionSubjectOptions;
const outcomes: Outcomes = {};
let isStopping = false;
let stop = (): void => undefined;
const stopping = new Promise<void>((resolve) => (stop = resolve));

const isText = (value: unknown): boolean => typeof value === 'string';

function sessionOptions(): SessionOptions {
  const { servers, chroot, sessionTimeoutMs } = options;
  return {
    servers,
    chroot,
    sessionTimeoutMs,
    connectionTimeoutMs: OPEN_MS,
    logger: silentLogger,
    onWatch: (path: unknown) => {
      if (!isText(path)) reportFailure(`onWatch was called with ${String(path)}`);
    },
    onState: () => undefined,
  };
}

/** Sends every kind of request at once, each with its own deadline. */
async function round(session: ZookeeperSession, slot: number): Promise<void> {
  const { timeoutMs } = session;
  if (timeoutMs > MAX_GRANTED_MS) reportFailure(`a session timeout of ${timeoutMs} ms was accepted`);
  const limitMs = timeoutMs + BUSY_MS;
  const home = `/corrupted/${slot}`;
  const call = <T>(
    what: string,
    work: () => Promise<T>,
    isRight?: (result: T) => boolean,
  ): Promise<unknown> => settled(what, limitMs, work, { outcomes, ...(isRight && { isRight }) });
  const isStat = (stat: { version: number; ephemeralOwner: string } | null): boolean =>
    stat === null || (Number.isInteger(stat.version) && isText(stat.ephemeralOwner));
  await Promise.all([
    call('exists', () => session.exists(home, { watch: true }), isStat),
    call('exists of an absent node', () => session.exists(`${home}/none`, { watch: true }), isStat),
    call(
      'read',
      () => session.read(home, { watch: true }),
      (node) => isStat(node) && (node === null || Buffer.isBuffer(node.data)),
    ),
    call(
      'children',
      () => session.children(home, { watch: true }),
      (names) => names === null || (Array.isArray(names) && names.every(isText)),
    ),
    call(
      'children of the parent',
      () => session.children('/corrupted'),
      (names) => names === null || names.every(isText),
    ),
    call('create', () => session.createWithParents(`${home}/e`, Buffer.from('1'), 'ephemeral'), isText),
    call('recreate', () => session.recreate(`${home}/e`, Buffer.from('2')), isText),
    call('write', () => session.write(home, Buffer.from(String(performance.now()))), isText),
    call('remove', () => session.remove(`${home}/e`), isText),
  ]);
}

async function live(slot: number): Promise<void> {
  while (!isStopping) {
    const session = await settled(
      'open',
      OPEN_MS + ABANDON_MS + BUSY_MS,
      () => ZookeeperSession.open(sessionOptions()),
      { outcomes },
    );
    if (session === undefined) continue;
    const requests = (async () => {
      while (session.state !== 'lost' && session.state !== 'closed') await round(session, slot);
    })();
    await Promise.race([requests, delay(LIFE_MS), stopping]);
    await settled('close', CLOSE_MS + BUSY_MS, () => session.close());
    await settled('the work of a closed session', BUSY_MS, () => requests);
  }
}

/** Checks that a new session works once the responses are no longer corrupted. Returns the results of its requests. */
async function checkHealthy(): Promise<unknown> {
  const session = await ZookeeperSession.open(sessionOptions());
  const path = '/corrupted/sound';
  const results = [
    await session.createWithParents(path, Buffer.from('1'), 'ephemeral'),
    await session.write(path, Buffer.from('2')),
    (await session.read(path))?.data.toString(),
    (await session.exists(path))?.ephemeralOwner === session.id,
    (await session.children('/corrupted'))?.includes('sound'),
    await session.remove(path),
    session.timeoutMs,
  ];
  await session.close();
  return results;
}

let living: Promise<unknown> = Promise.resolve();

runSubject({
  start: () => {
    living = Promise.all(Array.from({ length: options.slots }, (_, slot) => live(slot)));
    return Promise.resolve();
  },
  stop: async () => {
    isStopping = true;
    stop();
    await living;
    return outcomes;
  },
  sound: checkHealthy,
});
