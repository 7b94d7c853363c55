/**
 * Runs one workload and prints its figures. The clock, sockets and random numbers are simulated, so every run has the
 * same figures.
 */
import net, { type ServerOpts, type TcpNetConnectOpts } from 'node:net';

import { TimeSlicer } from '../../../lib/stream/TimeSlicer';
import { randomOf } from '../../support/randomOf';
import { redirect } from '../schedules/network/redirect';
import { SimulatedNetwork } from '../schedules/simulated/SimulatedNetwork';
import { simulateTime } from '../schedules/simulated/simulateTime';
import { Simulation } from '../schedules/simulated/Simulation';
import { countRequests, type LargeGroup } from './largeGroup';
import { play } from './play';
import { playUneven, type UnevenWork } from './unevenWork';
import type { Workload } from './Workload';

const { workload, seed } = JSON.parse(process.argv[2] ?? '') as {
  workload: Workload | UnevenWork | LargeGroup;
  seed: number;
};
const simulation = new Simulation();
const network = new SimulatedNetwork(simulation);

simulateTime(() => simulation);
Object.assign(net, {
  connect: (options: TcpNetConnectOpts) => network.connect(options),
  createServer: (options: ServerOpts, accept: () => void) => network.createServer(options, accept),
});
// `redirect` normally routes connections through proxies. Here it has no proxies, and is called only so that
// `net.createConnection` and `net.connect(port, host)` also use the simulated network.
redirect(() => ({}));
Object.defineProperty(TimeSlicer, 'shared', { get: () => simulation.current.timeSlicer });
Math.random = randomOf(seed);

function playWorkload(): Promise<unknown> {
  if (typeof workload === 'string') return playUneven(simulation, workload, seed);
  if ('protocol' in workload) return countRequests(simulation, workload, seed);
  return play(simulation, workload, seed);
}

void simulation.run(async () => {
  process.stdout.write(JSON.stringify(await playWorkload()));
});
