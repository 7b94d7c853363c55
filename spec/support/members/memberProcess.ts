import { appendFileSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { setTimeout as delay } from 'node:timers/promises';
import { inspect } from 'node:util';

import {
  ConnectorError,
  ZookeeperConsumerConnector,
  type ConnectorSettings,
  type ConnectorEvents,
  type Logger,
  type MigrationPhase,
} from '../../../lib';
import { EVENT_NAMES } from '../../../lib/common/events';
import { subscribe, type MemberSubscription } from './subscription';

/** The options of this script, passed as JSON in its first argument. */
export type MemberProcessOptions = MemberSubscription & {
  readonly config: ConnectorSettings;
  /** How long to wait after each message, to simulate processing. */
  readonly workMs: number;
  readonly logFile?: string | undefined;
};

/**
 * The places at which the process can suspend itself:
 *
 * - 'in the loop body': after it has received a message, and before it asks for the next one
 * - 'between two turns': between two turns of the event loop
 * - 'in the phase …': as soon as the connector reports that migration phase
 */
export type StopPlace = 'in the loop body' | 'between two turns' | `in the phase ${MigrationPhase}`;

/** A report to the parent process, printed as one line of JSON on stdout. */
export type MemberProcessLine =
  | { readonly line: 'started'; readonly consumerId: string }
  | { readonly line: 'event'; readonly event: keyof ConnectorEvents; readonly payload: unknown }
  | { readonly line: 'owned'; readonly partitions: Readonly<Record<string, string>> }
  | {
      readonly line: 'message';
      readonly threadId: string;
      readonly topic: string;
      readonly partition: number;
      readonly offset: number;
      readonly key: string | null;
      readonly value: string | null;
      readonly timeMs: number;
    }
  | { readonly line: 'error'; readonly code: string | null; readonly message: string }
  /** Printed just before the process suspends itself. */
  | { readonly line: 'stopped' }
  | { readonly line: 'closed' };

/** Reports to the parent. Writes to pipes are synchronous, so the line is sent before the next message is read. */
function print(line: MemberProcessLine): void {
  process.stdout.write(`${JSON.stringify(line)}\n`);
}

function printError(error: unknown): void {
  const code = ConnectorError.is(error) ? error.code : null;
  print({ line: 'error', code, message: error instanceof Error ? error.message : String(error) });
}

function fileLogger(file: string): Logger {
  const at =
    (level: keyof Logger) =>
    (message: string, fields?: object): void => {
      const details =
        fields === undefined ? '' : inspect(fields, { depth: 4, compact: true, breakLength: Infinity });
      appendFileSync(file, `${new Date().toISOString()} ${level} ${message} ${details}\n`);
    };
  return { debug: at('debug'), info: at('info'), warn: at('warn'), error: at('error') };
}

/** Suspends this process until the parent sends SIGCONT. */
function stopItself(): void {
  print({ line: 'stopped' });
  process.kill(process.pid, 'SIGSTOP');
}

/**
 * Runs a member in this process. Commands are lines on stdin:
 *
 * - "shutdown" shuts the connector down. The process then exits, since nothing keeps its event loop alive.
 * - A `StopPlace` value, such as "in the loop body", makes the process suspend itself at that point. This is more exact
 *   than a SIGSTOP from the parent, which could arrive after a message is delivered but before it is reported on
 *   stdout. The parent would then wrongly conclude that the message was delivered after the suspension.
 *
 * If stdin ends before "shutdown", the process exits at once.
 */
async function run({ config, workMs, logFile, ...subscription }: MemberProcessOptions): Promise<void> {
  const logger = logFile === undefined ? undefined : fileLogger(logFile);
  const connector = new ZookeeperConsumerConnector(config, logger && { logger });
  let isShuttingDown = false;
  let stopPlace: StopPlace | null = null;
  const stopIf = (place: StopPlace): boolean => {
    if (stopPlace !== place) return false;
    stopPlace = null;
    stopItself();
    return true;
  };
  const commands = createInterface({ input: process.stdin });
  commands.on('line', (command) => {
    if (command !== 'shutdown') {
      stopPlace = command as StopPlace;
      stopIf('between two turns');
    } else {
      isShuttingDown = true;
      commands.close();
      process.stdin.destroy();
      void connector.shutdown().then(() => print({ line: 'closed' }));
    }
  });
  commands.on('close', () => {
    if (!isShuttingDown) process.exit(3);
  });

  const printOwned = (): void => {
    const owned = connector.ownedPartitions();
    const entries = owned.map(({ topic, partition, threadId }) => [`${topic}/${partition}`, threadId]);
    print({ line: 'owned', partitions: Object.fromEntries(entries) as Record<string, string> });
  };
  for (const event of EVENT_NAMES) {
    connector.on(event, (payload) => {
      print({ line: 'event', event, payload });
      logger?.debug(`event ${event}`, payload);
      if (event.startsWith('partitions:') || event === 'rebalance:finished') printOwned();
    });
  }
  connector.on('migration:changed', ({ phase }) => void stopIf(`in the phase ${phase}`));

  try {
    const streams = [...(await subscribe(connector, subscription)).values()].flat();
    print({ line: 'started', consumerId: connector.consumerId });
    await Promise.all(
      streams.map(async (stream) => {
        for await (const { topic, partition, offset, key, value } of stream) {
          const text = { key: key?.toString() ?? null, value: value?.toString() ?? null };
          const timeMs = Date.now();
          print({ line: 'message', threadId: stream.threadId, topic, partition, offset, ...text, timeMs });
          logger?.debug(`delivered ${topic}/${partition}@${offset}`);
          if (!stopIf('in the loop body') && workMs > 0) await delay(workMs);
        }
      }),
    );
  } catch (error) {
    printError(error);
    // The connector could not start, or a stream failed. The parent decides what comes next.
  }
}

void run(JSON.parse(process.argv[2] ?? '{}') as MemberProcessOptions).catch((error: unknown) => {
  printError(error);
  process.exitCode = 1;
});
