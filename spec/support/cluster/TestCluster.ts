import type { BrokerAddress, ServerAddress } from './clusterFiles';
import type { ZookeeperAdmin } from './ZookeeperAdmin';

export type BrokerProperties = Readonly<Record<string, string>>;

/** The options that real and embedded (in-process) clusters share. All but `kafka` are optional. */
export interface TestClusterOptions {
  /** A release such as "0.8.2.2". */
  readonly kafka: string;
  /** The number of brokers. Default: 1. With 0, only ZooKeeper runs. */
  readonly brokers?: number;
  /** The number of ZooKeeper servers. Default: 1. Use 3 for an ensemble. */
  readonly zookeepers?: number;
  /** The ZooKeeper chroot, or "" for none. Default: "/kafka". */
  readonly chroot?: string;
  /** Properties for all brokers, or a function that returns each broker's properties before its first start. */
  readonly brokerProperties?: BrokerProperties | ((broker: BrokerAddress) => Promise<BrokerProperties>);
  /** Additional settings for zoo.cfg. `tickTime` defaults to 100 ms on embedded servers and to 3 s on real ones. */
  readonly zookeeperProperties?: Readonly<Record<string, string>>;
}

/**
 * The `zookeeperProperties` for specs about expired sessions. The minimum session timeout is two ticks, so it becomes
 * one second on both embedded and real servers. By default, real servers require at least six seconds.
 */
export const SHORT_SESSIONS = { tickTime: '500', maxSessionTimeout: '40000' };

export interface TopicOptions {
  /** Default 1. */
  readonly partitions?: number;
  /** Default 1. */
  readonly replicas?: number;
  /**
   * For each partition, the ids of the brokers with its replicas, starting with the leader. By default, partition p is
   * led by broker (p % brokers) + 1.
   */
  readonly assignment?: readonly number[][];
  readonly config?: Readonly<Record<string, string>>;
}

export interface ZookeeperSession {
  /** The session id, such as "0x15c0ffee". The servers' log and ZookeeperAdmin use the same format. */
  readonly id: string;
  readonly timeoutMs: number;
  /** The full paths of the session's ephemeral nodes, including the chroot. */
  readonly ephemerals: readonly string[];
}

/**
 * The interface of every test cluster, with or without ZooKeeper. The topic methods return `unknown` because they are
 * asynchronous on some clusters and synchronous on others, so always await them.
 */
export interface Brokers extends AsyncDisposable {
  readonly kafka: string;
  readonly brokers: readonly BrokerAddress[];
  createTopic(topic: string, options?: TopicOptions): unknown;
  addPartitions(topic: string, total: number): unknown;
  deleteTopic(topic: string): unknown;
  stopBroker(id: number): Promise<void>;
  startBroker(id: number): Promise<void>;
  stop(): Promise<void>;
}

/**
 * The few operations that are needed to run a consumer group (`TestGroup`) on a cluster. They are a separate type so
 * that third-party Kafka implementations, such as franz-go's kfake, can serve as the cluster.
 */
export type BasicCluster = Pick<Brokers, 'kafka' | 'brokers' | 'createTopic' | 'addPartitions' | 'stop'>;

/** The interface through which specs control a Kafka cluster with ZooKeeper, whether real or embedded. */
export interface TestCluster extends AsyncDisposable {
  /** The release that the cluster was started with. */
  readonly kafka: string;
  /** The value for the setting `zookeeper.connect`, in the form "host:port[,host:port]/chroot". */
  readonly zookeeperConnect: string;
  readonly zookeeperServers: readonly ServerAddress[];
  /**
   * All brokers, including stopped ones, with ids from 1. The array is updated in place when a broker's address
   * changes.
   */
  readonly brokers: readonly BrokerAddress[];

  /** Connects a ZooKeeper client whose paths are relative to the chroot. The caller must close it. */
  zookeeper(): Promise<ZookeeperAdmin>;

  /**
   * Creates a topic. Resolves when every running broker knows the leaders of all partitions, and the leaders respond.
   */
  createTopic(topic: string, options?: TopicOptions): Promise<void>;
  /**
   * Grows the topic to `total` partitions, and resolves when they are usable. A new partition p is led by broker
   * (p % brokers) + 1.
   */
  addPartitions(topic: string, total: number): Promise<void>;
  /**
   * Deletes a topic, and resolves when it is gone from ZooKeeper and from all running brokers. Brokers before 1.0
   * delete topics only if `delete.topic.enable` is true.
   */
  deleteTopic(topic: string): Promise<void>;
  /**
   * On an embedded cluster, immediately deletes the oldest messages of a partition, so that about `kept` remain. On a
   * real cluster, this method does nothing. A spec that runs on both must therefore also set `retention.bytes` on the
   * topic, so that a real broker deletes the messages itself.
   */
  shortenLog(topic: string, partition: number, kept: number): Promise<void>;

  stopBroker(id: number): Promise<void>;
  /** Restarts a stopped broker with the same data, port and properties. */
  startBroker(id: number): Promise<void>;
  /**
   * Restarts the stopped broker `id` on `port`, keeping its data. `properties` replaces the `brokerProperties` that the
   * cluster was started with.
   */
  startBrokerOn(port: number, id: number, properties?: BrokerProperties): Promise<void>;

  /** Stops a ZooKeeper server, by default the first. Servers are numbered from 1. */
  stopZookeeper(server?: number): Promise<void>;
  startZookeeper(server?: number): Promise<void>;

  /** Returns the ZooKeeper sessions that are currently connected. */
  sessions(): Promise<ZookeeperSession[]>;
  /** Expires the ZooKeeper session `id` on the server immediately, which removes its ephemeral nodes. */
  expireSession(id: string): Promise<void>;
  /** Closes the connection of ZooKeeper session `id`, but keeps the session. Rejects if it is not connected. */
  dropConnection(id: string): Promise<void>;

  /** Ends all servers and deletes their data. */
  stop(): Promise<void>;
}
