import { spawn } from 'node:child_process';
import { createServer, type AddressInfo, type Server } from 'node:net';

import type { SessionState } from '../../../lib/common/lease';
import { silentLogger } from '../../../lib/common/logger';
import { ZookeeperSession, type SessionOptions } from '../../../lib/zookeeper/ZookeeperSession';
import { SHORT_SESSIONS } from '../../support/cluster/TestCluster';
import { cluster, useCluster, zookeeper } from '../../support/cluster/useCluster';
import { FaultProxy } from '../../support/proxy/FaultProxy';
import { WAIT_LIMIT_MS, waitFor } from '../../support/waitFor';
import { realMs } from '../../support/withoutStalls';

const CHROOT = '/kafka';
export const SESSION_TIMEOUT_MS = 4_000;

export let proxy: FaultProxy;
/** The timeout of the session under test. */
export let states: { readonly state: SessionState; readonly atMs: number }[];
export let watches: string[];
export const sessions: ZookeeperSession[] = [];

/** Opens sessions through a new proxy for each test. */
export function useSessions(): void {
  // Many specs wait until a session expires.
  useCluster({ kafka: '0.8.2.2', brokers: 0, chroot: CHROOT, zookeeperProperties: SHORT_SESSIONS });

  beforeEach(async () => {
    states = [];
    watches = [];
    proxy = await FaultProxy.to(server());
  });

  afterEach(async () => {
    proxy.heal();
    await Promise.all(sessions.splice(0).map((session) => session.close()));
    await proxy[Symbol.asyncDispose]();
    await zookeeper.removeRecursive('/test');
  });
}

export function server(): { readonly host: string; readonly port: number } {
  const [only] = cluster.zookeeperServers;
  if (!only) throw new Error('no server');
  return only;
}

export function options(changes: Partial<SessionOptions> = {}): SessionOptions {
  return {
    servers: proxy.address,
    chroot: CHROOT,
    sessionTimeoutMs: SESSION_TIMEOUT_MS,
    connectionTimeoutMs: 5_000,
    logger: silentLogger,
    onWatch: (path) => watches.push(path),
    onState: (state) => states.push({ state, atMs: performance.now() }),
    ...changes,
  };
}

export async function open(changes: Partial<SessionOptions> = {}): Promise<ZookeeperSession> {
  const session = await ZookeeperSession.open(options(changes));
  sessions.push(session);
  return session;
}

export async function reached(state: SessionState): Promise<number> {
  const found = await waitFor(() => states.find((entry) => entry.state === state), {
    description: `state ${state}`,
  });
  return found.atMs;
}

export async function watched(path: string): Promise<void> {
  await waitFor(() => watches.includes(path), { description: `watch on ${path}` });
}

/** Resolves when the session's lease has been renewed after this call. */
export async function untilRenewed(session: ZookeeperSession): Promise<void> {
  const before = session.validUntilMs;
  await waitFor(() => session.validUntilMs > before, { description: 'the next renewal', intervalMs: 2 });
}

export async function elapsedMs(work: () => Promise<unknown>): Promise<number> {
  const start = realMs();
  await work();
  return realMs() - start;
}

/** A server that accepts connections and never responds. */
export async function muteServer(): Promise<{ readonly server: Server; readonly address: string }> {
  const server = createServer((socket) => socket.on('error', () => undefined).resume());
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  return { server, address: `127.0.0.1:${(server.address() as AddressInfo).port}` };
}

interface Run {
  /** Null if it did not end by itself. */
  readonly code: number | null;
  readonly lines: readonly string[];
}

/** Longer than a spec waits for anything. So no stall ends the session, and a leftover timer makes `runAlone` fail. */
export const MINUTE = { sessionTimeoutMs: 40_000, connectionTimeoutMs: 60_000 };

/** Runs the body of an async function in a separate process, which must end by itself. */
export async function runAlone(body: string): Promise<Run> {
  const program = `
    const { ZookeeperSession } = require('./lib/zookeeper/ZookeeperSession.ts');
    const { silentLogger } = require('./lib/common/logger.ts');
    const options = { ...${JSON.stringify(options(MINUTE))}, logger: silentLogger, onWatch() {}, onState() {} };
    (async () => { ${body} })();`;
  const child = spawn(process.execPath, ['--require', 'tsx/cjs', '--eval', program]);
  const lines: string[] = [];
  for (const stream of [child.stdout, child.stderr]) {
    stream.setEncoding('utf8').on('data', (text: string) => {
      lines.push(...text.trim().split('\n'));
    });
  }
  const timer = setTimeout(() => child.kill('SIGKILL'), WAIT_LIMIT_MS);
  const code = await new Promise<number | null>((resolve) => child.on('close', resolve));
  clearTimeout(timer);
  return { code, lines };
}
