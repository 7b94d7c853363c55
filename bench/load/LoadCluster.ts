import { RealCluster } from '../../spec/support/cluster/RealCluster';
import { waitFor } from '../../spec/support/waitFor';
import { BROKER_FLAGS } from '../surroundings';
import { MemberProcess } from '../targets/MemberProcess';
import { BrokerTraffic } from './BrokerTraffic';
import { KAFKA, LOAD, type LoadClient, type LoadPlan } from './plan';

export const TOPIC = 'bench-load';

const START_LIMIT_MS = 90_000;

export interface LoadSurroundings {
  readonly plan: LoadPlan;
  readonly javaClasspath: string;
  readonly log: (line: string) => void;
}

/**
 * Real brokers behind proxies that count connections and fetches. This class also starts the consumers to be measured.
 */
export class LoadCluster implements AsyncDisposable {
  readonly servers: RealCluster;
  readonly traffic: BrokerTraffic;
  readonly #surroundings: LoadSurroundings;

  private constructor(surroundings: LoadSurroundings, servers: RealCluster, traffic: BrokerTraffic) {
    this.#surroundings = surroundings;
    this.servers = servers;
    this.traffic = traffic;
  }

  static async start(surroundings: LoadSurroundings, brokers: number): Promise<LoadCluster> {
    const traffic = new BrokerTraffic();
    const brokerProperties: typeof traffic.advertise = async (broker) => ({
      ...(await traffic.advertise(broker)),
      'offsets.topic.replication.factor': String(brokers),
      'group.initial.rebalance.delay.ms': '0',
    });
    try {
      const servers = await RealCluster.start({
        kafka: KAFKA,
        brokers,
        brokerProperties,
        jvmFlags: BROKER_FLAGS,
      });
      return new LoadCluster(surroundings, servers, traffic);
    } catch (error) {
      await traffic[Symbol.asyncDispose]();
      throw error;
    }
  }

  /** Starts the only member of a new group. The member uses the group id as its client id. */
  startMember(client: LoadClient, group: string, settings: Readonly<Record<string, string>>): MemberProcess {
    const { javaClasspath } = this.#surroundings;
    const job = {
      broker: this.traffic.bootstrap,
      topic: TOPIC,
      group,
      heartbeatMs: 3_000,
      sessionMs: 45_000,
      settings: { 'client.id': group, 'fetch.max.wait.ms': String(LOAD.fetchWaitMs), ...settings },
    };
    return new MemberProcess(client, job, javaClasspath);
  }

  /** Waits until a member has fetched from every broker. */
  async untilFetching(member: MemberProcess, group: string): Promise<void> {
    const hasFetchedFrom = ({ id }: { readonly id: number }): boolean =>
      this.traffic.connectionsOf(group).some(({ brokerId, fetches }) => brokerId === id && fetches > 0);
    await waitFor(() => this.servers.brokers.every(hasFetchedFrom), {
      description: `${group} fetches`,
      timeoutMs: START_LIMIT_MS,
      details: () => member.process.logTail(),
    });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.servers.stop();
    await this.traffic[Symbol.asyncDispose]();
  }
}
