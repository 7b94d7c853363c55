import type { EmbeddedCluster } from '../../../../lib/testing';
import type { Fact } from '../check/History';
import { BROKERS, type Action, type Rewrite } from '../plan/Schedule';
import type { Load } from './Load';
import type { Servers } from './World';

type ActionOf<Kind extends Action['kind']> = Extract<Action, { kind: Kind }>;

/** Plays the faults that need the controls of an embedded cluster. */
export class EmbeddedFaults {
  readonly #servers: Servers;
  readonly #load: Load;
  readonly #record: (fact: Fact) => void;

  constructor(servers: Servers, load: Load, record: (fact: Fact) => void) {
    this.#servers = servers;
    this.#load = load;
    this.#record = record;
  }

  async apply(
    fault: Rewrite | ActionOf<'isolate broker' | 'empty metadata'>,
    untilOver: () => Promise<void>,
  ): Promise<void> {
    const cluster = this.#servers.embedded;
    if (cluster === undefined) throw new Error(`Real servers cannot play "${fault.kind}"`);
    if ('topic' in fault) {
      await this.#rewrite(cluster, fault, untilOver);
      return;
    }
    if (fault.kind === 'isolate broker') cluster.isolateBroker(fault.broker);
    else {
      if (fault.isRestarted)
        await cluster.stopBroker(fault.broker).then(() => cluster.startBroker(fault.broker));
      cluster.clearMetadata(fault.broker, { keepBrokers: fault.keepBrokers });
    }
    await untilOver();
    cluster.restoreBroker(fault.broker);
  }

  async #rewrite(cluster: EmbeddedCluster, fault: Rewrite, untilOver: () => Promise<void>): Promise<void> {
    const { topic, refill, isolated } = fault;
    if (isolated !== null) cluster.isolateBroker(isolated);
    if (fault.kind === 'unclean election') this.#elect(cluster, fault);
    else await this.#recreate(cluster, fault, untilOver);
    if (refill > 0)
      for (const { partition } of cluster.describeTopic(topic))
        await this.#load.write(topic, partition, refill);
    if (isolated === null) return;
    await untilOver();
    cluster.restoreBroker(isolated);
  }

  #elect(cluster: EmbeddedCluster, { topic, lostWrites }: ActionOf<'unclean election'>): void {
    for (const { partition, leader, isr } of cluster.describeTopic(topic)) {
      const name = `${topic}/${partition}`;
      const endOffset = this.#load.endWithout(lostWrites, name);
      cluster.electUncleanLeader(topic, partition, isr.find((id) => id !== leader) ?? leader, endOffset);
      this.#record({ type: 'rewritten', partition: name, endOffset, cause: 'election' });
    }
  }

  async #recreate(
    cluster: EmbeddedCluster,
    { topic, isAtOnce }: ActionOf<'recreate topic'>,
    untilOver: () => Promise<void>,
  ): Promise<void> {
    const partitions = cluster.describeTopic(topic);
    cluster.deleteTopic(topic);
    if (!isAtOnce) await untilOver();
    cluster.createTopic(topic, { partitions: partitions.length, replicas: BROKERS.length });
    for (const { partition } of partitions) {
      this.#record({
        type: 'rewritten',
        partition: `${topic}/${partition}`,
        endOffset: 0,
        cause: 'recreation',
      });
    }
  }
}
