// Runs a recipe for exactly once. It prints a line just before it freezes, and when it starts to wait for a rebalance.
import { writeSync } from 'node:fs';
import { createRequire } from 'node:module';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';

import { ZookeeperConsumerConnector, type ConnectorSettings, type Message } from '../../../lib';
import { run } from '../../support/pageCode';
import { waitFor } from '../../support/waitFor';

export interface ExactlyOnceJob {
  readonly code: string;
  /** One of the benchmark's packages. */
  readonly library: string;
  readonly settings: ConnectorSettings;
  readonly brokers: readonly string[];
  /** Freezes in its first batch, and continues it as soon as it wakes up, or once it has the partition again. */
  readonly continues?: 'at once' | 'after joining again';
  /** The first batch with this input lasts until the member has given it up in a rebalance. */
  readonly outlastsRebalance?: string;
}

/**
 * The time of a batch with the input "slow": longer than the session, and than the interval of the offsets' refresh.
 */
const SLOW_MS = 7_000;

const { code, library, settings, brokers, continues, outlastsRebalance } = JSON.parse(
  process.argv[2] ?? '',
) as ExactlyOnceJob;
let mustFreeze = continues !== undefined;
let mustOutlast = outlastsRebalance !== undefined;
let assignments = 0;
let rebalances = 0;

class Connector extends ZookeeperConsumerConnector {
  constructor(given: ConnectorSettings) {
    super(given);
    this.on('rebalance:finished', ({ changed, owned }) => {
      rebalances += 1;
      if (changed && owned.length > 0) assignments += 1;
    });
    process.stdin.on('end', () => void this.shutdown()).resume();
  }
}

async function transform(messages: readonly Message[]): Promise<unknown[]> {
  if (mustFreeze) {
    mustFreeze = false;
    const before = assignments;
    writeSync(1, 'frozen\n');
    process.kill(process.pid, 'SIGSTOP');
    if (continues === 'after joining again')
      await waitFor(() => assignments > before, { description: 'the partition' }).catch(() =>
        process.exit(2),
      );
  }
  const has = (input?: string): boolean => messages.some(({ value }) => String(value) === input);
  if (has('slow')) await sleep(SLOW_MS);
  if (mustOutlast && has(outlastsRebalance)) {
    mustOutlast = false;
    const before = rebalances;
    writeSync(1, 'waiting\n');
    await waitFor(() => rebalances > before, { description: 'a rebalance' }).catch(() => process.exit(2));
  }
  return messages.map(({ value }) => value);
}

const load = createRequire(path.resolve('bench/package.json'));
const { Kafka, Admin, Producer } = load(library) as Record<string, unknown>;
void run(code, {
  ZookeeperConsumerConnector: Connector,
  Kafka,
  Admin,
  Producer,
  settings,
  brokers,
  transform,
});
