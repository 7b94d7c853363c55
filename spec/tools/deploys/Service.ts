import { ZookeeperConsumerConnector, type ConnectorConfig, type KafkaStream } from '../../../lib';
import { waitFor } from '../../support/waitFor';
import { SimulatedProcess, type Simulation } from '../schedules/simulated/Simulation';

export const TOPIC = 'orders';

/** The consumer group that is being measured. Each member is a connector in its own simulated process. */
export class Service {
  lostSessions = 0;
  readonly #simulation: Simulation;
  readonly #zookeeperConnect: string;
  readonly #partitions: number;
  readonly #read: (stream: KafkaStream) => Promise<void>;
  readonly #members: { process: SimulatedProcess; connector: ZookeeperConsumerConnector }[] = [];
  /** The number in the next member's id. It counts down, so that a new member sorts first and gets partition 0. */
  #nextId = 9;

  constructor(
    simulation: Simulation,
    zookeeperConnect: string,
    partitions: number,
    read: (stream: KafkaStream) => Promise<void>,
  ) {
    this.#simulation = simulation;
    this.#zookeeperConnect = zookeeperConnect;
    this.#partitions = partitions;
    this.#read = read;
  }

  async startMember(overrides: Partial<ConnectorConfig> = {}): Promise<void> {
    const process = new SimulatedProcess();
    const settings = {
      'zookeeper.connect': this.#zookeeperConnect,
      'group.id': 'service',
      'consumer.id': `member-${this.#nextId--}`,
      ...overrides,
    };
    await this.#runIn(process, async () => {
      const connector = new ZookeeperConsumerConnector(settings, { logger: null });
      this.#members.push({ process, connector });
      connector.on('session:lost', () => (this.lostSessions += 1));
      const streams = await connector.createMessageStreams({ [TOPIC]: 1 });
      // Nothing catches errors here: if a consumer loop fails, the unhandled rejection ends the run.
      for (const stream of streams.get(TOPIC) ?? []) void this.#read(stream);
    });
    await this.#settle();
  }

  /**
   * Shuts down the oldest member and then kills its process, which ends any handler that is still running. So if the
   * member has committed the offset of a message that it is still handling, that message counts as lost.
   */
  async stopOldest(): Promise<void> {
    const oldest = this.#members.shift();
    if (oldest === undefined) throw new Error('No member runs');
    await this.#runIn(oldest.process, () => oldest.connector.shutdown());
    this.#simulation.kill(oldest.process);
    await this.#settle();
  }

  async #settle(): Promise<void> {
    const connectors = this.#members.map(({ connector }) => connector);
    await waitFor(
      () =>
        connectors.every(({ state }) => state === 'running') &&
        connectors.flatMap((connector) => connector.ownedPartitions()).length === this.#partitions,
      { description: 'the end of the rebalance' },
    );
  }

  /**
   * Runs the action in a member's simulated process, but resumes the caller in the caller's own process. Otherwise,
   * killing the member would also cancel the timers that the caller sets afterwards.
   */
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
