import { setTimeout as sleep } from 'node:timers/promises';

import { nowMs } from '../check/History';
import { Gateway } from '../network/Gateway';
import type { CommandPlan, Fault, Settings } from '../plan/Schedule';
import type { Journal } from './Journal';
import type { World } from './World';

/** How long a migration command may run before it counts as hanging. This is many times the command's own timeouts. */
const LIMIT_MS = 120_000;
const POLL_MS = 20;

/** Runs a migration command (`switch`, `back` or `finish`) in a process of its own, until it ends or is killed. */
export async function playCommand(
  command: CommandPlan & Fault,
  settings: Settings,
  world: World,
  { record }: Journal,
): Promise<void> {
  const { member, isKilled, forMs, latency } = command;
  const { zookeeperServers, brokers } = world.servers.cluster;
  const gateway = new Gateway(command, (fact) => record({ member, ...fact }));
  const routes = await gateway.open([...zookeeperServers, ...brokers]);
  const process = world.startMember({ ...command, settings }, routes, (fact, atMs) =>
    record({ member, ...fact }, atMs),
  );
  if (isKilled) {
    // A real process takes a while to start, so count `forMs` from its first ZooKeeper session.
    while (!process.hasEnded && gateway.sessions('zookeeper').length === 0) await sleep(1);
    await sleep(forMs);
  } else {
    for (const lastMs = nowMs() + LIMIT_MS; !process.hasEnded && nowMs() < lastMs;) await sleep(POLL_MS);
    if (!process.hasEnded) record({ type: 'leftover', member, what: 'a process that does not end' });
  }
  await process.kill();
  await sleep(latency.frameMs + latency.writeMs + POLL_MS); // lets the command's last request arrive
  await gateway.close();
}
