/**
 * A worker process that plays seeds on real servers, and starts a child process for each member. Its command-line
 * argument is the path of the bundled memberProgram.ts, which those child processes run.
 */
import { Player } from '../play/Player';
import { serveSeeds } from '../play/serveSeeds';
import type { World } from '../play/World';
import { kraftServers } from './kraftServers';
import { RealMember } from './RealMember';
import { realServers } from './realServers';
import { watchStalls } from './watchStalls';

const [, , program = ''] = process.argv;
const startMember: World['startMember'] = (plan, routes, record) =>
  new RealMember(program, plan, routes, record);

for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => process.exit(1));

serveSeeds('real', async (schedule, journal) => {
  const servers = await (schedule.kafka === '4' ? kraftServers(schedule) : realServers(schedule));
  using _watch = watchStalls('proxies', journal.record);
  await new Player(schedule, { servers, startMember }, journal).play();
});
