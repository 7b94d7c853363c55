import { LineProcess } from '../../spec/support/LineProcess';
import { waitFor } from '../../spec/support/waitFor';
import type { Command } from '../commands';
import type { Reading } from './silences';

/** The time at which a member saw a new phase of its group's migration between ZooKeeper and a group coordinator. */
export interface PhaseChange {
  readonly phase: string;
  readonly timeMs: number;
}

/** Runs the members of a group in a child process, and records the messages that they deliver. */
export class GroupProcess implements AsyncDisposable {
  readonly #process: LineProcess;
  #readings: Reading[] = [];
  /** The last delivered message of each partition. */
  readonly #newest = new Map<string, Reading>();
  /** When each member last finished a rebalance. */
  readonly #rebalancedMs = new Map<string, number>();
  /** The phases of a migration between ZooKeeper and a group coordinator that each member has seen, by member name. */
  readonly #phases = new Map<string, readonly PhaseChange[]>();

  constructor([command, args]: Command) {
    this.#process = new LineProcess({ command, args, onLine: (line) => this.#record(line) });
  }

  get readings(): readonly Reading[] {
    return this.#readings;
  }

  rebalancedMs(member: string): number {
    return this.#rebalancedMs.get(member) ?? 0;
  }

  phasesOf(member: string): readonly PhaseChange[] {
    return this.#phases.get(member) ?? [];
  }

  /** Discards the recorded messages, except for the last one of each partition. */
  forget(): void {
    this.#readings = [...this.#newest.values()];
  }

  join(member: string, topics: readonly string[]): void {
    this.#process.writeLine(['join', member, ...topics].join(' '));
  }

  leave(member: string): void {
    this.#process.writeLine(`leave ${member}`);
  }

  /** Waits until `condition` returns true. It is called with the most recently delivered message of each partition. */
  async until(description: string, condition: (newest: readonly Reading[]) => boolean): Promise<void> {
    await waitFor(() => condition([...this.#newest.values()]), {
      description,
      details: () => this.#process.logTail(),
    });
  }

  untilShared(members: readonly string[], partitions: number): Promise<void> {
    return this.until('all members read equal shares', (newest) =>
      members.every((member) => shareOf(member, newest) === partitions / members.length),
    );
  }

  /** Waits until each partition has delivered a message that was sent at `timeMs` or later. */
  untilAllDeliver(timeMs: number): Promise<void> {
    return this.until('all partitions deliver their messages', (newest) =>
      newest.every(({ sentMs }) => sentMs >= timeMs),
    );
  }

  /** Kills the process. Each group is used only once, so its members need not leave it cleanly. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.#process.kill();
  }

  #record(line: string): boolean {
    const [kind, member = '', time, subject = '', offset, timestamp] = line.split(' ');
    if (kind === 'rebalanced') this.#rebalancedMs.set(member, Number(time));
    else if (kind === 'phase')
      this.#phases.set(member, [...this.phasesOf(member), { phase: subject, timeMs: Number(time) }]);
    else if (kind === 'read') {
      const reading = {
        member,
        partition: subject,
        offset: Number(offset),
        sentMs: Number(timestamp),
        readMs: Number(time),
      };
      this.#readings.push(reading);
      this.#newest.set(subject, reading);
    } else return false;
    return true;
  }
}

/**
 * Counts the partitions that a member is reading, judging by which member delivered each partition's most recent
 * message.
 */
export function shareOf(name: string, newest: readonly Reading[]): number {
  return newest.filter(({ member }) => member === name).length;
}
