import type { EmbeddedCluster } from '../../../../lib/testing';
import type { BrokerAddress, ServerAddress } from '../../../support/cluster/clusterFiles';
import type { Command } from '../member/Application';
import type { Recorder } from '../member/recordEvents';
import type { Routes } from '../network/redirect';
import type { GroupPlan, ProcessPlan } from '../plan/Schedule';

/** Every broker can become the coordinator. */
export const OFFSETS_TOPIC_SIZE = {
  'offsets.topic.num.partitions': '1',
  'offsets.topic.replication.factor': '3',
};

/** The times of classic members. Seeds would take more than four times as long with the default of 45 s. */
export function consumerProtocolTimes({ sessionMs }: GroupPlan): Record<string, string> {
  return {
    'group.consumer.session.timeout.ms': String(sessionMs),
    'group.consumer.min.session.timeout.ms': String(sessionMs),
    'group.consumer.heartbeat.interval.ms': '3000',
    'group.consumer.min.heartbeat.interval.ms': '3000',
  };
}

export interface Payload {
  readonly key: string;
  readonly value: string;
}

type Done = Promise<void> | void;

/** Three brokers, each with a replica of every partition, and ZooKeeper. */
export interface Servers {
  readonly cluster: {
    readonly zookeeperConnect: string;
    readonly zookeeperServers: readonly ServerAddress[];
    readonly brokers: readonly BrokerAddress[];
    createTopic(topic: string, options: { partitions: number; replicas: number }): Done;
    addPartitions(topic: string, total: number): Done;
    stopBroker(id: number): Done;
    startBroker(id: number): Done;
    stopZookeeper(server: number): Done;
    startZookeeper(server: number): Done;
    expireSession(id: string): Done;
  };
  /** For the faults that real servers cannot play. */
  readonly embedded?: EmbeddedCluster;
  /** Waits until all replicas are in sync again after a fault. */
  untilRecovered(): Done;
  /** Gives each partition another leader. */
  moveLeaders(topic: string): Done;
  /** Resolves with the offset of the first message. */
  produce(
    topic: string,
    partition: number,
    messages: readonly Payload[],
    isCompressed: boolean,
  ): Promise<number>;
  stop(): Promise<void>;
}

export interface MemberProcess {
  readonly hasEnded: boolean;
  tell(command: Command): void;
  stall(): void;
  resume(): void;
  kill(): Done;
}

/** Where a schedule is played: in a simulation, or with real servers and processes. */
export interface World {
  readonly servers: Servers;
  startMember(plan: ProcessPlan, routes: Routes, record: Recorder): MemberProcess;
}
