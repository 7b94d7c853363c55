import { setTimeout as delay } from 'node:timers/promises';

import type { EmbeddedCluster } from '../../../lib/testing';
import { waitFor } from '../../support/waitFor';
import type { MeasuredMember } from './MeasuredMember';
import { COMPRESSED, LARGE } from './topics';

const OUTAGE_MS = 500;
/**
 * The soak test expires the members' sessions once in each cycle of three faults. For members that read the compressed
 * topic, it does so only once in this many cycles. That saves CPU time, because such a member must decompress 1.2 GB in
 * each new session.
 */
const COSTLY_EXPIRY_EVERY = 4;

/**
 * Causes one fault and ends it again. Depending on `round`, the fault is a restart of all servers, dropped connections
 * or expired sessions. Each fault breaks connections of every member.
 */
export async function causeFault(
  round: number,
  cluster: EmbeddedCluster,
  members: readonly MeasuredMember[],
): Promise<void> {
  const cycle = Math.floor(round / 3);
  if (round % 3 === 0) return restartServers(cluster, cycle);
  cluster.network.drop();
  if (round % 3 === 1) return;
  const expiring = members.filter(
    ({ plan }) => plan.topic !== COMPRESSED.name || cycle % COSTLY_EXPIRY_EVERY === 0,
  );
  await Promise.all(expiring.map((member) => expireSession(cluster, member)));
}

async function restartServers(cluster: EmbeddedCluster, cycle: number): Promise<void> {
  const ids = cluster.brokers.map(({ id }) => id);
  for (const id of ids) await cluster.stopBroker(id);
  await cluster.stopZookeeper();
  await delay(OUTAGE_MS);
  await cluster.startZookeeper();
  for (const id of ids) await cluster.startBroker(id);
  // Spread the partition leaders over the brokers, or one broker would lead all partitions after the restart.
  for (const { name, partitions } of [LARGE, COMPRESSED]) {
    for (let partition = 0; partition < partitions; partition += 1) {
      cluster.moveLeader(name, partition, ids[(partition + cycle) % ids.length] as number);
    }
  }
}

async function expireSession(cluster: EmbeddedCluster, member: MeasuredMember): Promise<void> {
  const { name, group, membership } = member.plan;
  const { sessionId, lostSessions } = await member.until('a session', ({ isRunning }) => isRunning);
  if (membership === 'zookeeper') {
    // On a busy machine, the session may just have expired by itself.
    if (cluster.sessions().some(({ id }) => id === sessionId)) cluster.expireSession(sessionId);
  } else {
    const silence = cluster.network.blackHole({ client: name });
    await waitFor(
      () => cluster.describeGroup(group).members.every(({ memberId }) => memberId !== sessionId),
      { description: `the end of the session of ${name}`, intervalMs: 200 },
    );
    cluster.network.drop({ client: name });
    silence.heal();
  }
  await member.until('the loss of the session', (now) => now.lostSessions > lostSessions);
}
