import type { Socket } from 'node:net';
import { performance } from 'node:perf_hooks';

import { createClient, type Client } from 'node-zookeeper-client';

import { ZookeeperSession } from '../../../lib/zookeeper/ZookeeperSession';
import { cluster, zookeeper } from '../../support/cluster/useCluster';
import { addressOf } from '../../support/ensemble';
import type { SessionKey } from '../../support/proxy/zookeeperFrames';
import { report } from '../../support/report';
import { waitFor } from '../../support/waitFor';
import {
  addresses,
  homeOf,
  LIMIT,
  nodeOf,
  open,
  renewed,
  states,
  taps,
  useEnsemble,
} from '../support/ensembleSessions';

/** The connector's default. No test here waits for an expiry, and a short session would not survive a stalled process. */
const TIMEOUT_MS = 6000;

describe.each(['0.8.2.2', '3.9.1'])('a session on three ZooKeeper servers of Kafka %s', (kafka) => {
  useEnsemble(kafka);

  describe('that another client takes over', () => {
    it.each([
      { what: 'idle except for heartbeats', isBusy: false },
      { what: 'busy', isBusy: true },
    ])(
      'through another server recovers when $what, with the same id and nodes, and every request completes',
      async ({ isBusy }) => {
        const session = await open(addresses(), { sessionTimeoutMs: TIMEOUT_MS });
        const { id } = session;
        await session.create('/test/mine', Buffer.from('mine'), 'ephemeral');
        session.setHeartbeatPath('/test/mine');
        const node = await nodeOf(session);
        const work = isBusy ? busyWith(session) : undefined;
        const tookMs: number[] = [];
        for (let round = 0; round < 4; round += 1) {
          const home = await homeOf(session);
          states.length = 0;
          const stolenMs = performance.now();
          await steal(keyOf(session), (home % 3) + 1);
          await waitFor(() => states.join(' ').startsWith('suspended connected'), {
            ...LIMIT,
            intervalMs: 5,
            description: 'the recovered session',
          });
          tookMs.push(Math.round(performance.now() - stolenMs));
          await renewed(session);
          await homeOf(session);
          expect(states).toEqual(['suspended', 'connected']);
        }
        const rounds = await work?.stop();
        expect(session.id).toBe(id);
        expect(session.isValid).toBe(true);
        expect(await zookeeper.get('/test/mine')).toEqual(node);
        expect(await session.remove('/test/mine')).toBe('removed');
        report(`recovered after ${tookMs.join(' ')} ms${isBusy ? `, ${rounds} rounds of requests` : ''}`);
      },
    );

    it('through its current server survives', async () => {
      const session = await open(addresses(), { sessionTimeoutMs: TIMEOUT_MS });
      await session.create('/test/mine', Buffer.from('mine'), 'ephemeral');
      const node = await nodeOf(session);
      const work = busyWith(session);
      for (let round = 0; round < 4; round += 1) {
        await steal(keyOf(session), await homeOf(session));
        await renewed(session);
      }
      await homeOf(session);
      expect(await work.stop()).toBeGreaterThan(0);
      expect(states).not.toContain('lost');
      expect(await zookeeper.get('/test/mine')).toEqual(node);
    });
  });
});

function keyOf(session: ZookeeperSession): SessionKey {
  const key = taps.map(({ sessions: seen }) => seen.get(session.id)).find((found) => found !== undefined);
  if (key === undefined) throw new Error(`no tap has seen the key of ${session.id}`);
  return key;
}

/** Takes over the session through that server, then disconnects without closing the session. */
async function steal({ id, password }: SessionKey, server: number): Promise<void> {
  // The types of node-zookeeper-client lack these two options.
  const session = { sessionId: id, sessionPassword: password };
  const thief = createClient(addressOf(cluster, server), {
    sessionTimeout: TIMEOUT_MS,
    retries: 0,
    ...session,
  });
  const gone = new Promise<void>((resolve) => {
    thief.once('connected', () => {
      vanish(thief);
      resolve();
    });
  });
  thief.connect();
  await gone;
  expect(thief.getSessionId()).toEqual(id);
}

/** Sends different requests in parallel until it is stopped, and checks each result. */
function busyWith(session: ZookeeperSession): { stop(): Promise<number> } {
  const stopping = new AbortController();
  const loop = async (name: string): Promise<number> => {
    const path = `/test/${name}`;
    let rounds = 0;
    for (; !stopping.signal.aborted; rounds += 1) {
      expect(await session.create(path, Buffer.from('1'), 'ephemeral')).toBe('created');
      expect(await session.write(path, Buffer.from('2'))).toBe('written');
      expect(await session.read(path)).toMatchObject({
        data: Buffer.from('2'),
        ephemeralOwner: session.id,
      });
      expect(await session.children('/test')).toContain(name);
      expect(await session.remove(path)).toBe('removed');
    }
    return rounds;
  };
  const loops = Promise.all(['a', 'b', 'c', 'd'].map(loop));
  loops.catch(() => undefined); // stop() reports it
  return {
    stop: async () => {
      stopping.abort();
      return (await loops).reduce((sum, rounds) => sum + rounds, 0);
    },
  };
}

/** Destroys the client's socket and prevents it from reconnecting. */
function vanish(client: Client): void {
  const { connectionManager } = client as unknown as {
    connectionManager: { socket: Socket };
  };
  connectionManager.socket.removeAllListeners('close');
  connectionManager.socket.destroy();
}
