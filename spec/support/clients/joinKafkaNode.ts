import path from 'node:path';

import { messageOf, partitionOf, type Delivered } from '../checker/deliveries';
import type { Member } from '../group/Member';
import type { TestGroup } from '../group/TestGroup';
import { LineProcess } from '../LineProcess';
import { withDeadline } from '../waitFor';
import type { KafkaNodeLine, KafkaNodeOptions, Protocol } from './kafkaNodeProcess';

const SCRIPT = path.join(__dirname, 'kafkaNodeProcess.ts');
const CLOSE_LIMIT_MS = 60_000;

/** Starts the `ConsumerGroup` of kafka-node 5.0.0 as a member of a coordinator group. */
export function joinConsumerGroup(group: TestGroup, protocol: Protocol): Member {
  return join(group, { ...namesIn(group), kafkaHost: group.bootstrapServers, protocol });
}

/** Starts the `HighLevelConsumer` of kafka-node 2.6.1 as a member of a ZooKeeper group. */
export function joinHighLevelConsumer(group: TestGroup): Member {
  return join(group, { ...namesIn(group), zookeeperConnect: group.zookeeperConnect });
}

function namesIn({ name, topic, members }: TestGroup): Pick<KafkaNodeOptions, 'groupId' | 'id' | 'topic'> {
  return { groupId: name, id: `${name}_kafka-node${members.length}`, topic };
}

function join(group: TestGroup, options: KafkaNodeOptions): Member {
  const member = new KafkaNodeMember(options);
  group.excuse((repetition) => member.repeatable.filter((one) => one === messageOf(repetition)).length);
  return group.add(member);
}

class KafkaNodeMember implements Member {
  readonly consumerId: string;
  readonly messages: Delivered[] = [];
  readonly errors: string[] = [];
  /**
   * The messages that another member may receive again, because kafka-node gave up their partition before it had
   * committed them. See docs/guide/moving-from-kafka-node.md.
   */
  readonly repeatable: string[] = [];
  owned: readonly string[] = [];
  readonly #process: LineProcess;
  readonly #releasesBeforeCommit: boolean;
  /** The length of `messages` when the latest rebalance started. kafka-node committed those messages at that point. */
  #committed = 0;

  constructor(options: KafkaNodeOptions) {
    this.consumerId = options.id;
    this.#releasesBeforeCommit = 'zookeeperConnect' in options;
    this.#process = new LineProcess({
      command: process.execPath,
      args: ['--import', 'tsx', SCRIPT, JSON.stringify(options)],
      onLine: (line) => {
        this.#receive(JSON.parse(line) as KafkaNodeLine);
        return true;
      },
    });
  }

  get log(): string {
    const state = `${this.consumerId} owns ${this.owned.join(' ')}, has ${this.messages.length} messages.`;
    return [state, ...this.errors, this.#process.logTail()].join('\n');
  }

  /** Closes the consumer with `close(true)`, which commits, and waits for its process to exit. */
  async stop(): Promise<void> {
    this.#process.writeLine('close');
    const how = await withDeadline(this.#process.exited, CLOSE_LIMIT_MS, `end of ${this.consumerId}`);
    if (how !== 'exit code 0') throw new Error(this.log);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#process.kill();
  }

  #receive(line: KafkaNodeLine): void {
    switch (line.line) {
      case 'message':
        this.messages.push(line.message);
        // kafka-node commits and gives up a partition without waiting for the fetch in flight. It still delivers the
        // messages of that fetch, but does not commit them, so the next owner receives them again.
        if (!this.owned.includes(partitionOf(line.message))) this.repeatable.push(messageOf(line.message));
        break;
      case 'rebalancing':
        this.owned = [];
        this.#committed = this.messages.length;
        break;
      case 'rebalanced':
        this.owned = line.owned;
        break;
      case 'closing':
        this.owned = [];
        if (this.#releasesBeforeCommit)
          this.repeatable.push(...this.messages.slice(this.#committed).map(messageOf));
        break;
      case 'error':
        this.errors.push(line.error);
        break;
    }
  }
}
