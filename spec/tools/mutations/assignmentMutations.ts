import type { Mutation } from './mutation';
import { SPECS } from './specNames';

const REGISTRY = 'lib/group/zookeeper/ConsumerRegistry.ts';

/** Faults in how a ZooKeeper group tracks its members and topics, and assigns partitions. */
export const ASSIGNMENT_MUTATIONS: readonly Mutation[] = [
  {
    fault: 'changes of members are not watched',
    edits: [
      {
        file: REGISTRY,
        find: 'children(this.#paths.ids, { watch: true })',
        replace: 'children(this.#paths.ids)',
      },
    ],
    spec: SPECS.strictOrder,
  },
  {
    fault: 'a reader of another topic interrupts this member',
    edits: [
      {
        file: 'lib/group/zookeeper/ZookeeperMember.ts',
        find: 'comparable(own)',
        replace: 'comparable(topics)',
      },
    ],
    spec: {
      file: 'integration/zookeeperGroup/restartingMember.ci.spec.ts',
      test: 'a member that joins and leaves every 100 ms does not interrupt the readers of other topics (roundrobin, by name)',
    },
  },
  {
    fault: 'changes of a topic are not watched',
    edits: [
      {
        file: 'lib/cluster/ZookeeperRegistry.ts',
        find: 'const node = await this.#session.read(path, { watch: true });',
        replace: 'const node = await this.#session.read(path);',
      },
    ],
    spec: SPECS.unchangedTopic,
  },
  {
    fault: 'a topic filter does not notice new topics',
    edits: [
      {
        file: 'lib/cluster/ZookeeperRegistry.ts',
        find: 'children(BROKER_TOPICS_PATH, { watch: true })',
        replace: 'children(BROKER_TOPICS_PATH)',
      },
    ],
    spec: SPECS.laterTopic,
  },
  {
    fault: 'roundrobin considers only the topics of the member itself',
    edits: [
      {
        file: 'lib/group/zookeeper/ZookeeperMember.ts',
        find: "assignorOf(config).name === 'range'",
        replace: 'true',
      },
    ],
    spec: SPECS.topicsOfOthers,
  },
  {
    fault: 'a topic filter includes internal topics',
    edits: [
      {
        file: 'lib/group/GroupSubscriptions.ts',
        find: "if (!config['exclude.internal.topics']) return [];",
        replace: 'if (Date.now() > 0) return [];',
      },
    ],
    spec: SPECS.internalTopics,
  },
  {
    fault: 'a member counts for topics that it has not subscribed to',
    edits: [
      {
        file: 'lib/group/GroupSubscriptions.ts',
        find: 'subscription.get(topic) ?? 0',
        replace: 'subscription.get(topic) ?? 1',
      },
    ],
    spec: SPECS.otherTopics,
  },
  {
    fault: 'a member that leaves between listing and reading the registrations fails the attempt',
    edits: [
      {
        file: REGISTRY,
        find: 'if (node === null) return null;',
        replace: 'if (node === null) decodeRegistration(Buffer.alloc(0), path);',
      },
    ],
    spec: SPECS.memberLeft,
  },
  {
    fault: 'an attempt stops the fetchers before it has read the registrations',
    edits: [
      {
        file: 'lib/group/zookeeper/ZKRebalanceListener.ts',
        find: 'const before = await this.#planOrNull(member);',
        replace:
          "await runs.step('stop-fetchers', () => this.#parts.consumption.stop(this.#parts.consumption.partitions));\n    const before = await this.#planOrNull(member);",
      },
    ],
    spec: SPECS.malformedRegistration,
  },
  {
    fault: 'a registration does not wait for the node of an earlier session to be deleted',
    edits: [{ file: REGISTRY, find: 'limitMs + ID_RETRY_MS', replace: '0' }],
    spec: SPECS.restartedMember,
  },
  {
    fault: 'a registration waits without a limit for a name that is in use',
    edits: [{ file: REGISTRY, find: 'limitMs + ID_RETRY_MS', replace: 'Infinity' }],
    spec: SPECS.idInUse,
  },
];
