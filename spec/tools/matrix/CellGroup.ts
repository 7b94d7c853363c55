import type { ConnectorConfig, TopicPartition } from '../../../lib';
import type { RealCluster } from '../../support/cluster/RealCluster';
import type { ZookeeperAdmin } from '../../support/cluster/ZookeeperAdmin';
import { JvmMember } from '../../support/jvm/JvmMember';
import { NodeMember } from '../../support/members/NodeMember';
import { asText, ownersOf, rangeOf } from '../../support/ownership';
import { waitFor } from '../../support/waitFor';

/** Prefix of the client.id of all Node members. */
export const CLIENT_IDS = 'matrix-member';

const LIMIT_MS = 90_000;
/** How many new messages each partition must deliver to count as making progress. */
const NEW_MESSAGES = 25;
/** Positions are stored rarely enough that a crash causes repeated messages. */
const PROPERTIES: Partial<ConnectorConfig> = {
  'rebalance.backoff.ms': 300,
  'auto.commit.interval.ms': 1000,
};

type Member = NodeMember | JvmMember;

/** The group that reads all topics of a cell, with one stream for each topic in each member. */
export class CellGroup implements AsyncDisposable {
  readonly name = 'matrix';
  /** All members, including those that have left. */
  readonly members: Member[] = [];
  readonly #cluster: RealCluster;
  readonly #zookeeper: ZookeeperAdmin;
  readonly #partitions: readonly TopicPartition[];
  readonly #topics: readonly string[];
  /** The topics of each current member. */
  readonly #present = new Map<Member, readonly string[]>();

  private constructor(
    cluster: RealCluster,
    zookeeper: ZookeeperAdmin,
    partitions: readonly TopicPartition[],
  ) {
    this.#cluster = cluster;
    this.#zookeeper = zookeeper;
    this.#partitions = partitions;
    this.#topics = [...new Set(partitions.map(({ topic }) => topic))];
  }

  static async of(cluster: RealCluster, partitions: readonly TopicPartition[]): Promise<CellGroup> {
    return new CellGroup(cluster, await cluster.zookeeper(), partitions);
  }

  /** Resolves when the member has its streams. Use `share` to wait for its partitions. */
  async joinNode(): Promise<NodeMember> {
    const name = `${CLIENT_IDS}-${this.members.length}`;
    const properties = { ...PROPERTIES, 'consumer.id': name, 'client.id': name };
    const member = await NodeMember.start({ ...this.#optionsFor(this.#topics), properties });
    this.members.push(member);
    this.#present.set(member, this.#topics);
    return member;
  }

  async joinJvm(topics: readonly string[]): Promise<JvmMember> {
    const member = await JvmMember.start(this.#optionsFor(topics));
    this.members.push(member);
    this.#present.set(member, topics);
    return member;
  }

  /** Shuts the member down, which commits. */
  async leave(member: Member): Promise<void> {
    this.#present.delete(member);
    await member.stop();
  }

  async kill(member: Member): Promise<void> {
    this.#present.delete(member);
    await member.kill();
  }

  /** Resolves when ZooKeeper and each member agree with the assignment by `range`. */
  async share(): Promise<void> {
    const wanted = new Map<string, string>();
    for (const topic of this.#topics) {
      const subscribed = [...this.#present].filter(([, topics]) => topics.includes(topic));
      const threads = subscribed.map(([{ consumerId }]) => `${consumerId}-0`);
      const count = this.#partitions.filter((one) => one.topic === topic).length;
      for (const [partition, thread] of rangeOf(topic, count, threads)) wanted.set(partition, thread);
    }
    await this.until(`owners ${asText(wanted)}`, async () => {
      if (asText(await ownersOf(this.#zookeeper, this.name, this.#topics)) !== asText(wanted)) return false;
      return [...this.#present.keys()].every(({ consumerId, owned }) => {
        const own = [...wanted].filter(([, thread]) => thread === `${consumerId}-0`);
        return asText(owned) === asText(new Map(own));
      });
    });
  }

  /**
   * Resolves when each partition has delivered messages beyond its last known offset. Members deliver a
   * partition in order, so everything that its last change of owner repeated has been delivered by then.
   */
  async progress(): Promise<void> {
    const before = new Map<string, number>();
    const counts = this.members.map(({ messages }) => messages.length);
    for (const { topic, partition, offset } of this.members.flatMap(({ messages }) => messages)) {
      const at = `${topic}/${partition}`;
      before.set(at, Math.max(before.get(at) ?? -1, offset));
    }
    await this.until('new messages from all partitions', () => {
      const fresh = this.members.flatMap(({ messages }, index) => messages.slice(counts[index]));
      const further = fresh.filter(
        ({ topic, partition, offset }) =>
          offset >= (before.get(`${topic}/${partition}`) ?? -1) + NEW_MESSAGES,
      );
      const grown = new Set(further.map(({ topic, partition }) => `${topic}/${partition}`));
      return grown.size === this.#partitions.length;
    });
  }

  /** Resolves when the stored positions ("topic/partition") equal these. */
  async untilStored(positions: ReadonlyMap<string, number>): Promise<void> {
    for (const [at, position] of positions) {
      await this.until(`position ${position} of ${at}`, async () => {
        const node = await this.#zookeeper.get(`/consumers/${this.name}/offsets/${at}`);
        return node?.data?.toString() === String(position);
      });
    }
  }

  /** Resolves when the group has no registrations and no owner nodes. */
  async untilEmpty(): Promise<void> {
    await this.until('a group without members and owners', async () => {
      const ids = await this.#zookeeper.children(`/consumers/${this.name}/ids`);
      const owners = await ownersOf(this.#zookeeper, this.name, this.#topics);
      return ids.length === 0 && owners.size === 0;
    });
  }

  /** Resolves when the condition returns something truthy; rejects as soon as a member reports a problem. */
  async until(description: string, condition: () => unknown): Promise<void> {
    const hasComplained = (): boolean => complaintsOf(this.members).length > 0;
    await waitFor(async () => hasComplained() || (await condition()), {
      timeoutMs: LIMIT_MS,
      description,
      details: () => [...this.#present.keys()].map(({ log }) => log).join('\n'),
    });
    if (hasComplained()) throw new Error('a member has reported a problem');
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.members.map((member) => member[Symbol.asyncDispose]()));
    await this.#zookeeper.close();
  }

  #optionsFor(topics: readonly string[]) {
    const counts = Object.fromEntries(topics.map((topic) => [topic, 1]));
    return { zookeeperConnect: this.#cluster.zookeeperConnect, group: this.name, topics: counts };
  }
}

/** Rebalances of the Node members that changed something. */
export function rebalancesOf(members: readonly Member[]): number {
  return members.reduce((sum, member) => sum + (member instanceof NodeMember ? member.rebalances : 0), 0);
}

/** Problems that members have reported. */
export function complaintsOf(members: readonly Member[]): string[] {
  return members.flatMap((member) => {
    if (member instanceof JvmMember) return member.errors.map((error) => `${member.consumerId}: ${error}`);
    const failures = member.eventsOf('partition:failed');
    const resets = member.eventsOf('offset:reset').filter(({ why }) => why !== 'none');
    return [
      ...member.errors.map(({ code, message }) => `${String(code)} ${message}`),
      ...failures.map(({ topic, partition }) => `${topic}/${partition} failed`),
      ...resets.map(({ topic, partition, from }) => `${topic}/${partition} was reset from ${String(from)}`),
    ].map((text) => `${member.consumerId}: ${text}`);
  });
}
