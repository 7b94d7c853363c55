import { setTimeout as delay } from 'node:timers/promises';

import { LoadCluster, TOPIC, type LoadSurroundings } from './LoadCluster';
import { LOAD } from './plan';
import type { ConnectionResult } from './results';

/**
 * Counts the connections that each client opens while it joins its group, in a steady state, and after one broker has
 * stopped. The cluster has two brokers with one partition each. All clients run at the same time.
 */
export async function measureConnections(surroundings: LoadSurroundings): Promise<ConnectionResult[]> {
  const { clients, windowMs } = surroundings.plan;
  await using cluster = await LoadCluster.start(surroundings, 2);
  const { servers, traffic } = cluster;
  await servers.createTopic(TOPIC, { partitions: 2 });
  // Run a throwaway group first, because the first group has to wait for the brokers to create the offsets topic.
  {
    await using first = cluster.startMember('connector', 'first', {});
    await cluster.untilFetching(first, 'first');
  }
  const settings = { 'metadata.max.age.ms': String(LOAD.metadataAgeMs) };
  const members = clients.map((client) => ({
    client,
    member: cluster.startMember(client, client, settings),
  }));
  const openedInWindow = async (): Promise<number[]> => {
    const before = clients.map((client) => traffic.connectionsOf(client).length);
    await delay(2 * windowMs);
    return clients.map((client, at) => traffic.connectionsOf(client).length - (before[at] ?? 0));
  };
  try {
    for (const { client, member } of members) await cluster.untilFetching(member, client);
    // Let the clients settle. Connections that they open for their first commit, heartbeat or metadata refresh belong
    // to joining, and must not be counted in the steady state.
    await delay(2 * LOAD.settleMs);
    const toJoin = clients.map((client) =>
      servers.brokers.map(({ id }) => {
        const all = traffic.connectionsOf(client).filter(({ brokerId }) => brokerId === id);
        const fetching = all.filter(({ fetches }) => fetches > 0).length;
        return { fetching, others: all.length - fetching };
      }),
    );
    const steady = await openedInWindow();
    await servers.stopBroker(2);
    // The stopped broker may have been a group's coordinator. Let the clients connect to the new one before counting.
    await delay(2 * LOAD.settleMs);
    const withoutLeader = await openedInWindow();
    return clients.map((client, at) => ({
      client,
      toJoin: toJoin[at] ?? [],
      steady: steady[at] ?? NaN,
      withoutLeader: withoutLeader[at] ?? NaN,
    }));
  } finally {
    for (const { member } of members) await member.process.kill();
  }
}
