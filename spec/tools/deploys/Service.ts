import { setTimeout as sleep } from 'node:timers/promises';

import { ZookeeperConsumerConnector, type Message } from '../../../lib';
import { waitFor } from '../../support/waitFor';
import { SimulatedProcess, type Simulation } from '../schedules/simulated/Simulation';
import type { Ledger } from './Ledger';
import { READ } from './loops';
import { GROUPS, type Workload } from './Workload';

export const TOPIC = 'orders';

/** The members of the group, each in a simulated process. */
export class Service {
  /** Once this is false, the handler takes no time. */
  isSlow = true;
  readonly #simulation: Simulation;
  readonly #zookeeperConnect: string;
  readonly #workload: Workload;
  readonly #ledger: Ledger;
  readonly #members: { process: SimulatedProcess; connector: ZookeeperConsumerConnector }[] = [];
  /** Counts down, so that a new member sorts first and gets partition 0. */
  #nextId = 9;

  constructor(simulation: Simulation, zookeeperConnect: string, workload: Workload, ledger: Ledger) {
    this.#simulation = simulation;
    this.#zookeeperConnect = zookeeperConnect;
    this.#workload = workload;
    this.#ledger = ledger;
  }

  async startMember(): Promise<void> {
    const process = new SimulatedProcess();
    const settings = {
      'zookeeper.connect': this.#zookeeperConnect,
      'group.id': 'service',
      'consumer.id': `member-${this.#nextId--}`,
    };
    await this.#runIn(process, async () => {
      const connector = new ZookeeperConsumerConnector(settings, { logger: null });
      this.#members.push({ process, connector });
      const streams = await connector.createMessageStreams({ [TOPIC]: 1 });
      // A loop that rejects ends the run as an unhandled rejection.
      for (const stream of streams.get(TOPIC) ?? [])
        void READ[this.#workload.loop](stream, (messages) => this.#handle(messages));
    });
    await this.#settle();
  }

  /** The process exits after its shutdown, so a message that was committed too early is lost. */
  async stopOldest(): Promise<void> {
    const oldest = this.#members.shift();
    if (oldest === undefined) throw new Error('No member runs');
    await this.#runIn(oldest.process, () => oldest.connector.shutdown());
    this.#simulation.kill(oldest.process);
    await this.#settle();
  }

  async #handle(messages: readonly Message[]): Promise<void> {
    const isBulk = this.#workload.handler.endsWith('per batch');
    for (const call of isBulk ? [messages] : messages.map((message) => [message])) {
      const entries = call.map((message) => this.#ledger.begin(message));
      if (this.isSlow) await sleep(entries[0]?.workMs);
      for (const entry of entries) this.#ledger.finish(entry);
    }
  }

  async #settle(): Promise<void> {
    const connectors = this.#members.map(({ connector }) => connector);
    const { partitions } = GROUPS[this.#workload.change];
    await waitFor(
      () =>
        connectors.every(({ state }) => state === 'running') &&
        connectors.flatMap((connector) => connector.ownedPartitions()).length === partitions,
      { description: 'the end of the rebalance' },
    );
  }

  /** The caller continues in its own process, where the member's exit does not drop its timers. */
  #runIn(process: SimulatedProcess, action: () => Promise<void>): Promise<void> {
    const simulation = this.#simulation;
    const caller = simulation.current;
    return new Promise((resolve, reject) => {
      simulation.post(
        process,
        0,
        () => void action().then(() => simulation.post(caller, 0, resolve), reject),
      );
    });
  }
}
