/**
 * Which specs run when. An entry is the start of a path below spec/, and the longest entry that matches a file decides.
 * Files without an entry belong to `npm run test:release`. Files start in the order of their entries: slow ones first.
 */
export const TIERS = {
  /** `npm test`: needs only Node. */
  test: [
    'integration/schedules.spec.ts',
    'integration/zookeeperGroup/',
    'integration/',
    'unit/zookeeper/',
    'unit/stream/',
    'unit/',
    'repository/',
  ],
  /** `npm run test:ci` */
  ci: [
    'package/lint.spec.ts',
    'package/checks.spec.ts',
    'package/installed.spec.ts',
    'checkers/schedules.plantedDefects.spec.ts',
    'package/pagePrograms.spec.ts',
    'package/scripts.spec.ts',
    'package/tarball.spec.ts',
    'package/testingPage.spec.ts',
    'real/coordinatorGroup/releases.spec.ts',
    'real/cluster/elections.spec.ts',
    'real/security/brokers.spec.ts',
    'real/security/zookeeper.spec.ts',
    'interop/scala/twoMembers.spec.ts',
    'interop/java/group.spec.ts',
    'interop/kafkaNode/',
    'interop/kafkajs/movingPage.spec.ts',
    'integration/schedules.moreSeeds.spec.ts',
    'integration/fetch/corruptResponses',
    'differential/zookeeper/',
    'checkers/',
    'browser/',
    'integration/consumerProtocol/rebalances.spec.ts',
    'integration/consumerProtocol/fencing.spec.ts',
    'integration/consumerProtocol/fallback.spec.ts',
    'integration/admin/monitorFaults.spec.ts',
    'integration/admin/monitorHttp.spec.ts',
    'integration/admin/consumerProtocol.spec.ts',
    'integration/zookeeperGroup/membersUnderLoad.spec.ts',
    'integration/coordinatorGroup/cooperative',
    'integration/zookeeperGroup/cooperative',
    'integration/streams/changingTopics.spec.ts',
    'integration/streams/threadsInGroups.spec.ts',
    'integration/admin/migration',
    'integration/migration/basics.spec.ts',
    'integration/migration/withoutZookeeper.spec.ts',
    'integration/examples/',
    'integration/fetch/load.spec.ts',
    'integration/fetch/memory.spec.ts',
    'integration/lifecycle/processExit.spec.ts',
    'integration/cluster/slowLookUps.spec.ts',
    'integration/zookeeperGroup/manyOwnerNodes.spec.ts',
    'integration/lifecycle/mistakes.spec.ts',
    'integration/cluster/longFaults.spec.ts',
    'integration/cluster/connections.spec.ts',
    'integration/cluster/recreatedTopic.spec.ts',
    'integration/zookeeperSession/flappingServer.spec.ts',
    'integration/fetch/brokenResponses.spec.ts',
    'integration/admin/faults.spec.ts',
    'integration/zookeeperGroup/zookeeperFaults.spec.ts',
    'integration/coordinatorGroup/faults.spec.ts',
    'integration/fetch/brokerFaults.spec.ts',
    'unit/kafka/records/fuzz.spec.ts',
    'integration/offsets/missingOffsets.spec.ts',
    'integration/monitoring/health.spec.ts',
    'integration/coordinatorGroup/stoppedMember.spec.ts',
    'integration/zookeeperGroup/crashingMembers.spec.ts',
    'integration/zookeeperGroup/stoppedMember.spec.ts',
    'integration/zookeeperGroup/rollingRestarts.spec.ts',
    'integration/zookeeperGroup/ensembleRestarts.spec.ts',
    'integration/zookeeperGroup/restartingMember.spec.ts',
    'integration/cluster/emptyMetadata.spec.ts',
    'integration/cluster/fetchSessions.spec.ts',
    'unit/kafka/records/MessageCursor.captured.spec.ts',
    'unit/kafka/records/recordBatch.property.spec.ts',
    'unit/kafka/compression/vectors.spec.ts',
    'unit/security/stores/javaStore.spec.ts',
    'unit/kafka/records/MessageCursor.damaged.spec.ts',
    'unit/stream/forEach/schedules.property.spec.ts',
    'unit/stream/batches.property.spec.ts',
    'unit/stream/thread/forEachInThread.spec.ts',
    'unit/group/coordinator/classic/sticky/stickyAssignment.property.spec.ts',
    'integration/offsets/startPositions',
    'integration/withoutGroup/faults.spec.ts',
    'integration/withoutGroup/wrongMetadata.spec.ts',
    'unit/cli/monitor/memory.spec.ts',
    'unit/testing/',
  ],
  /** Exceptions from the entries above, which wait for many sessions to end, or play many seeds. */
  release: [
    'integration/migration/',
    'integration/consumerProtocol/',
    'integration/coordinatorGroup/lateAssignment.spec.ts',
    'integration/streams/longBlocks.spec.ts',
    'integration/streams/longComputations.spec.ts',
    'unit/admin/judge.model.spec.ts',
  ],
};

/** The integration specs that `npm run test:ci` repeats on real servers. `npm run test:release` repeats the others. */
export const REAL_IN_CI = ['integration/zookeeperGroup/basics.spec.ts'];

export type Tier = keyof typeof TIERS;

export const ENTRIES = Object.values(TIERS).flat();

export function entryOf(file: string): string {
  return ENTRIES.filter((entry) => file.startsWith(entry)).sort((a, b) => b.length - a.length)[0] ?? '';
}

export function tierOf(file: string): Tier {
  if (TIERS.test.includes(entryOf(file))) return 'test';
  return TIERS.ci.includes(entryOf(file)) ? 'ci' : 'release';
}
