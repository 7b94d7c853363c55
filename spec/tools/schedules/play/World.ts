import type { EmbeddedCluster } from '../../../../lib/testing';
import type { BrokerAddress, ServerAddress } from '../../../support/cluster/clusterFiles';
import type { Rules } from '../check/History';
import type { Command } from '../member/Application';
import type { Recorder } from '../member/recordEvents';
import type { Routes } from '../network/redirect';
import {
  usesZookeeper,
  type GapKind,
  type GroupPlan,
  type ProcessPlan,
  type Scene,
  type Settings,
} from '../plan/Schedule';

/**
 * Gives the offsets topic one partition with a replica on each broker, so that any broker can become the coordinator.
 */
export const OFFSETS_TOPIC_SIZE = {
  'offsets.topic.num.partitions': '1',
  'offsets.topic.replication.factor': '3',
};

/**
 * Returns broker properties that make the session timeout and heartbeat interval for `group.protocol=consumer` the same
 * as for classic members. With the default timeout of 45 s, seeds would take more than four times as long.
 */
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

export interface Addresses {
  readonly zookeeperConnect: string;
  readonly zookeeperServers: readonly ServerAddress[];
  readonly brokers: readonly BrokerAddress[];
}

/** The settings with which a member of this group finds the servers. */
export function addressesOf(
  { zookeeperConnect, brokers }: Addresses,
  group: Omit<Rules, 'slackMs'>,
): Settings {
  const hasZookeeper = usesZookeeper(group);
  return {
    ...(hasZookeeper && { 'zookeeper.connect': zookeeperConnect }),
    ...((!hasZookeeper || group.membership === 'migrating' || group.kafka === '4') && {
      'bootstrap.servers': brokers.map(({ host, port }) => `${host}:${port}`).join(),
    }),
  };
}

/** The operations that embedded servers support but real servers do not. */
interface EmbeddedControls {
  readonly embedded: EmbeddedCluster;
  /** Appends an offset gap to the partition's log. Returns the gap's first offset and its size. */
  readonly leaveGap: (kind: GapKind, topic: string, partition: number) => { offset: number; size: number };
  /** Writes a group offset directly into Kafka's offset store, to imitate a commit by a transactional producer. */
  readonly commitElsewhere: (partition: string, offset: number) => void;
  readonly startAnother: (scene: Scene) => Promise<EmbeddedServers>;
}

export type EmbeddedServers = Servers & EmbeddedControls;

/** The servers of a test run: ZooKeeper and three brokers. Each broker has a replica of every partition. */
export interface Servers extends Partial<EmbeddedControls> {
  readonly cluster: Addresses & {
    createTopic(topic: string, options: { partitions: number; replicas: number }): Done;
    addPartitions(topic: string, total: number): Done;
    stopBroker(id: number): Done;
    startBroker(id: number): Done;
    stopZookeeper(server: number): Done;
    startZookeeper(server: number): Done;
    expireSession(id: string): Done;
  };
  /** Waits until all replicas are in sync again after a fault. */
  untilRecovered(): Done;
  /** Moves each partition of the topic to another leader. */
  moveLeaders(topic: string): Done;
  /** Writes the messages, and resolves with the offset of the first one. */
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
