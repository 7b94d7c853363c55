import type { NamedSpec } from './mutation';

const OWNERSHIP = 'integration/zookeeperGroup/ownership.ci.spec.ts';

const onKafka =
  (file: string) =>
  (test: string): NamedSpec => ({
    file: `integration/zookeeperGroup/${file}.spec.ts`,
    test: `on Kafka 0.8.2.2 ${test}`,
  });
const order = onKafka('rebalanceOrder');
const inFlight = onKafka('inFlightMessages');
const reclaimed = onKafka('reclaimedPartitions');
const filters = onKafka('topicFilters.ci');
const ownership = (test: string): NamedSpec => ({ file: OWNERSHIP, test });
const kept = (test: string): NamedSpec => ({
  file: 'integration/zookeeperGroup/keptPartitions.spec.ts',
  test: `without automatic commits, a partition that is released and claimed again ${test}`,
});
const unavailableCoordinator = (test: string): NamedSpec => ({
  file: 'integration/zookeeperGroup/unavailableCoordinator.spec.ts',
  test,
});
const unit = (file: string, test: string): NamedSpec => ({ file: `unit/${file}`, test });

/** The tests that must catch the mutations. Each key is a short name that the lists of mutations use for the test. */
export const SPECS = {
  strictOrder: order(
    'a rebalance commits, releases, claims and reads offsets in this order, for partitions that move and for those that stay',
  ),
  lateCommit: order('a rebalance releases partitions only after every commit is confirmed, however late'),
  firstPosition: order(
    'a rebalance also commits initial positions, so that the next owner delivers no older messages',
  ),
  shutdown: order(
    'a rebalance caused by a shutdown resumes at the committed offsets, and the leaving member commits, releases and ends its session in that order',
  ),
  inFlight: inFlight(
    'a message being processed when a rebalance starts delays the rebalance, counts as processed, and is not repeated by the next owner',
  ),
  drainTimeout: inFlight(
    'a message being processed when a rebalance starts delays the rebalance by at most rebalance.drain.timeout.ms, and is not committed if it finishes later',
  ),
  inFlightOfLostSession: inFlight(
    'a message being processed when a rebalance starts does not delay the release of a lost session’s partitions, and is never committed',
  ),
  staleAssignment: inFlight(
    'a message being processed when a rebalance starts delays the assignment, which includes members that join in the meantime',
  ),
  commitDuringRebalance: inFlight(
    'a commit during a rebalance waits until the rebalance ends, and is rejected for a partition that has moved',
  ),
  unchangedTopic: reclaimed(
    'a rebalance with an unchanged assignment leaves everything as it is when a topic node is rewritten with the same data',
  ),
  ownerNodeMissing: reclaimed(
    'a rebalance with an unchanged assignment runs all steps when an owner node is missing',
  ),
  positionInMemory: reclaimed(
    'a partition that is claimed again continues at the same position, even if nothing was ever committed',
  ),
  positionStored: reclaimed(
    'a partition that is claimed again continues at the stored position if another client has changed it',
  ),
  takenOver: kept(
    'continues at the committed offset if another member read it without committing during failed attempts',
  ),
  keptInFailedAttempts: kept(
    'repeats no messages after a rebalance that was retried because another member held a new partition',
  ),
  expiredSession: reclaimed(
    'a session that the server has expired commits nothing and owns nothing, and the next session continues without repeating a message',
  ),
  conflictRetried: ownership(
    'an owner node of another session delays the first rebalance, which is retried until it succeeds and keeps no claims between attempts',
  ),
  retryPause: ownership(
    'an owner node of another session delays the next attempt by the reported pause if nothing changes',
  ),
  pauseAfterOtherFailure: ownership(
    'an owner node of another session shortens only the pause after the claim that it blocked',
  ),
  conflictWatched: ownership(
    'an owner node of another session is watched: when it is removed, its partition is claimed immediately, not after the pause',
  ),
  conflictGoneBeforePause: ownership(
    'an owner node of another session is checked before the pause, which is skipped if the node is already gone',
  ),
  conflictGoneDuringCheck: ownership(
    'an owner node of another session does not fail the attempt if it is removed while the member checks it: the claim is repeated immediately',
  ),
  sameThreadId: ownership(
    'an owner node of another session does not count as the member’s claim even with the same thread id: it belongs to an earlier session and will expire',
  ),
  foreignNodeOtherData: ownership(
    'the owner nodes of a member that shuts down are not removed if they now belong to another session, with different data',
  ),
  foreignNodeSameData: ownership(
    'the owner nodes of a member that shuts down are not removed if they now belong to another session, with the same data',
  ),
  claimInterrupted: ownership(
    'a connection that breaks before the response to a claim has no effect: the member recognizes its own node',
  ),
  releaseInterrupted: ownership(
    'a connection that breaks before the response to a release does not remove the node of the next owner',
  ),
  otherTopics: ownership('the registrations of other members count only for their topics'),
  malformedRegistration: ownership(
    'the registrations of other members do not stop consumption when malformed: the error is reported, and a rebalance follows when they are removed',
  ),
  restartedMember: ownership(
    'a member’s registration waits for the node of the previous process to expire after a crash and restart',
  ),
  idInUse: ownership(
    'a member’s registration fails if another member keeps using the id, and can be retried later',
  ),
  registrationRemoved: ownership(
    'a member’s registration is created again when it is removed, with a full rebalance',
  ),
  claimFails: unit(
    'group/zookeeper/PartitionOwnership.spec.ts',
    'a claim leaves nothing behind when one request fails, and passes on its error',
  ),
  memberLeft: unit(
    'group/zookeeper/ConsumerRegistry.spec.ts',
    'the members do not include one that left between the two requests',
  ),
  expiredLease: unit(
    'offsets/ZookeeperOffsetStore.spec.ts',
    'sends nothing to ZooKeeper if the lease has expired',
  ),
  listenerOrder: {
    file: 'integration/zookeeperGroup/rebalanceListener.spec.ts',
    test: 'the listener is called between commit and release, and between claim and first fetch',
  },
  listenerThrows: {
    file: 'integration/zookeeperGroup/rebalanceListener.spec.ts',
    test: 'an error thrown in beforeStartingFetchers fails the attempt and releases its claims, and the next attempt calls the listener again',
  },
  coordinatorUnavailable: unavailableCoordinator(
    'if the group coordinator rejects the commit of a rebalance, the partitions still move to the next owner',
  ),
  unsupportedFilter: {
    file: 'integration/zookeeperGroup/otherRegistrations.spec.ts',
    test: 'the registration of another member with a regex that only Java can evaluate as whitelist fails the attempt with an error that names it, and this member releases its partitions to members that can evaluate the regex',
  },
  silentCoordinator: unavailableCoordinator(
    'a shutdown waits for a silent coordinator only once, however many commits are waiting',
  ),
  commitDuringListener: {
    file: 'integration/zookeeperGroup/rebalanceListener.spec.ts',
    test: 'commits by other code during a listener call wait for the end of the rebalance, and are stored',
  },
  laterTopic: filters(
    'a whitelist selects matching topics, each shared by all streams, including topics created later',
  ),
  internalTopics: filters(
    'a blacklist selects all other topics, but no internal ones unless exclude.internal.topics is false',
  ),
  topicsOfOthers: {
    file: 'integration/zookeeperGroup/roundRobin.ci.spec.ts',
    test: 'roundrobin also counts topics that only other members want: their new partitions change the assignment of all',
  },
  foreignBroker: unit(
    'cluster/Cluster.spec.ts',
    'another cluster has its brokers rejected, and does not replace ours while one of our brokers responds',
  ),
  olderEpochs: unit(
    'cluster/KnownTopic.spec.ts',
    'the leaders of a topic ignore older epochs, partition by partition',
  ),
  emptyMetadata: unit(
    'cluster/requestMetadata.spec.ts',
    'metadata comes from the next broker if one has just started',
  ),
  thirdBroker: unit(
    'cluster/coordinatorChanges.spec.ts',
    'a coordinator that does not answer is kept if the third broker contradicts one that names itself',
  ),
  goneTopic: unit(
    'consumption/OffsetCommits.spec.ts',
    'OffsetCommits for a topic that was created again checks before it writes, drops the position, and stores the others',
  ),
  copiedOffsets: unit(
    'offsets/ZookeeperOffsetStore.spec.ts',
    'an offset of a topic that may have been copied is used with a warning, if no topic was ever deleted',
  ),
  takenOverAfterRecreation: {
    file: 'integration/offsets/recreatedAndTakenOver.ci.spec.ts',
    test: 'a member that has noticed a recreation reads a partition that it takes over later from the first message',
  },
  recreatedWhileStopped: {
    file: 'integration/offsets/recreatedOnKraft.ci.spec.ts',
    test: 'a topic that is recreated on KRaft brokers while its ZooKeeper group is stopped is read from its first message, each time and only once, with offsets in ZooKeeper',
  },
  stableOffsets: unit(
    'offsets/KafkaOffsetStore.errors.spec.ts',
    'reading offsets from Kafka returns an error at once for an offset in an open transaction, and reads the others',
  ),
  validation: unit(
    'fetch/FetchPositions.spec.ts',
    'the validation of a position runs before the first fetch in each leader epoch, and later fetches carry that epoch',
  ),
  epochInCommit: unit(
    'consumption/OffsetCommits.spec.ts',
    'OffsetCommits stores a position with the epoch of the message before it',
  ),
  periodicReview: unit(
    'fetch/ConsumerFetcherManager.spec.ts',
    'ConsumerFetcherManager switches to a new leader at the next metadata refresh, even during a fetch, and ignores the response of the old one',
  ),
} as const satisfies Readonly<Record<string, NamedSpec>>;
