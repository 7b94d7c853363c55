/**
 * Shows how the members of a group share a topic on an embedded cluster, or with --migrate how they move to the brokers'
 * coordinator, or with --page the page of `zkconsumer monitor`. It checks each claim that it prints, needs only Node, and
 * leaves no files or processes behind, even after Ctrl-C.
 */
import { parseArgs } from 'node:util';

import { DemoGroup } from './demo/DemoGroup';
import { messageOf } from './demo/messageOf';
import { tellMigration } from './demo/migrationSteps';
import { tellPage } from './demo/pageSteps';
import { Screen } from './demo/Screen';
import { Shop } from './demo/Shop';
import { tell } from './demo/steps';

const HELP = `Runs a consumer group on an embedded cluster, and checks each claim that it prints.

  npm run demo                 members share a topic, crash and leave
  npm run demo -- --migrate    a running group moves from ZooKeeper to the coordinator, and back
  npm run demo -- --page       five groups on the page of zkconsumer monitor, until Ctrl-C
  npm run demo -- --help       print this text
`;

async function main(): Promise<void> {
  let options;
  try {
    options = parseArgs({
      options: {
        migrate: { type: 'boolean' },
        page: { type: 'boolean' },
        help: { type: 'boolean', short: 'h' },
      },
    }).values;
    if (options.migrate && options.page) throw new Error('Give --migrate or --page, not both');
  } catch (error) {
    process.stderr.write(`${messageOf(error)}\n\n${HELP}`);
    process.exitCode = 2;
    return;
  }
  if (options.help) process.stdout.write(HELP);
  else if (options.page) await run(new Shop(), tellPage);
  else await run(new DemoGroup(), options.migrate ? tellMigration : tell);
}

async function run<Stage extends { stop(): Promise<void> }>(
  stage: Stage,
  steps: (stage: Stage, screen: Screen) => Promise<void>,
): Promise<void> {
  const screen = new Screen(process.stdout);
  const interrupted = new Promise<number>((resolve) => {
    process.on('SIGINT', () => resolve(130));
    process.on('SIGTERM', () => resolve(143));
    // The reader of a pipe has exited, for example `head`.
    process.stdout.on('error', () => resolve(1));
  });
  try {
    const end = await Promise.race([steps(stage, screen), interrupted]);
    screen.still();
    if (end !== undefined) console.error('\nInterrupted: stopping everything.');
    process.exitCode = end ?? 0;
  } catch (error) {
    screen.still();
    console.error(`\nThe demo failed. ${messageOf(error)}`);
    process.exitCode = 1;
  } finally {
    await stage.stop();
  }
  // After an interruption, a step may still be waiting for something that will never happen.
  if (process.exitCode !== 0) process.exit();
}

void main();
