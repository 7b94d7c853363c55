import { mkdtemp, writeFile } from 'node:fs/promises';
import path from 'node:path';

import {
  ENSEMBLE_LIMITS,
  writeBrokerFile,
  writeProperties,
  type BrokerAddress,
  type ServerAddress,
} from '../../support/cluster/clusterFiles';
import { ClusterProcess } from '../../support/cluster/ClusterProcess';
import { ClusterTopics } from '../../support/cluster/ClusterTopics';
import type { TopicOptions } from '../../support/cluster/TestCluster';
import { ZookeeperAdmin } from '../../support/cluster/ZookeeperAdmin';
import type { Cluster } from '../../support/group/TestGroup';
import { addressOf, BROKERS, ZOOKEEPERS, type Host, type Network } from './Network';

export const KAFKA = '3.9.1';
const CLIENT_PORT = 2181;
/** Makes the JVMs resolve names from /etc/hosts only, because the namespaces have no DNS server. */
const JVM_FLAGS = ['-Djdk.net.hosts.file=/etc/hosts'];

export const zookeeperOn = (host: Host): ServerAddress => ({ host: addressOf(host), port: CLIENT_PORT });
const brokerOn = (host: Host, id: number): BrokerAddress => ({ id, host: addressOf(host), port: 9092 });

/**
 * Three ZooKeeper servers and three brokers, each in a JVM on its own host. The servers use the timeouts from
 * ZooKeeper's sample configuration, and the brokers use Kafka's default timeouts. Broker 1 is the controller, and
 * broker 3 coordinates all groups.
 */
export class NetworkCluster implements Cluster, AsyncDisposable {
  readonly kafka = KAFKA;
  readonly zookeeperServers = ZOOKEEPERS.map(zookeeperOn);
  readonly zookeeperConnect = this.zookeeperServers.map(({ host, port }) => `${host}:${port}`).join();
  readonly brokers = BROKERS.map((host, index) => brokerOn(host, index + 1));
  readonly #network: Network;
  readonly #directory: string;
  readonly #jvms: Promise<ClusterProcess>[] = [];
  readonly #topics = new ClusterTopics({ cluster: this, runningBrokers: () => this.brokers });

  constructor(network: Network, directory: string) {
    this.#network = network;
    this.#directory = directory;
  }

  async start(): Promise<void> {
    await Promise.all(ZOOKEEPERS.map((host, index) => this.#startZookeeper(host, index + 1)));
    await this.#startBroker('broker1', 1);
    await Promise.all([this.#startBroker('broker2', 2), this.#startBroker('broker3', 3)]);
    await this.createTopic('__consumer_offsets', { assignment: [[3, 1, 2]] });
  }

  zookeeper(): Promise<ZookeeperAdmin> {
    return ZookeeperAdmin.connect(this.zookeeperConnect);
  }

  createTopic(topic: string, options: TopicOptions): Promise<void> {
    return this.#topics.create(topic, options);
  }

  addPartitions(topic: string, total: number): Promise<void> {
    return this.#topics.extend(topic, total);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.allSettled(this.#jvms.map(async (jvm) => (await jvm).stop()));
  }

  async #startZookeeper(host: Host, id: number): Promise<void> {
    const dataDir = await mkdtemp(path.join(this.#directory, host));
    await writeFile(path.join(dataDir, 'myid'), String(id));
    await writeProperties(path.join(dataDir, `zookeeper-${id}.properties`), {
      ...ENSEMBLE_LIMITS,
      ...Object.fromEntries(ZOOKEEPERS.map((one, n) => [`server.${n + 1}`, `${addressOf(one)}:2888:3888`])),
      dataDir,
      tickTime: '2000',
      clientPort: String(CLIENT_PORT),
      'admin.enableServer': 'false',
    });
    await this.#startJvm(host, dataDir);
  }

  async #startBroker(host: Host, id: number): Promise<void> {
    const folder = await mkdtemp(path.join(this.#directory, host));
    await writeBrokerFile(folder, KAFKA, brokerOn(host, id), this.zookeeperConnect, {
      'offsets.topic.num.partitions': '1',
      'auto.leader.rebalance.enable': 'false',
    });
    await (await this.#startJvm(host, folder)).startBrokers();
  }

  async #startJvm(host: Host, folder: string): Promise<ClusterProcess> {
    const classpath = await ClusterProcess.prepare(KAFKA);
    const jvm = ClusterProcess.start(classpath, folder, JVM_FLAGS, this.#network.namespaceOf(host));
    this.#jvms.push(jvm);
    return jvm;
  }
}
