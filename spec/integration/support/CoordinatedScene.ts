import type { ConnectorConfig, ConsumerRebalanceListener, TopicPartition } from '../../../lib';
import { decodeAssignment, decodeSubscription } from '../../../lib/kafka/protocol/consumerProtocol';
import { LEAVE_GROUP } from '../../../lib/kafka/protocol/groupRequests';
import { partitionOf } from '../../support/checker/deliveries';
import type { BrokerAddress } from '../../support/cluster/clusterFiles';
import { startCluster } from '../../support/cluster/startCluster';
import type { BrokerProperties } from '../../support/cluster/TestCluster';
import { TestGroup, type Cluster, type JoinOptions } from '../../support/group/TestGroup';
import { LocalMember } from '../../support/members/LocalMember';
import { BrokerConnection } from '../../support/produce/BrokerConnection';
import { ByteWriter } from '../../support/produce/bytes';
import { BrokerTaps } from '../../support/proxy/BrokerTaps';
import type { KafkaTap } from '../../support/proxy/KafkaTap';
import { WAIT_LIMIT_MS } from '../../support/waitFor';

/** `ConnectorConfig` has only the strategies of ZooKeeper groups. */
export function strategies(names: string): Partial<ConnectorConfig> {
  return { 'partition.assignment.strategy': names as 'range' };
}

export const COOPERATIVE = strategies('cooperative-sticky');
/** An eager member that can be in a group with cooperative ones. */
export const BOTH_STRATEGIES = strategies('cooperative-sticky,range');

const BROKER_PROPERTIES = { 'group.initial.rebalance.delay.ms': '0', 'group.min.session.timeout.ms': '1000' };

export interface SceneOptions {
  /** Default: 4. */
  readonly partitions?: number;
  /** Default: true. */
  readonly load?: boolean;
  /** For all members. */
  readonly properties?: Partial<ConnectorConfig>;
}

export interface SceneMemberOptions extends JoinOptions {
  readonly listener?: (member: LocalMember) => ConsumerRebalanceListener;
}

/** A rebalance that cannot end yet. */
export interface HeldRebalance {
  release(): void;
}

/** Starts a broker behind a tap for the tests of a file or a describe block. Returns a function that makes scenes on it. */
export function useCoordinator(kafka: string): (options?: SceneOptions) => Promise<CoordinatedScene> {
  const newGroup = useTappedGroups((given) => startCluster({ on: 'both', ...given }), kafka, {
    brokerProperties: BROKER_PROPERTIES,
    defaults: { ...COOPERATIVE, 'heartbeat.interval.ms': 50 },
  });
  return async (options) => new CoordinatedScene(...(await newGroup(options)));
}

/** The same with any kind of cluster. The function makes a group whose members have these defaults. */
export function useTappedGroups<C extends Cluster & { stop(): Promise<unknown> }>(
  start: (options: {
    readonly kafka: string;
    readonly brokerProperties: (broker: BrokerAddress) => Promise<BrokerProperties>;
  }) => Promise<C>,
  kafka: string,
  {
    brokerProperties,
    defaults,
  }: { readonly brokerProperties: BrokerProperties; readonly defaults: Partial<ConnectorConfig> },
): (options?: SceneOptions) => Promise<[TestGroup<C>, KafkaTap]> {
  const taps = new BrokerTaps(kafka, 'group-');
  let cluster: C;
  beforeAll(async () => {
    cluster = await start({
      kafka,
      brokerProperties: async (broker) => ({ ...brokerProperties, ...(await taps.advertise(broker)) }),
    });
  });
  afterAll(async () => {
    await cluster.stop();
    await taps[Symbol.asyncDispose]();
  });
  return async ({ partitions = 4, load = true, properties } = {}) => {
    const tap = taps.of(1);
    const group = await TestGroup.on(cluster, {
      membership: 'coordinator',
      partitions,
      load,
      properties: {
        ...defaults,
        'bootstrap.servers': tap.proxy.address,
        'metadata.max.age.ms': 300_000, // the regular check would hide a missing rebalance
        ...properties,
      },
    });
    return [group, tap];
  };
}

/** A coordinator group under load, by default of cooperative members. The tap knows them by their consumer ids. */
export class CoordinatedScene implements AsyncDisposable {
  readonly group: TestGroup;
  readonly tap: KafkaTap;
  readonly #releases: (() => void)[] = [];

  constructor(group: TestGroup, tap: KafkaTap) {
    this.group = group;
    this.tap = tap;
  }

  prepare({ listener, ...options }: SceneMemberOptions = {}): LocalMember {
    const name = `m${this.group.members.length}`;
    const properties = { 'client.id': `${this.group.name}_${name}`, ...options.properties };
    const member = this.group.prepare({ ...options, name, properties });
    if (listener !== undefined) member.connector.setConsumerRebalanceListener(listener(member));
    return member;
  }

  /** The member that joins first leads. */
  join(options?: SceneMemberOptions): Promise<LocalMember> {
    return this.prepare(options).start();
  }

  /** Two members that have settled. */
  async pair(options?: SceneMemberOptions): Promise<[leader: LocalMember, follower: LocalMember]> {
    const members: [LocalMember, LocalMember] = [await this.join(options), await this.join(options)];
    await this.group.settle(...members);
    return members;
  }

  /**
   * Adds a member without topics, which is slow to join the next rebalance. Returns a function that starts this
   * rebalance, and resolves when the joins of the given members are under way.
   */
  async addLaggard(): Promise<(...members: LocalMember[]) => Promise<HeldRebalance>> {
    let held: Promise<void> | undefined;
    await this.join({
      topics: {},
      properties: { ...BOTH_STRATEGIES, 'rebalance.drain.timeout.ms': 200_000 },
      listener: () => ({ beforeReleasingPartitions: () => held }),
    });
    return async (...members) => {
      const { opened, open } = this.gate();
      held = opened;
      const before = members.map((member) => this.claimsOf(member).length);
      // Another member without topics starts a rebalance that moves nothing.
      this.join({ topics: {} }).catch(() => undefined);
      await this.group.until('the joins', () =>
        members.every((member, n) => this.claimsOf(member).length > (before[n] ?? 0)),
      );
      return { release: open };
    };
  }

  /** A promise that the spec resolves; at the latest, the end of the scene does. */
  gate(): { readonly opened: Promise<void>; readonly open: () => void } {
    let open = (): void => undefined;
    const opened = new Promise<void>((resolve) => (open = resolve));
    this.#releases.push(open);
    return { opened, open };
  }

  /** The latest generation for which a member has asked for its assignment. */
  get generation(): number {
    const syncs = this.tap.requests('SyncGroup').filter(({ groupId }) => groupId === this.group.name);
    return Math.max(...syncs.map(({ generationId }) => generationId));
  }

  /** The partitions that the member has claimed in each of its joins. */
  claimsOf({ consumerId }: LocalMember): string[][] {
    return this.tap
      .requests('JoinGroup', consumerId)
      .map(({ protocols }) =>
        namesOf(protocols.slice(0, 1).flatMap(({ metadata }) => decodeSubscription(metadata).owned)),
      );
  }

  /** What the leader has given the member in each generation that both were in. */
  sharesOf(member: LocalMember, leader: LocalMember): string[][] {
    return this.tap
      .requests('SyncGroup', leader.consumerId)
      .flatMap(({ assignments }) =>
        assignments.filter(({ memberId }) => memberId.startsWith(member.consumerId)),
      )
      .map(({ assignment }) => namesOf(decodeAssignment(assignment).partitions));
  }

  /** The member id of its last SyncGroup. */
  memberIdOf({ consumerId }: LocalMember): string {
    return this.tap.requests('SyncGroup', consumerId).at(-1)?.memberId ?? '';
  }

  /** Removes a member from the group without its knowledge, as an operator can. */
  async remove(memberId: string): Promise<void> {
    const connection = new BrokerConnection(this.tap.proxy.target, { timeoutMs: WAIT_LIMIT_MS });
    const body = new ByteWriter().string(this.group.name).string(memberId).toBuffer();
    try {
      await connection.ask({ apiKey: LEAVE_GROUP.key, apiVersion: 0, body, read: () => null });
    } finally {
      connection.close();
    }
  }

  /** Resolves when each of these partitions has delivered a new message to the member. */
  async untilDelivered({ messages }: LocalMember, partitions: readonly string[]): Promise<void> {
    const from = messages.length;
    await this.group.until(`new messages of ${partitions.join(' ')}`, () => {
      const delivered = new Set(messages.slice(from).map(partitionOf));
      return partitions.every((at) => delivered.has(at));
    });
  }

  /** The partitions that members have lost. */
  get lost(): string[] {
    return this.group.members.flatMap((member) =>
      member instanceof LocalMember ? goneFrom(member as LocalMember, 'lost') : [],
    );
  }

  [Symbol.asyncDispose](): Promise<void> {
    for (const release of this.#releases) release();
    return this.group[Symbol.asyncDispose]();
  }
}

/** Sorted "topic/partition". */
export function namesOf(partitions: readonly TopicPartition[]): string[] {
  return partitions.map(partitionOf).sort();
}

/** All partitions that the member has released or lost so far. */
export function goneFrom(member: LocalMember, how: 'released' | 'lost'): string[] {
  return namesOf(member.eventsOf(`partitions:${how}`).flatMap(({ partitions }) => partitions));
}

export function without(all: readonly string[], some: readonly string[]): string[] {
  return all.filter((one) => !some.includes(one));
}
