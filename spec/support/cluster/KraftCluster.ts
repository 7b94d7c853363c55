import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';

import { BrokerConnection } from '../produce/BrokerConnection';
import { ByteWriter, type ByteReader } from '../produce/bytes';
import type { Request } from '../produce/requests';
import { waitFor } from '../waitFor';
import { HOST, writeKraftFile, type BrokerAddress } from './clusterFiles';
import { ClusterProcess } from './ClusterProcess';
import { freePorts, startOnFreePorts } from './freePorts';
import type { TestClusterOptions, TopicOptions } from './TestCluster';
import { isTopicUnknown, roundRobin, whatTopicLacks } from './topics';

const TOPIC_LIMIT_MS = 90_000;

export interface KraftClusterOptions {
  /** The Kafka release to run, 3.3 or later. It must be the name of a folder in spec/support/cluster/jars. */
  readonly kafka: string;
  /** The number of brokers. Default: 1. */
  readonly brokers?: number;
  readonly jvmFlags?: readonly string[];
  readonly brokerProperties?: NonNullable<TestClusterOptions['brokerProperties']>;
}

/**
 * A real KRaft cluster. All its brokers run in one JVM, which exits when this process does. Broker 1 is also the
 * controller.
 */
export class KraftCluster implements AsyncDisposable {
  readonly kafka: string;
  /** The brokers, whose ids start at 1. */
  readonly brokers: readonly BrokerAddress[];
  /** The folder with all data of the cluster. It is removed when the cluster stops. */
  readonly directory: string;
  readonly #process: ClusterProcess;

  private constructor(
    kafka: string,
    brokers: readonly BrokerAddress[],
    directory: string,
    process: ClusterProcess,
  ) {
    this.kafka = kafka;
    this.brokers = brokers;
    this.directory = directory;
    this.#process = process;
  }

  static start(options: KraftClusterOptions): Promise<KraftCluster> {
    return startOnFreePorts(() => KraftCluster.#startOnce(options));
  }

  static async #startOnce(options: KraftClusterOptions): Promise<KraftCluster> {
    const { kafka, brokers: count = 1, brokerProperties = {}, jvmFlags } = options;
    const classpath = await ClusterProcess.prepare(kafka);
    const directory = await mkdtemp(path.join(tmpdir(), 'kraft-'));
    try {
      const [controllerPort = 0, ...ports] = await freePorts(1 + count);
      const brokers = ports.map((port, index) => ({ id: index + 1, host: HOST, port }));
      for (const broker of brokers) {
        const properties =
          typeof brokerProperties === 'function' ? await brokerProperties(broker) : brokerProperties;
        await writeKraftFile(directory, broker, controllerPort, properties);
      }
      const process = await ClusterProcess.start(classpath, directory, jvmFlags);
      try {
        await process.startBrokers();
        return new KraftCluster(kafka, brokers, directory, process);
      } catch (error) {
        await process.stop();
        throw error;
      }
    } catch (error) {
      await rm(directory, { recursive: true, force: true });
      throw error;
    }
  }

  /** Process id of the JVM. */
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

  /** Creates a topic, and resolves when it can be written to and read. */
  async createTopic(topic: string, options: TopicOptions = {}): Promise<void> {
    const { partitions = 1, replicas = 1, config = {} } = options;
    const assignment = options.assignment ?? roundRobin(partitions, this.brokers.length, replicas);
    await this.#change(
      topic,
      assignment.length,
      createTopicRequest(topic, assignment, config, TOPIC_LIMIT_MS),
    );
  }

  /** Grows the topic to `total` partitions, and resolves when they are usable. The controller picks their brokers. */
  async addPartitions(topic: string, total: number): Promise<void> {
    await this.#change(topic, total, createPartitionsRequest(topic, total, TOPIC_LIMIT_MS));
  }

  /** Deletes a topic, and resolves when no broker lists it in its metadata any more. */
  async deleteTopic(topic: string): Promise<void> {
    await this.#ask(deleteTopicRequest(topic, TOPIC_LIMIT_MS), `Topic ${topic} cannot be deleted`);
    for (const broker of this.brokers)
      await waitFor(() => isTopicUnknown(broker, topic), {
        timeoutMs: TOPIC_LIMIT_MS,
        description: `the deletion of ${topic}`,
      });
  }

  async stopBroker(id: number): Promise<void> {
    await this.#process.command(`stop ${id}`);
  }

  async startBroker(id: number): Promise<void> {
    await this.#process.command(`start ${id}`);
  }

  async stop(): Promise<void> {
    await this.#process.stop();
    await rm(this.directory, { recursive: true, force: true });
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  get #first(): BrokerAddress {
    const [first] = this.brokers;
    if (first === undefined) throw new Error('The cluster has no broker');
    return first;
  }

  async #ask(request: Request<number>, failure: string): Promise<void> {
    const connection = new BrokerConnection(this.#first, { timeoutMs: TOPIC_LIMIT_MS });
    try {
      const errorCode = await connection.ask(request);
      if (errorCode !== 0) throw new Error(`${failure}: error ${errorCode}`);
    } finally {
      connection.close();
    }
  }

  async #change(topic: string, partitions: number, request: Request<number>): Promise<void> {
    await this.#ask(request, `Topic ${topic} cannot get ${partitions} partitions`);
    await waitFor(
      async () => {
        const lack = await whatTopicLacks(this.brokers, topic, partitions, 1);
        if (lack !== null) throw new Error(lack);
        return true;
      },
      {
        timeoutMs: TOPIC_LIMIT_MS,
        description: `topic ${topic} with ${partitions} partitions`,
        details: () => this.log,
      },
    );
  }
}

function createTopicRequest(
  topic: string,
  assignment: readonly number[][],
  config: Readonly<Record<string, string>>,
  timeoutMs: number,
): Request<number> {
  const body = new ByteWriter().int32(1).string(topic);
  body.int32(-1).int16(-1); // partition count and replication factor: -1, because the assignment gives both
  body.array([...assignment.entries()], ([partition, replicas]) => {
    body.int32(partition).array(replicas, (id) => body.int32(id));
  });
  body.array(Object.entries(config), ([name, value]) => body.string(name).string(value));
  return topicRequest({ apiKey: 19, apiVersion: 2 }, body, timeoutMs);
}

export function createPartitionsRequest(topic: string, total: number, timeoutMs: number): Request<number> {
  const body = new ByteWriter().int32(1).string(topic).int32(total).int32(-1); // no assignment
  return topicRequest({ apiKey: 37, apiVersion: 0 }, body, timeoutMs);
}

function deleteTopicRequest(topic: string, timeoutMs: number): Request<number> {
  const body = new ByteWriter().int32(1).string(topic).int32(timeoutMs).toBuffer();
  return { apiKey: 20, apiVersion: 1, body, read: errorOfTopic };
}

/**
 * Completes a CreateTopics or CreatePartitions request. Appends to `body` the two fields that both requests end with:
 * timeout and validate_only.
 */
function topicRequest(
  api: Pick<Request<number>, 'apiKey' | 'apiVersion'>,
  body: ByteWriter,
  timeoutMs: number,
): Request<number> {
  body.int32(timeoutMs).int8(0); // validate_only: false
  return { ...api, body: body.toBuffer(), read: errorOfTopic };
}

function errorOfTopic(response: ByteReader): number {
  response.int32(); // throttle time
  response.int32(); // one topic
  response.string();
  return response.int16();
}
