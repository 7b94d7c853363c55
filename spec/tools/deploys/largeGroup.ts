import { setTimeout as sleep } from 'node:timers/promises';

import { EmbeddedCluster } from '../../../lib/testing';
import { fourLetterWord } from '../../support/fourLetterWord';
import type { Simulation } from '../schedules/simulated/Simulation';
import { Service, TOPIC } from './Service';

/**
 * How long to wait before reading ZooKeeper's request counter. Another rebalance can begin even after all partitions
 * have an owner, and this wait lets it finish.
 */
const SETTLE_MS = 1_000;

export interface LargeGroup {
  readonly protocol: 'eager' | 'cooperative';
  readonly members: number;
  readonly partitions: number;
}

/** How many requests, including heartbeats, the whole group sends to ZooKeeper while a member joins or leaves. */
export interface RequestCounts {
  readonly join: number;
  readonly leave: number;
}

/** Counts the requests to ZooKeeper while one member joins an idle group, and then while another one leaves. */
export async function countRequests(
  simulation: Simulation,
  { protocol, members, partitions }: LargeGroup,
  seed: number,
): Promise<RequestCounts> {
  const cluster = await EmbeddedCluster.start({ seed, kafka: '3.9', topics: { [TOPIC]: partitions } });
  const [server] = cluster.zookeeperServers;
  if (server === undefined) throw new Error('The cluster has no ZooKeeper');
  const service = new Service(simulation, cluster.zookeeperConnect, partitions, (stream) =>
    stream.forEach(() => undefined),
  );
  const start = (number: number): Promise<void> =>
    service.startMember({
      // Each new member's id sorts before all earlier ids, so that nearly all partitions move when the member joins.
      'consumer.id': `member-${999 - number}`,
      'rebalance.protocol': protocol,
      // Keeps the members' periodic metadata checks out of the request counts.
      'metadata.max.age.ms': 3_600_000,
    });
  const received = async (): Promise<number> => {
    await sleep(SETTLE_MS);
    return Number(/^Received: (\d+)$/m.exec(await fourLetterWord(server, 'srvr'))?.[1]);
  };

  await Promise.all(Array.from({ length: members }, (_, number) => start(number)));
  const atStart = await received();
  await start(members);
  const afterJoin = await received();
  await service.stopOldest();
  return { join: afterJoin - atStart, leave: (await received()) - afterJoin };
}
