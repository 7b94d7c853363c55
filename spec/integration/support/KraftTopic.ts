import type { EmbeddedCluster } from '../../../lib/testing';
import type { TestGroup } from '../../support/group/TestGroup';

interface Reader {
  readonly messages: readonly { readonly partition: number; readonly value: string | null }[];
  stop(): Promise<unknown>;
}

/** The topic of a group with offsets in ZooKeeper, on embedded brokers in KRaft mode. It has one partition. */
export class KraftTopic {
  readonly #group: TestGroup<EmbeddedCluster>;
  #last = '';

  constructor(group: TestGroup<EmbeddedCluster>) {
    this.#group = group;
  }

  /** The data of the znode above the topic's offsets. */
  get stored(): string | undefined {
    const { cluster, paths, topic } = this.#group;
    return cluster.znodes(paths.offsetsOf(topic)).get(paths.offsetsOf(topic));
  }

  produce(...values: readonly string[]): void {
    this.#group.cluster.produce(this.#group.topic, values);
    this.#last = values.at(-1) ?? this.#last;
  }

  recreateWith(...values: readonly string[]): void {
    const { cluster, topic } = this.#group;
    cluster.deleteTopic(topic);
    cluster.createTopic(topic, { partitions: 1 });
    this.produce(...values);
  }

  /** Waits until the member has received the message that was produced last. Returns the values that it has received. */
  async receivedBy({ messages }: Reader): Promise<(string | null)[]> {
    await this.#group.until(`the message "${this.#last}"`, () => messages.at(-1)?.value === this.#last);
    return messages.map(({ value }) => value);
  }

  /** Lets a member read to the end and stop. Returns the values that it has received. */
  async readBy(joining: Reader | Promise<Reader>): Promise<(string | null)[]> {
    const member = await joining;
    const values = await this.receivedBy(member);
    await member.stop();
    return values;
  }
}
