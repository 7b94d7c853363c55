import path from 'node:path';
import { performance } from 'node:perf_hooks';

import type { ConnectorConfig, ConnectorEvents, ConnectorSettings } from '../../../lib';
import { LineProcess } from '../LineProcess';
import { waitFor, withDeadline } from '../waitFor';
import type { MemberProcessLine, MemberProcessOptions, StopPlace } from './memberProcess';
import { shortSession } from './shortSession';
import { subscriptionOf, type MemberSubscription } from './subscription';

const SCRIPT = path.join(__dirname, 'memberProcess.ts');
const LIMIT_MS = 90_000;

/**
 * The default settings. The auto-commit interval is longer than a test, so that a spec notices if a rebalance or
 * shutdown fails to commit.
 */
const DEFAULTS = {
  'zookeeper.session.timeout.ms': '4000',
  'zookeeper.connection.timeout.ms': '15000',
  'rebalance.backoff.ms': '500',
  'auto.offset.reset': 'smallest',
  'auto.commit.interval.ms': '600000',
} as const;

export type NodeMemberOptions = MemberSubscription & {
  readonly zookeeperConnect?: string;
  readonly group: string;
  /** Settings of the connector, such as "consumer.id". */
  readonly properties?: Partial<ConnectorConfig>;
  /** If true, the member uses the connector's own default settings instead of `DEFAULTS` above. */
  readonly hasConnectorDefaults?: boolean;
  /** How long the member waits after each message, to simulate processing. Default: 0. */
  readonly workMs?: number;
  /** The script that the member's child process runs. Default: memberProcess.ts in this folder. */
  readonly script?: string;
  /** The Linux network namespace in which to run the member's child process. */
  readonly namespace?: string;
  /** A file to which the child process writes the connector's log (all levels), events and delivered offsets. */
  readonly logFile?: string;
};

export interface NodeMessage {
  /** The line number of this message in the child's stdout. Use it to tell the order of messages and events. */
  readonly at: number;
  readonly threadId: string;
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
  readonly key: string | null;
  readonly value: string | null;
  /**
   * `Date.now()` in the child process when the message was delivered. Missing if the child runs version 1.2 or earlier
   * of this package.
   */
  readonly timeMs: number;
  /** `performance.now()` in the spec's process when it read this message from the child's stdout. */
  readonly readMs: number;
}

export interface NodeMemberEvent<E extends keyof ConnectorEvents = keyof ConnectorEvents> {
  /** The line number of this event in the child's stdout. */
  readonly at: number;
  readonly event: E;
  readonly payload: ConnectorEvents[E];
  readonly readMs: number;
}

let started = 0;

/** A group member that runs the connector under test in a child process, so that it can be killed or suspended. */
export class NodeMember implements AsyncDisposable {
  /** The messages of all streams, in the order of delivery. */
  readonly messages: NodeMessage[] = [];
  readonly events: NodeMemberEvent[] = [];
  readonly errors: { readonly code: string | null; readonly message: string }[] = [];
  /** The `group.id` and `consumer.id`, joined by "_", as in /consumers/G/ids. */
  readonly consumerId: string;
  /** The number of lines that the process has printed so far. */
  lineCount = 0;
  readonly #process: LineProcess;
  #owned: ReadonlyMap<string, string> = new Map();
  #lastLine: MemberProcessLine['line'] | null = null;
  #isStarted = false;
  #isKilled = false;
  /** `performance.now()` when the member reported that its shutdown had finished. */
  #closedMs: number | null = null;

  private constructor(options: MemberProcessOptions, consumerId: string, script: string, namespace?: string) {
    this.consumerId = consumerId;
    this.#process = new LineProcess({
      command: process.execPath,
      args: ['--require', 'tsx/cjs', script, JSON.stringify(options)],
      namespace,
      onLine: (line) => {
        try {
          this.#receive(line);
          return true;
        } catch (error) {
          // Ignore invalid JSON after a kill: if the child's stdout pipe was full, its last line may be cut off.
          if (this.#isKilled) return false;
          throw error;
        }
      },
    });
  }

  /** Starts a member in a child process, and returns without waiting for it to join its group. */
  static spawn(options: NodeMemberOptions): NodeMember {
    const {
      zookeeperConnect,
      group,
      properties = {},
      workMs = 0,
      script = SCRIPT,
      namespace,
      logFile,
    } = options;
    const config = {
      ...(options.hasConnectorDefaults !== true && { ...DEFAULTS, ...shortSession(properties) }),
      ...(zookeeperConnect !== undefined && { 'zookeeper.connect': zookeeperConnect }),
      'group.id': group,
      'consumer.id': `node-${process.pid}-${++started}`,
      ...properties,
    } as ConnectorSettings;
    const consumerId = `${group}_${config['consumer.id']}`;
    return new NodeMember(
      { config, workMs, logFile, ...subscriptionOf(options) },
      consumerId,
      script,
      namespace,
    );
  }

  /** Starts a member in a child process, and resolves when the member has its streams. */
  static async start(options: NodeMemberOptions): Promise<NodeMember> {
    const member = NodeMember.spawn(options);
    try {
      await waitFor(() => member.hasExited || member.errors.length > 0 || member.#isStarted, {
        timeoutMs: LIMIT_MS,
        description: 'start of the member',
        details: () => member.log,
      });
      if (!member.#isStarted) throw new Error(`The member did not start. ${member.log}`);
      return member;
    } catch (error) {
      await member.kill();
      throw error;
    }
  }

  /** The thread id of each "topic/partition" that the member owns, according to its last report. */
  get owned(): ReadonlyMap<string, string> {
    return this.#owned;
  }

  get pid(): number {
    return this.#process.pid;
  }

  get hasExited(): boolean {
    return this.#process.hasExited;
  }

  /** How the child process ended, such as "exit code 0". Null while it is running. */
  get end(): string | null {
    return this.#process.end;
  }

  /** The member's errors, last events and last lines of stderr, for error messages. */
  get log(): string {
    const events = this.events.slice(-12).map((event) => JSON.stringify(event));
    const errors = this.errors.map((error) => JSON.stringify(error));
    return [`Member ${this.consumerId}:`, ...errors, ...events, this.#process.logTail(20)].join('\n');
  }

  eventsOf<E extends keyof ConnectorEvents>(event: E): ConnectorEvents[E][] {
    return this.events
      .filter((one) => one.event === event)
      .map(({ payload }) => payload as ConnectorEvents[E]);
  }

  /** The number of finished rebalances so far, not counting those that found nothing to change. */
  get rebalances(): number {
    return this.eventsOf('rebalance:finished').filter(({ changed }) => changed).length;
  }

  /**
   * Shuts the connector down, and waits for the process to exit by itself. Resolves with the milliseconds between the
   * end of the shutdown and the exit.
   */
  async stop(): Promise<number> {
    if (this.hasExited) throw new Error(`The member has already exited. ${this.log}`);
    this.#process.writeLine('shutdown');
    try {
      const how = await withDeadline(this.#process.exited, LIMIT_MS, 'end of the member');
      if (this.#closedMs === null || how !== 'exit code 0') throw new Error(`It ended with ${how}`);
      return performance.now() - this.#closedMs;
    } catch (error) {
      const { log } = this;
      await this.kill();
      throw new Error(`The member did not stop cleanly. ${log}`, { cause: error });
    }
  }

  /**
   * Kills the process, even if it is suspended. As in a crash, nothing is committed, and the member's session remains
   * until it times out.
   */
  async kill(): Promise<void> {
    this.#isKilled = true;
    await this.#process.kill();
  }

  /** Suspends the process with SIGSTOP, wherever it happens to be. Use `pauseAt` to choose the place. */
  pause(): void {
    this.#process.pause();
  }

  /** Makes the process suspend itself at `place`. Resolves when the process reports that it is about to suspend. */
  async pauseAt(place: StopPlace): Promise<void> {
    this.#process.guard();
    this.#process.writeLine(place);
    await waitFor(() => this.#lastLine === 'stopped', {
      timeoutMs: LIMIT_MS,
      description: 'the stop of the process',
      details: () => this.log,
    });
  }

  resume(): void {
    this.#process.resume();
  }

  /** Kills the process instead of waiting for a clean shutdown, because the cluster may already be gone. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.hasExited ? Promise.resolve() : this.kill();
  }

  #receive(text: string): void {
    const line = JSON.parse(text) as MemberProcessLine;
    const at = (this.lineCount += 1);
    const readMs = performance.now();
    this.#lastLine = line.line;
    switch (line.line) {
      case 'started':
        this.#isStarted = true;
        break;
      case 'event':
        this.events.push({ at, event: line.event, payload: line.payload as never, readMs });
        break;
      case 'owned':
        this.#owned = new Map(Object.entries(line.partitions));
        break;
      case 'message': {
        const { threadId, topic, partition, offset, key, value, timeMs } = line;
        this.messages.push({ at, threadId, topic, partition, offset, key, value, timeMs, readMs });
        break;
      }
      case 'error':
        this.errors.push({ code: line.code, message: line.message });
        break;
      case 'closed':
        this.#closedMs = readMs;
        break;
      case 'stopped':
        break;
    }
  }
}
