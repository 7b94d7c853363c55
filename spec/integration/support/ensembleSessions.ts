import { performance } from 'node:perf_hooks';

import type { SessionState } from '../../../lib/common/lease';
import { silentLogger } from '../../../lib/common/logger';
import { ZookeeperSession, type SessionOptions } from '../../../lib/zookeeper/ZookeeperSession';
import { SHORT_SESSIONS } from '../../support/cluster/TestCluster';
import { cluster, useCluster, zookeeper } from '../../support/cluster/useCluster';
import type { ZookeeperNodeState } from '../../support/cluster/ZookeeperAdmin';
import { serversWith } from '../../support/ensemble';
import { MORE_WORDS } from '../../support/fourLetterWord';
import { ZookeeperTap } from '../../support/proxy/ZookeeperTap';
import { waitFor } from '../../support/waitFor';

const CHROOT = '/kafka';
export const LIMIT = { timeoutMs: 90_000 };

/** One tap for each server, in the same order. */
export let taps: ZookeeperTap[];
/** The states that the sessions of the current test have entered. */
export let states: SessionState[];
const sessions: ZookeeperSession[] = [];

/** Three ZooKeeper servers without brokers. */
export function useEnsemble(kafka: string): void {
  useCluster({
    kafka,
    zookeepers: 3,
    brokers: 0,
    chroot: CHROOT,
    // Some tests count connection attempts, whose back-off depends on the session timeout. One waits for an
    // expiry.
    zookeeperProperties: { ...MORE_WORDS, ...SHORT_SESSIONS },
  });

  beforeAll(async () => {
    taps = await Promise.all([1, 2, 3].map((server) => ZookeeperTap.start(cluster, server)));
    await zookeeper.mkdirp('/test');
  });

  afterAll(() => Promise.all(taps.map((tap) => tap[Symbol.asyncDispose]())));

  beforeEach(() => {
    states = [];
  });

  afterEach(async () => {
    await Promise.all(sessions.splice(0).map((session) => session.close()));
  });
}

export function options(servers: string, changes: Partial<SessionOptions> = {}): SessionOptions {
  return {
    servers,
    chroot: CHROOT,
    sessionTimeoutMs: 2000,
    connectionTimeoutMs: 5000,
    logger: silentLogger,
    onWatch: () => undefined,
    onState: (state) => states.push(state),
    ...changes,
  };
}

export async function open(
  servers: string,
  changes: Partial<SessionOptions> = {},
): Promise<ZookeeperSession> {
  const session = await ZookeeperSession.open(options(servers, changes));
  sessions.push(session);
  return session;
}

export const addresses = (): string => taps.map(({ proxy }) => proxy.address).join(',');
export const openCount = (): number => taps.reduce((sum, tap) => sum + tap.proxy.openCount, 0);

/** The number of the server that the session is connected to. */
export function homeOf(session: ZookeeperSession): Promise<number> {
  return waitFor(
    async () => {
      const servers = await serversWith(cluster, session.id);
      return servers.length === 1 && openCount() === 1 && session.state === 'connected' && servers[0];
    },
    { ...LIMIT, description: 'exactly one connection' },
  );
}

/**
 * Resolves when the lease has been renewed twice from now on. Only the second heartbeat is certain to have been sent
 * after this call.
 */
export async function renewed(session: ZookeeperSession): Promise<void> {
  const atMs = performance.now();
  await waitFor(() => session.validUntilMs > atMs + session.timeoutMs, {
    ...LIMIT,
    description: 'a later renewal',
    details: () => `The session is ${session.state}. ${session.error?.message ?? ''}`,
  });
}

/** The session's node, as soon as the server used by the spec has it as well. */
export function nodeOf(session: ZookeeperSession): Promise<ZookeeperNodeState> {
  return waitFor(
    async () => {
      const node = await zookeeper.get('/test/mine');
      return node?.ephemeralOwner === session.id && node;
    },
    { ...LIMIT, description: 'the ephemeral node' },
  );
}
