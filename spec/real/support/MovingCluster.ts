import { mkdir } from 'node:fs/promises';
import path from 'node:path';

import { runJavaMain } from '../../support/clients/javaMain';
import { BROKER_SIZES, HOST, writeProperties, type BrokerAddress } from '../../support/cluster/clusterFiles';
import { ClusterProcess } from '../../support/cluster/ClusterProcess';
import { freePorts } from '../../support/cluster/freePorts';
import { createPartitionsRequest } from '../../support/cluster/KraftCluster';
import type { RealCluster } from '../../support/cluster/RealCluster';
import type { BrokerProperties, TopicOptions } from '../../support/cluster/TestCluster';
import { roundRobin, writeTopic } from '../../support/cluster/topics';
import { BrokerConnection } from '../../support/produce/BrokerConnection';
import { metadataRequest, type Request } from '../../support/produce/requests';
import { waitFor } from '../../support/waitFor';

const BRIDGE_RELEASE = '3.9.1';
const LIMIT_MS = 180_000;
const INVALID_PARTITIONS = 37;

export const CONTROLLER = 3;
type ServerId = 1 | 2 | typeof CONTROLLER;

/** The settings and the release of a server, in the order in which it gets them. */
type Stage = 'zookeeper' | 'migrating' | 'kraft' | 'kafka 4';

/** Two brokers and a controller on their way from ZooKeeper to KRaft (KIP-866) and Kafka 4. Each has its own JVM. */
export class MovingCluster implements AsyncDisposable {
  /** The last release, so that producers choose a format that works throughout. */
  readonly kafka = '4.4.0';
  readonly brokers: readonly BrokerAddress[];
  readonly zookeeperConnect: string;
  readonly #zookeeper: RealCluster;
  readonly #ports: readonly number[];
  readonly #jvms = new Map<ServerId, ClusterProcess>();

  private constructor(zookeeper: RealCluster, ports: readonly number[]) {
    this.#zookeeper = zookeeper;
    this.#ports = ports;
    this.zookeeperConnect = zookeeper.zookeeperConnect;
    this.brokers = [this.#address(1), this.#address(2)];
  }

  /** No server runs yet. Their data is in ZooKeeper's folder, and is removed with it. */
  static async on(zookeeper: RealCluster): Promise<MovingCluster> {
    return new MovingCluster(zookeeper, await freePorts(3));
  }

  /** Starts or restarts these servers in turn. After each one, it waits until all replicas are in sync. */
  async roll(stage: Stage, ...ids: readonly ServerId[]): Promise<void> {
    for (const id of ids) {
      let jvm = this.#jvms.get(id);
      await jvm?.command(`stop ${id}`);
      if (stage === 'kafka 4') {
        await jvm?.stop();
        jvm = undefined;
      }
      // A JVM removes its folder when it ends, so this one has only the settings.
      const folder = path.join(this.#zookeeper.directory, `settings-${id}`);
      const file = path.join(folder, `broker-${id}.properties`);
      await mkdir(folder, { recursive: true });
      await writeProperties(file, this.#settings(id, stage));
      if (id === CONTROLLER && stage === 'migrating') await this.#format(file);
      const classpath = await ClusterProcess.prepare(stage === 'kafka 4' ? this.kafka : BRIDGE_RELEASE);
      jvm ??= await ClusterProcess.start(classpath, folder);
      this.#jvms.set(id, jvm);
      await jvm.startBrokers();
      await this.#until('replicas in sync', async () => {
        // A broker that has just started may not know the topics yet, so the other one is asked.
        const { topics } = await this.#ask(id === 1 && this.#jvms.has(2) ? 2 : 1, metadataRequest([]));
        return topics.every(({ partitions }) => partitions.every(({ isr }) => isr.length === 2));
      });
    }
  }

  /** Resolves when the controller has copied the metadata from ZooKeeper. */
  async untilCopied(): Promise<void> {
    await this.#until('the copy of the metadata', async () => {
      return Number(await this.#field('/migration', 'kraft_metadata_offset')) > 0;
    });
  }

  /** Enables the features of the last release, which include `group.protocol=consumer`. */
  async upgradeFeatures(): Promise<void> {
    await runJavaMain(this.kafka, 'org.apache.kafka.tools.FeatureCommand', [
      ...['--bootstrap-server', `${HOST}:${this.#address(1).port}`],
      ...['upgrade', '--metadata', '4.4', '--feature', 'group.version=1'],
    ]);
  }

  /** With two replicas. Works only before the migration. */
  async createTopic(topic: string, { partitions = 1 }: TopicOptions): Promise<void> {
    await using zookeeper = await this.#zookeeper.zookeeper();
    await writeTopic(zookeeper, topic, roundRobin(partitions, 2, 2), {});
  }

  /** Works only after the copy. Brokers refuse it while they do not know the controller. */
  async addPartitions(topic: string, total: number): Promise<void> {
    const request = createPartitionsRequest(topic, total, LIMIT_MS);
    await this.#until(`${total} partitions of ${topic}`, async () => {
      const code = await this.#ask(1, request);
      // Just after the copy, a request can add the partitions and still be told that they exist already.
      if (code === 0 || code === INVALID_PARTITIONS) return true;
      throw new Error(`CreatePartitions failed with code ${code}`);
    });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all([...this.#jvms.values()].map((jvm) => jvm.stop()));
  }

  #address(id: ServerId): BrokerAddress {
    return { id, host: HOST, port: this.#ports[id - 1] ?? 0 };
  }

  #settings(id: ServerId, stage: Stage): BrokerProperties {
    const isController = id === CONTROLLER;
    const usesZookeeper = stage === 'zookeeper' || stage === 'migrating';
    return {
      ...BROKER_SIZES,
      'offsets.topic.replication.factor': '2',
      'log.dirs': path.join(this.#zookeeper.directory, `data-${id}`),
      listeners: `${isController ? 'CONTROLLER' : 'PLAINTEXT'}://${HOST}:${this.#address(id).port}`,
      'inter.broker.listener.name': 'PLAINTEXT',
      ...(usesZookeeper && { 'zookeeper.connect': this.zookeeperConnect }),
      ...(usesZookeeper && !isController
        ? { 'broker.id': String(id), 'inter.broker.protocol.version': '3.9' }
        : { 'node.id': String(id), 'process.roles': isController ? 'controller' : 'broker' }),
      ...(stage === 'migrating' && { 'zookeeper.metadata.migration.enable': 'true' }),
      ...(stage !== 'zookeeper' && {
        'controller.quorum.voters': `${CONTROLLER}@${HOST}:${this.#address(CONTROLLER).port}`,
        'controller.listener.names': 'CONTROLLER',
        'listener.security.protocol.map': 'PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT',
      }),
    };
  }

  /** The controller needs the id of the running cluster. */
  async #format(file: string): Promise<void> {
    const id = String(await this.#field('/cluster/id', 'id'));
    await runJavaMain(BRIDGE_RELEASE, 'kafka.tools.StorageTool', [
      'format',
      '-c',
      file,
      `--cluster-id=${id}`,
    ]);
  }

  async #field(node: string, name: string): Promise<unknown> {
    await using zookeeper = await this.#zookeeper.zookeeper();
    return (JSON.parse(String((await zookeeper.get(node))?.data)) as Record<string, unknown>)[name];
  }

  #ask<T>(id: ServerId, request: Request<T>): Promise<T> {
    const connection = new BrokerConnection(this.#address(id), { timeoutMs: LIMIT_MS });
    return connection.ask(request).finally(() => connection.close());
  }

  async #until(description: string, condition: () => Promise<boolean>): Promise<void> {
    const details = (): string => [...this.#jvms.values()].map((jvm) => jvm.logTail()).join('\n');
    await waitFor(condition, { timeoutMs: LIMIT_MS, intervalMs: 250, description, details });
  }
}
