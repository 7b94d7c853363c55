import { LineProcess } from '../../spec/support/LineProcess';
import type { MemberJob } from '../clients/member';
import { javaCommand, nodeCommand } from '../commands';
import type { MemberName } from './plan';
import { parseDelivery, type Delivery } from './silence';

/** Runs one member of a group in a child process, and records the messages that the member delivers. */
export class MemberProcess implements AsyncDisposable {
  readonly deliveries: Delivery[] = [];
  readonly process: LineProcess;
  /** Time of the last delivery, by partition. */
  readonly #lastMs = new Map<number, number>();

  constructor(name: MemberName, job: MemberJob, javaClasspath: string) {
    const { broker, topic, group, heartbeatMs, sessionMs, settings = {} } = job;
    const more = Object.entries(settings).flat();
    const [command, args] =
      name === 'java'
        ? javaCommand(javaClasspath, 'Member', [broker, topic, group, heartbeatMs, sessionMs, ...more])
        : nodeCommand(`${name}Member`, job);
    this.process = new LineProcess({ command, args, onLine: (line) => this.#record(line) });
  }

  /** The partitions from which this member has delivered a message after `timeMs`. */
  partitionsAfter(timeMs: number): number[] {
    return [...this.#lastMs].filter(([, lastMs]) => lastMs > timeMs).map(([partition]) => partition);
  }

  /** Kills the process. Each group is used only once, so its members need not leave it cleanly. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.process.kill();
  }

  #record(line: string): boolean {
    const delivery = parseDelivery(line);
    if (delivery === null) return false;
    this.deliveries.push(delivery);
    this.#lastMs.set(delivery.partition, delivery.atMs);
    return true;
  }
}
