import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { parseArgs } from 'node:util';

import { errorText } from '../../../lib/common/errorText';
import { ClusterProcess } from '../../support/cluster/ClusterProcess';
import { isInPath, whatJavaLacks } from '../../support/cluster/javaTools';
import { runProgram } from '../runner/runProgram';
import { faultOf, FAULTS } from './faults';
import { Network } from './Network';
import { KAFKA } from './NetworkCluster';

const HELP = `Usage: npm run network -- [FAULT...]

Drops packets between real servers and members in network namespaces. Plays each fault as often
as it is named, or all of them once:

  ${Object.keys(FAULTS).join('\n  ')}

See docs/internals/contributing.md for more.`;

function whatLacks(): string | null {
  if (process.platform !== 'linux') return 'The network faults need Linux.';
  if (process.getuid?.() !== 0) return 'The network faults need root, to create network namespaces.';
  if (!isInPath('ip')) return '"ip" is not in PATH. Install it, e.g. "apt-get install iproute2".';
  if (!isInPath('nft')) return '"nft" is not in PATH. Install it, e.g. "apt-get install nftables".';
  return whatJavaLacks();
}

async function main(): Promise<void> {
  const { values, positionals } = parseArgs({
    options: { help: { type: 'boolean', short: 'h' } },
    allowPositionals: true,
  });
  if (values.help) {
    console.log(HELP);
    return;
  }
  const names = positionals.length > 0 ? positionals : Object.keys(FAULTS);
  for (const name of names) faultOf(name);
  const lack = whatLacks();
  if (lack !== null) throw new Error(lack);
  // Download the jars now, because Maven has no internet access from inside the namespaces.
  await ClusterProcess.prepare(KAFKA);

  const directory = mkdtempSync(path.join(tmpdir(), 'faults-'));
  const network = new Network(path.basename(directory));
  process.once('exit', () => rmSync(directory, { recursive: true, force: true, maxRetries: 3 }));
  network.create();
  const program = [
    process.execPath,
    ...process.execArgv,
    require.resolve('./inSwitch.ts'),
    directory,
    ...names,
  ];
  const hasPassed = await runProgram(
    'ip',
    ['netns', 'exec', network.namespaceOf('switch'), ...program],
    'SIGKILL',
    {},
  );
  process.exitCode = hasPassed ? 0 : 1;
}

for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => process.exit(1));
main().catch((error: unknown) => {
  console.error(errorText(error));
  process.exitCode = 2;
});
