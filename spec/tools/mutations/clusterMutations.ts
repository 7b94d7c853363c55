import type { Mutation } from './mutation';
import { SPECS } from './specNames';

const TOPIC = 'lib/cluster/KnownTopic.ts';
const COMMITS = 'lib/consumption/OffsetCommits.ts';

/** Faults in how the client tracks cluster metadata, and in the safety checks that depend on that metadata. */
export const CLUSTER_MUTATIONS: readonly Mutation[] = [
  {
    fault: 'the cluster id of a new connection is not checked',
    edits: [{ file: 'lib/cluster/Cluster.ts', find: '>= WITH_CLUSTER_ID) {', replace: '< 0) {' }],
    spec: SPECS.foreignBroker,
  },
  {
    fault: 'metadata with an older leader epoch is believed',
    edits: [
      {
        file: TOPIC,
        find: 'if (this.isBehind(partition) && newest.has(partition.id)) continue;',
        replace: '',
      },
    ],
    spec: SPECS.olderEpochs,
  },
  {
    fault: 'the empty metadata of a broker that has just started is believed',
    edits: [
      {
        file: 'lib/cluster/requestMetadata.ts',
        find: 'if (view.brokers.length > 0) return view;',
        replace: 'return view;',
      },
    ],
    spec: SPECS.emptyMetadata,
  },
  {
    fault: 'a slow coordinator is left without asking a third broker',
    edits: [
      {
        file: 'lib/cluster/CoordinatorWatch.ts',
        find: 'const third = without(trusted, informant);',
        replace: 'const third = listed === null ? [] : without(trusted, informant);',
      },
    ],
    spec: SPECS.thirdBroker,
  },
  {
    fault: 'a position is committed to a topic that was created again',
    edits: [{ file: COMMITS, find: 'return identity?.isGone !== true;', replace: 'return true;' }],
    spec: SPECS.goneTopic,
  },
  {
    fault: "a copy of ZooKeeper's data is taken for a topic that was created again",
    edits: [
      { file: 'lib/offsets/ZookeeperOffsetStore.ts', find: 'parent.childrenDeleted > 0 && ', replace: '' },
    ],
    spec: SPECS.copiedOffsets,
  },
  {
    fault: 'a member that takes over a partition forgets that its topic was recreated',
    edits: [
      {
        file: 'lib/consumption/ClaimedPartitions.ts',
        find: 'const token = tokens.get(key);',
        replace: `const token = tokens.get(key);
          if (entry === undefined && this.all.some((one) => one.topic === at.topic)) topic.identity.forgetRecreation();`,
      },
    ],
    spec: SPECS.takenOverAfterRecreation,
  },
  {
    fault: "the stored topic id is not compared with the brokers' id",
    edits: [
      {
        file: 'lib/offsets/StoredTopicIds.ts',
        find: 'if (id !== null && id !== stored) await this.#mark(topic, id);',
        replace: '',
      },
    ],
    spec: SPECS.recreatedWhileStopped,
  },
  {
    fault: 'offsets in an open transaction are ignored',
    edits: [
      {
        file: 'lib/offsets/KafkaOffsetStore.ts',
        find: 'requireStable: true',
        replace: 'requireStable: false',
      },
    ],
    spec: SPECS.stableOffsets,
  },
  {
    fault: 'a position is validated only with its first leader',
    edits: [
      {
        file: 'lib/fetch/FetchPositions.ts',
        find: 'if (partition.fetch.validatedEpoch === leader.epoch) return false;',
        replace: 'if (partition.fetch.validatedEpoch !== NO_EPOCH) return false;',
      },
    ],
    spec: SPECS.validation,
  },
  {
    fault: 'commits have no leader epoch',
    edits: [{ file: COMMITS, find: 'history.epochBefore(nextOffset);', replace: '-1;' }],
    spec: SPECS.epochInCommit,
  },
  {
    fault: 'leaders are looked up only after an error',
    edits: [
      {
        file: 'lib/fetch/ConsumerFetcherManager.ts',
        find: 'this.#track(this.#leaderFinder.review());',
        replace: '',
      },
    ],
    spec: SPECS.periodicReview,
  },
];
