import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';

import {
  HOST,
  writeBrokerFile,
  writeZookeeperFiles,
  type BrokerAddress,
  type QuorumRoute,
  type ServerAddress,
} from './clusterFiles';
import { ClusterProcess } from './ClusterProcess';
import { ClusterTopics } from './ClusterTopics';
import { freePorts, startOnFreePorts } from './freePorts';
import type {
  BrokerProperties,
  TestCluster,
  TestClusterOptions,
  TopicOptions,
  ZookeeperSession,
} from './TestCluster';
import { ZookeeperAdmin } from './ZookeeperAdmin';

/** The options of a real cluster: those that all test clusters share, plus those that only real servers support. */
export interface RealClusterOptions extends TestClusterOptions {
  /** The Kafka release to run. It must be the name of a folder in spec/support/cluster/jars. */
  readonly kafka: string;
  /** Routes the connections between the ZooKeeper servers, for example through proxies. By default they are direct. */
  readonly quorumRoute?: QuorumRoute;
  /** Called before the brokers first start, so that a spec can create znodes. Paths are relative to the chroot. */
  readonly beforeBrokers?: (zookeeper: ZookeeperAdmin) => Promise<void>;
  /** Additional arguments of the JVM, such as "-Dname=value". */
  readonly jvmFlags?: readonly string[];
}

/** Runs real ZooKeeper servers and brokers of a given Kafka release in one JVM, which exits when this process does. */
export class RealCluster implements TestCluster {
  readonly kafka: string;
  readonly zookeeperConnect: string;
  readonly zookeeperServers: readonly ServerAddress[];
  readonly brokers: readonly BrokerAddress[];
  /** The folder with all data of the cluster. It is removed when the cluster stops. */
  readonly directory: string;
  readonly #process: ClusterProcess;
  readonly #brokers: BrokerAddress[];
  readonly #stoppedBrokers = new Set<number>();
  readonly #topics = new ClusterTopics({
    cluster: this,
    runningBrokers: () => this.brokers.filter(({ id }) => !this.#stoppedBrokers.has(id)),
    log: () => this.log,
  });

  private constructor(plan: ClusterPlan, process: ClusterProcess) {
    this.kafka = plan.kafka;
    this.zookeeperConnect = plan.zookeeperConnect;
    this.zookeeperServers = plan.zookeeperServers;
    this.brokers = this.#brokers = [...plan.brokers];
    this.directory = plan.directory;
    this.#process = process;
  }

  static start(options: RealClusterOptions): Promise<RealCluster> {
    return startOnFreePorts(() => startOnce(options, (plan, process) => new RealCluster(plan, process)));
  }

  /** The process id of the JVM. */
  get pid(): number {
    return this.#process.pid;
  }

  /** Resolves with the exit code or signal when the JVM has ended, whether or not `stop` was called. */
  get ended(): Promise<string> {
    return this.#process.ended;
  }

  /** The last lines of the JVM's log. */
  get log(): string {
    return this.#process.logTail();
  }

  zookeeper(): Promise<ZookeeperAdmin> {
    return ZookeeperAdmin.connect(this.zookeeperConnect);
  }

  createTopic(topic: string, options: TopicOptions = {}): Promise<void> {
    return this.#topics.create(topic, options);
  }

  addPartitions(topic: string, total: number): Promise<void> {
    return this.#topics.extend(topic, total);
  }

  deleteTopic(topic: string): Promise<void> {
    return this.#topics.remove(topic);
  }

  shortenLog(): Promise<void> {
    return Promise.resolve(); // real brokers shorten the log themselves, according to retention.bytes
  }

  async stopBroker(id: number): Promise<void> {
    this.#stoppedBrokers.add(id);
    await this.#process.command(`stop ${id}`);
  }

  async startBroker(id: number): Promise<void> {
    await this.#process.command(`start ${id}`);
    this.#stoppedBrokers.delete(id);
  }

  async startBrokerOn(port: number, id: number, properties: BrokerProperties = {}): Promise<void> {
    const { kafka, zookeeperConnect, directory } = this;
    const moved = { id, host: HOST, port };
    await writeBrokerFile(directory, kafka, moved, zookeeperConnect, properties);
    this.#brokers[id - 1] = moved;
    await this.startBroker(id);
  }

  async stopZookeeper(server = 1): Promise<void> {
    await this.#process.command(`zkstop ${server}`);
  }

  async startZookeeper(server = 1): Promise<void> {
    await this.#process.command(`zkstart ${server}`);
  }

  async sessions(): Promise<ZookeeperSession[]> {
    const lines = await this.#process.command('sessions');
    return lines.map((line) => {
      const [id = '', timeoutMs, ...ephemerals] = line.split('\t');
      return { id, timeoutMs: Number(timeoutMs), ephemerals };
    });
  }

  async expireSession(id: string): Promise<void> {
    await this.#process.command(`expire ${normalizeSessionId(id)}`);
  }

  async dropConnection(id: string): Promise<void> {
    await this.#process.command(`drop ${normalizeSessionId(id)}`);
  }

  async stop(): Promise<void> {
    await this.#process.stop();
    await rm(this.directory, { recursive: true, force: true });
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }
}

interface ClusterPlan {
  readonly kafka: string;
  readonly zookeeperConnect: string;
  readonly zookeeperServers: readonly ServerAddress[];
  readonly brokers: readonly BrokerAddress[];
  readonly directory: string;
}

async function startOnce<T>(
  options: RealClusterOptions,
  make: (plan: ClusterPlan, process: ClusterProcess) => T,
): Promise<T> {
  const { kafka, chroot = '/kafka', brokers: brokerCount = 1, zookeepers = 1 } = options;
  const classpath = await ClusterProcess.prepare(kafka);
  const directory = await mkdtemp(path.join(tmpdir(), 'cluster-'));
  try {
    const ports = await freePorts(brokerCount + 3 * zookeepers);
    const take = (): number => ports.pop() ?? 0;
    const servers = Array.from({ length: zookeepers }, () => ({
      client: take(),
      quorum: take(),
      election: take(),
    }));
    const zookeeperServers = servers.map(({ client }) => ({ host: HOST, port: client }));
    const brokers = Array.from({ length: brokerCount }, (_, index) => ({
      id: index + 1,
      host: HOST,
      port: take(),
    }));
    const hosts = zookeeperServers.map(({ host, port }) => `${host}:${port}`).join(',');
    const zookeeperConnect = `${hosts}${chroot}`;
    await writeZookeeperFiles(directory, servers, options.zookeeperProperties ?? {}, options.quorumRoute);
    const { brokerProperties = {} } = options;
    for (const broker of brokers) {
      const properties =
        typeof brokerProperties === 'function' ? await brokerProperties(broker) : brokerProperties;
      await writeBrokerFile(directory, kafka, broker, zookeeperConnect, properties);
    }
    const process = await ClusterProcess.start(classpath, directory, options.jvmFlags);
    try {
      if (brokerCount === 0 || options.beforeBrokers !== undefined || !brokersMakeChroot(kafka))
        await createChroot(hosts, chroot);
      if (options.beforeBrokers !== undefined)
        await prepareZookeeper(zookeeperConnect, options.beforeBrokers);
      await process.startBrokers();
      return make({ kafka, zookeeperConnect, zookeeperServers, brokers, directory }, process);
    } catch (error) {
      await process.stop();
      throw error;
    }
  } catch (error) {
    await rm(directory, { recursive: true, force: true });
    throw error;
  }
}

function brokersMakeChroot(kafka: string): boolean {
  return !kafka.startsWith('0.8.1.');
}

/**
 * Creates the chroot znode. Brokers from 0.8.2 on create it themselves at startup, so call this function only for older
 * brokers, or if the chroot must exist before any broker has started.
 */
async function createChroot(hosts: string, chroot: string): Promise<void> {
  if (chroot === '') return;
  await using zookeeper = await ZookeeperAdmin.connect(hosts);
  await zookeeper.mkdirp(chroot);
}

async function prepareZookeeper(
  zookeeperConnect: string,
  prepare: (zookeeper: ZookeeperAdmin) => Promise<void>,
): Promise<void> {
  await using zookeeper = await ZookeeperAdmin.connect(zookeeperConnect);
  await prepare(zookeeper);
}

/** Formats a session id as ZooKeeper servers do: in lower case, without leading zeros. */
function normalizeSessionId(id: string): string {
  return `0x${id.replace(/^0x/i, '').replace(/^0+/, '').toLowerCase()}`;
}
