/**
 * Tests each network fault that is named on the command line: `inSwitch.ts DATA_DIRECTORY FAULT...`. run.ts starts this
 * program in the network namespace that holds the bridge between all test hosts, so that it can reach each of them.
 */
import { mkdir } from 'node:fs/promises';
import path from 'node:path';

import { errorText } from '../../../lib/common/errorText';
import { faultOf } from './faults';
import { Network } from './Network';
import { NetworkCluster } from './NetworkCluster';
import { play } from './play';

const [directory = '', ...names] = process.argv.slice(2);
const run = path.basename(directory);
const network = new Network(run);

/**
 * Tests a fault on a new cluster, so that a failed test cannot affect later tests. The faults also rely on the roles in
 * a new cluster: broker 1 is the controller, and broker 3 is the group coordinator.
 */
async function playOnNewCluster(name: string, logs: string): Promise<string[]> {
  await mkdir(logs, { recursive: true });
  await using cluster = new NetworkCluster(network, directory);
  await cluster.start();
  return await play(faultOf(name), { network, cluster, logs });
}

async function main(): Promise<number> {
  let failed = 0;
  for (const [index, name] of names.entries()) {
    const logs = path.resolve(__dirname, '../../../build/network', run, `${index + 1}-${name}`);
    console.log(`\n${name} (logs in ${path.relative('.', logs)})`);
    const failures = await playOnNewCluster(name, logs).catch((error: unknown) => [errorText(error)]);
    for (const failure of failures) console.log(`  FAILED ${failure}`);
    if (failures.length > 0) failed += 1;
  }
  console.log(`\n${names.length - failed} passed, ${failed} failed`);
  return failed === 0 ? 0 : 1;
}

void main().then((code) => process.exit(code));
