import path from 'node:path';

import type { ConnectorConfig } from '../../../lib';
import { TestGroup } from '../../support/group/TestGroup';
import { NodeMember } from '../../support/members/NodeMember';
import type { Host, Network } from './Network';
import type { NetworkCluster } from './NetworkCluster';

/** The connector settings of each kind of group. All other settings keep their defaults. */
const SETTINGS = {
  zookeeper: {},
  'cooperative-zookeeper': { 'rebalance.protocol': 'cooperative' },
  coordinator: { 'group.membership': 'coordinator' },
} satisfies Record<string, Partial<ConnectorConfig>>;
export type Kind = keyof typeof SETTINGS;

/**
 * The broker ids of each partition's replicas, leader first. Broker 3, the group coordinator, is never a follower, so
 * its failure delays writes only to the partitions that it leads.
 */
const ASSIGNMENT = [1, 2, 3, 1, 2, 3].map((leader) => [leader, leader === 1 ? 2 : 1]);
/**
 * The producer's settings. It writes 24 messages per second. Its timeout is short, so that it soon gives up on an
 * unresponsive partition leader.
 */
const LOAD = { pauseMs: 750, attemptMs: 2000 };

export interface Place {
  readonly network: Network;
  readonly cluster: NetworkCluster;
  /** The folder for the members' logs. */
  readonly logs: string;
}

/** A consumer group whose members each run in a network namespace, while a producer keeps writing to their topic. */
export class NetworkGroup extends TestGroup<NetworkCluster> {
  readonly processes: NodeMember[] = [];
  readonly #place: Place;
  readonly #kind: Kind;

  constructor(place: Place, kind: Kind) {
    super(place.cluster, {
      name: kind,
      membership: kind === 'coordinator' ? kind : 'zookeeper',
      topics: { [kind]: { assignment: ASSIGNMENT } },
      load: LOAD,
    });
    this.#place = place;
    this.#kind = kind;
  }

  /** Starts members on the hosts member1 and member2, and resolves when both are reading. */
  async start(): Promise<void> {
    await this.setUp();
    await this.joinOn('member1');
    await this.joinOn('member2');
    await this.settle();
  }

  async joinOn(host: Host): Promise<void> {
    const servers =
      this.membership === 'zookeeper'
        ? { 'zookeeper.connect': this.zookeeperConnect }
        : { 'bootstrap.servers': this.bootstrapServers };
    const member = await NodeMember.start({
      group: this.name,
      topics: { [this.topic]: 1 },
      properties: { ...SETTINGS[this.#kind], ...servers, 'consumer.id': host },
      hasConnectorDefaults: true,
      namespace: this.#place.network.namespaceOf(host),
      logFile: path.join(this.#place.logs, `${this.name}-${host}.log`),
    });
    this.processes.push(this.add(member));
  }
}
