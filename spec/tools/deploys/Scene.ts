import { setTimeout as sleep } from 'node:timers/promises';

import type { KafkaStream, Message } from '../../../lib';
import { slicesOf } from '../../../lib/common/groupBy';
import { EmbeddedCluster } from '../../../lib/testing';
import { Draw } from '../../support/Draw';
import type { SimulatedProcess, Simulation } from '../schedules/simulated/Simulation';
import { Ledger } from './Ledger';
import { Service, TOPIC } from './Service';
import { RUN } from './Workload';

const PRODUCER_BATCH = 50;
/** How long `catchUp` lets the group read its remaining messages. This is longer than the slowest handler call. */
const CATCH_UP_MS = 70_000;
const VALUE = Buffer.alloc(RUN.valueBytes);

export interface SceneOptions {
  readonly brokers?: number;
  readonly members?: number;
  readonly partitions?: number;
  readonly read: (stream: KafkaStream, scene: Scene) => Promise<void>;
}

export interface Sent {
  readonly key: number | string;
  readonly workMs: number;
}

/** The setup of one measurement: an embedded cluster, a consumer group, and a record of the processed messages. */
export class Scene {
  readonly ledger = new Ledger();
  readonly service: Service;
  readonly draw: Draw;
  readonly #simulation: Simulation;
  readonly #cluster: EmbeddedCluster;
  readonly #clusterProcess: SimulatedProcess;
  #isSlow = true;

  private constructor(simulation: Simulation, seed: number, cluster: EmbeddedCluster, options: SceneOptions) {
    const { partitions = 1, read } = options;
    this.service = new Service(simulation, cluster.zookeeperConnect, partitions, (stream) =>
      read(stream, this),
    );
    this.draw = new Draw(seed);
    this.#simulation = simulation;
    this.#cluster = cluster;
    this.#clusterProcess = simulation.current;
  }

  static async start(simulation: Simulation, seed: number, options: SceneOptions): Promise<Scene> {
    const { brokers = 1, members = 1, partitions = 1 } = options;
    const cluster = await EmbeddedCluster.start({
      seed,
      brokers,
      kafka: '3.9',
      topics: { [TOPIC]: partitions },
      zookeeperProperties: { tickTime: 3000 },
    });
    const scene = new Scene(simulation, seed, cluster, options);
    // The topic is still empty, so the rebalances that these members cause cannot deliver any message twice.
    for (let n = 0; n < members; n += 1) await scene.service.startMember();
    await sleep(RUN.stepMs);
    return scene;
  }

  produce(partition: number, messages: readonly Sent[]): void {
    for (const batch of slicesOf(messages, PRODUCER_BATCH))
      this.#cluster.produce(
        TOPIC,
        batch.map(({ key }) => ({ partition, key: `${partition}-${key}`, value: VALUE })),
      );
    for (const { workMs } of messages) this.ledger.add(partition, workMs);
  }

  /** Simulates one asynchronous handler call for all the messages. The call takes the `workMs` of the first message. */
  async call(messages: readonly Message[]): Promise<void> {
    const entries = messages.map((message) => this.ledger.begin(message));
    if (this.#isSlow) await sleep(entries[0]?.workMs);
    for (const entry of entries) this.ledger.finish(entry);
  }

  /**
   * Simulates CPU-bound work: blocks the calling consumer's simulated process while the cluster keeps running. Returns
   * how long it blocked, which is the total `workMs` of `messages`.
   */
  async compute(messages: readonly Message[]): Promise<number> {
    const entries = messages.map((message) => this.ledger.begin(message));
    const ms = this.#isSlow ? entries.reduce((sum, { workMs }) => sum + workMs, 0) : 0;
    const simulation = this.#simulation;
    const member = simulation.current;
    member.state = 'stalled';
    simulation.post(this.#clusterProcess, ms, () => simulation.resume(member));
    await new Promise<void>((resolve) => simulation.post(member, 0, resolve));
    for (const entry of entries) this.ledger.finish(entry);
    return ms;
  }

  /**
   * Lets the group read the remaining messages at full speed. Repeated and lost messages can be counted only after
   * that.
   */
  async catchUp(): Promise<void> {
    this.#isSlow = false;
    await sleep(CATCH_UP_MS);
  }
}
