/**
 * A worker process that plays seeds on embedded servers. The clock, sockets and random numbers are simulated, so a seed
 * always produces the same events.
 */
import crypto from 'node:crypto';
import dns from 'node:dns';
import net, { type ServerOpts, type TcpNetConnectOpts } from 'node:net';
import { setImmediate as nextTurn } from 'node:timers/promises';

import { randomOf } from '../../../support/randomOf';
import { isRetained, processListeners, recordCrashes } from '../member/processChecks';
import { watchEventLoop } from '../member/watchEventLoop';
import { redirect } from '../network/redirect';
import { isInScene } from '../plan/Schedule';
import type { Journal } from '../play/Journal';
import { Player } from '../play/Player';
import { serveSeeds } from '../play/serveSeeds';
import type { World } from '../play/World';
import { embeddedServers } from './embeddedServers';
import { ExitWarnings, NameLookUps, TimeSlicer } from './processWide';
import { recordDowngrades } from './recordDowngrades';
import { recordExpiry } from './recordExpiry';
import { SimulatedMember } from './SimulatedMember';
import { byName, listenAtBadPorts, SimulatedNames, type LookUpCallback } from './SimulatedNames';
import { SimulatedNetwork } from './SimulatedNetwork';
import { simulateTime } from './simulateTime';
import { Simulation } from './Simulation';

/**
 * The placeholder name under which crashes and leaks are recorded if the responsible member is unknown. That can happen
 * because all members share this process.
 */
const SOMEBODY = 'a member';
/**
 * Two out of every `SEEDS_PER_COLLECTION` seeds check for memory leaks. The check forces a garbage collection, which
 * also discards compiled code, so checking after every seed would triple the time of a run.
 */
const SEEDS_PER_COLLECTION = 500;

let simulation = new Simulation();
let network = new SimulatedNetwork(simulation);
let journal: Journal | undefined;

simulateTime(() => simulation);
Object.assign(net, {
  connect: (options: TcpNetConnectOpts) =>
    simulation.current.names?.connect(options.host ?? '', options.port, (port) =>
      network.connect({ ...options, port }),
    ) ?? network.connect(options),
  createServer: (options: ServerOpts, accept: () => void) => network.createServer(options, accept),
});
Object.assign(dns, {
  lookup: (host: string, _options: unknown, callback: LookUpCallback) =>
    simulation.current.names?.lookUp(host, callback),
});
// The ids of clusters and topics appear in the traces, so they must depend only on the seed.
Object.assign(crypto, {
  randomUUID: () => Array.from({ length: 32 }, () => Math.floor(Math.random() * 16).toString(16)).join(''),
});
Object.defineProperty(TimeSlicer, 'shared', { get: () => simulation.current.timeSlicer });
Object.defineProperty(ExitWarnings, 'shared', { get: () => simulation.current.exitWarnings });
Object.defineProperty(NameLookUps, 'shared', { get: () => simulation.current.lookUps });
redirect(() => simulation.current.routes);
recordCrashes((fact) => journal?.record({ member: SOMEBODY, ...fact }));
recordExpiry((fact) => journal?.record(fact));
recordDowngrades((fact) => journal?.record(fact));

const giveUp = serveSeeds('embedded', (schedule, next) => {
  journal = next;
  simulation = new Simulation();
  network = new SimulatedNetwork(simulation);
  Math.random = randomOf(schedule.seed);
  const members: SimulatedMember[] = [];
  let badPorts: ReturnType<typeof listenAtBadPorts> | undefined;
  const startMember: World['startMember'] = (plan, routes, record) => {
    const ports = 'name' in plan && isInScene(plan.name) ? undefined : badPorts;
    const names = ports && new SimulatedNames(simulation, ports, plan.seed, record);
    const settings = names ? byName(plan.settings) : plan.settings;
    const member = new SimulatedMember(simulation, { ...plan, settings }, { routes, names }, record);
    members.push(member);
    return member;
  };
  const listeners = processListeners();
  return simulation.run(async () => {
    if (schedule.hasNames === true) badPorts = listenAtBadPorts(network);
    await new Player(schedule, { servers: await embeddedServers(schedule), startMember }, next).play();
    await nextTurn();
    if (processListeners() > listeners)
      next.record({ type: 'leftover', member: SOMEBODY, what: 'a listener on the process' });
    if (
      [1, 4].includes(schedule.seed % SEEDS_PER_COLLECTION) &&
      isRetained(members.flatMap(({ remains }) => remains))
    ) {
      next.record({ type: 'leftover', member: SOMEBODY, what: 'its connector or a stream in memory' });
    }
  });
});

watchEventLoop((stack) => {
  journal?.record({ type: 'spin', member: SOMEBODY, stack });
  giveUp();
});
