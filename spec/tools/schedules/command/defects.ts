import type { Edit } from '../../../support/Edit';
import type { Rule } from '../check/Violation';

/** A bug that is put into the package on purpose, to show that the schedules (test runs with random faults) find it. */
export interface Defect {
  readonly name: string;
  /** The rule that the checker must report as violated. */
  readonly rule: Rule;
  /**
   * The seed that exposed this defect most recently (default 1). CI plays this seed. The spec that checks whether the
   * defect is found tries this seed first, and then the following ones. If the seed belongs to `MIGRATIONS` or
   * `CONSUMER_PROTOCOL` (see plan/scheduleOf.ts), the spec tries only seeds of the same series.
   */
  readonly searchFrom?: number;
  readonly edits: readonly Edit[];
}

const LISTENER = 'lib/group/zookeeper/ZKRebalanceListener.ts';
const CONSUMPTION = 'lib/consumption/Consumption.ts';
const PARTITION = 'lib/stream/partition/PartitionTopicInfo.ts';
const MANUAL = 'lib/consumption/ManualControls.ts';
const OWNERSHIP = 'lib/group/zookeeper/PartitionOwnership.ts';
const MEMBERSHIP = 'lib/group/coordinator/classic/ClassicDriver.ts';
const SESSION = 'lib/group/coordinator/classic/ClassicSession.ts';
const CONSUMER = 'lib/group/coordinator/consumer';
const MIGRATING = 'lib/group/migration/MigratingMembership.ts';
const ADDRESSES = 'lib/common/HostAddresses.ts';
const WINDOW = 'lib/stream/window/Window.ts';
const WINDOW_LOOP = 'lib/stream/window/WindowLoop.ts';
const RUN_TASK = 'lib/stream/forEach/runTask.ts';
const PARTITION_WORK = 'lib/stream/forEach/PartitionWork.ts';
const RETRIES = 'lib/stream/forEach/Retries.ts';
const END_OFFSETS = 'lib/stream/EndOffsets.ts';
const EMPTY_STREAMS = 'lib/consumption/EmptyStreams.ts';
const COPIES = 'lib/group/migration/OffsetCopies.ts';

export const DEFECTS: readonly Defect[] = [
  {
    name: 'claim not rolled back',
    searchFrom: 5,
    rule: 'claims are rolled back',
    edits: [{ file: OWNERSHIP, find: 'await this.release().catch(() => undefined);', replace: '' }],
  },
  {
    name: 'offsets read before the claim',
    searchFrom: 35,
    rule: 'nothing is repeated',
    edits: [
      {
        file: LISTENER,
        find: 'const claim = await this.#writeOwnerNodes(attempt, plan);',
        replace:
          'attempt.early = await attempt.member.offsets.store.read(plan.mine, attempt.signal);\n' +
          '    const claim = await this.#writeOwnerNodes(attempt, plan);',
      },
      {
        file: LISTENER,
        find: 'lease: member.session.lease,',
        replace: 'early: attempt.early, lease: member.session.lease,',
      },
      {
        file: 'lib/group/Handover.ts',
        find: 'readCommittedOffsets(claim, partitions, ended)',
        replace: 'Promise.resolve(claim.early ?? readCommittedOffsets(claim, partitions, ended))',
      },
    ],
  },
  {
    name: 'delivery after a lost session',
    searchFrom: 24,
    rule: 'one reader at a time',
    edits: [
      {
        file: 'lib/stream/Loop.ts',
        find: 'if (this.#wasValid && nowMs < lease.endsAtMs) return !isPaused;',
        replace: 'return !isPaused;',
      },
    ],
  },
  {
    name: 'a window can be read twice',
    searchFrom: 19,
    rule: 'only processed messages are committed',
    edits: [{ file: WINDOW, find: "if (this.#hasReader) this.#enter('spoiled');", replace: '' }],
  },
  {
    name: 'a seek passes a window',
    searchFrom: 36,
    rule: 'only processed messages are committed',
    edits: [{ file: MANUAL, find: 'if (streams.isInWindow(partition)) {', replace: 'if (false) {' }],
  },
  {
    name: 'a gap passes a window',
    searchFrom: 19,
    rule: 'only processed messages are committed',
    edits: [
      { file: WINDOW_LOOP, find: 'partition.reader.deliverGap();', replace: 'partition.reader.passGap();' },
    ],
  },
  {
    name: 'a reset passes a window',
    searchFrom: 496,
    rule: 'only processed messages are committed',
    edits: [
      {
        file: WINDOW_LOOP,
        find: 'this.#blocked ??= partition;',
        replace: 'super.catchUp(partition); return;',
      },
    ],
  },
  {
    name: 'unfinished work committed after a loss',
    searchFrom: 7,
    rule: 'only processed messages are committed',
    edits: [
      {
        file: 'lib/consumption/AutomaticCommits.ts',
        find: 'this.#processedIn(sound)',
        replace: 'wantedOf(sound, ({ reader }) => reader.deliveredOffset)',
      },
    ],
  },
  {
    name: 'release before commit',
    rule: 'only owners commit',
    edits: [
      {
        file: LISTENER,
        find: 'const stopped =',
        replace: 'await attempt.member.ownership.release(undefined, attempt.kept?.mine); const stopped =',
      },
    ],
  },
  {
    name: 'commit after release',
    rule: 'only owners commit',
    edits: [
      {
        file: LISTENER,
        find: 'const stopped =',
        replace: 'const last = this.#parts.handover.owned; const stopped =',
      },
      {
        file: LISTENER,
        find: 'const plan = await this.#assign(',
        replace:
          'await attempt.member.offsets.store.write(last.map((at) => ({ ...at, nextOffset: Math.max(0, at.nextOffset) })), {}); const plan = await this.#assign(',
      },
    ],
  },
  {
    name: 'no drain',
    searchFrom: 4,
    rule: 'nothing is repeated',
    edits: [
      {
        file: 'lib/consumption/Streams.ts',
        find: 'Promise.all(streams.map((stream) => stream.drained(isStopped)));',
        replace: 'Promise.resolve();',
      },
    ],
  },
  {
    name: 'lost trigger',
    searchFrom: 3,
    rule: 'settles',
    edits: [
      {
        file: 'lib/group/RebalanceRuns.ts',
        find: 'this.#isWaiting = false;\n      await this.#run(trigger);',
        replace: 'await this.#run(trigger); this.#isWaiting = false;',
      },
    ],
  },
  {
    name: 'stale chunk',
    searchFrom: 10,
    rule: 'one reader at a time',
    edits: [
      {
        file: PARTITION,
        find: 'if (this.isDraining) this.reader.discard();',
        replace: 'if (this.isDraining);',
      },
      { file: PARTITION, find: 'this.#applyRewind();\n      this.#fetchAgain();', replace: '' },
      {
        file: PARTITION,
        find: 'return this.isFetchPaused || this.#isHeld',
        replace: 'return (this.isOwned && this.isFetchPaused) || this.#isHeld',
      },
    ],
  },
  {
    name: 'unchecked generation',
    searchFrom: 38,
    rule: 'one reader at a time',
    edits: ['Heartbeat', 'OffsetCommit'].map((request) => ({
      file: 'lib/group/coordinator/classic/reactions.ts',
      find: `${request}: ALWAYS,`,
      replace: `${request}: { ...ALWAYS, [ILLEGAL_GENERATION]: 'accept', [UNKNOWN_MEMBER_ID]: 'accept' },`,
    })),
  },
  {
    name: 'commit past an unfinished message',
    rule: 'only processed messages are committed',
    edits: [{ file: PARTITION_WORK, find: ': this.#oldest.offset);', replace: ': this.#nextOffset);' }],
  },
  {
    name: 'position not validated',
    searchFrom: 55,
    rule: 'nothing is lost',
    edits: [
      {
        file: 'lib/fetch/FetchPositions.ts',
        find: 'if (partition.fetch.validatedEpoch === leader.epoch) return false;',
        replace: 'return false;',
      },
    ],
  },
  {
    name: 'recreated topic not noticed',
    searchFrom: 80,
    rule: 'nothing is lost',
    edits: [{ file: 'lib/cluster/KnownTopic.ts', find: "this.identity.report('replaced');", replace: '' }],
  },
  {
    name: 'nothing withheld',
    searchFrom: 114,
    rule: 'nothing is repeated',
    edits: [
      {
        file: 'lib/group/coordinator/classic/GroupLeader.ts',
        find: 'withhold(plan, subscribed)',
        replace: 'plan',
      },
    ],
  },
  {
    name: 'no second round',
    searchFrom: 148,
    rule: 'settles',
    edits: [{ file: MEMBERSHIP, find: 'await this.#needsNextRound(', replace: 'false && (' }],
  },
  {
    name: 'stale claims after a loss',
    searchFrom: 4,
    rule: 'joins tell what is owned',
    edits: [
      {
        file: MEMBERSHIP,
        find: 'owned = this.parts.handover.unreleased;',
        replace:
          'owned = this.isCooperative && this.session.generation === null ? (last?.partitions ?? []) : this.parts.handover.unreleased;',
      },
    ],
  },
  {
    name: 'own join taken for a loss',
    searchFrom: 4,
    rule: 'what stays goes on',
    edits: [
      {
        file: SESSION,
        find: "if (reaction === 'rejoin without partitions' && generation.phase === 'rejoining') return;",
        replace: '',
      },
      {
        file: SESSION,
        find: "return reaction === 'rejoin without partitions' && isReplaced;",
        replace: 'return false;',
      },
      {
        file: SESSION,
        find: 'if (generation?.identity !== identity) return;',
        replace: 'if (generation === null || !this.hasOwnedSince(identity)) return;',
      },
    ],
  },
  {
    name: 'kept partitions paused',
    searchFrom: 8,
    rule: 'what stays goes on',
    edits: [
      {
        file: CONSUMPTION,
        find: 'this.#fetchers?.remove(stopping);',
        replace: 'this.#fetchers?.remove([...stopping, ...staying]);',
      },
      {
        file: CONSUMPTION,
        find: 'fetchers.start(starting);',
        replace: 'fetchers.remove(owned); fetchers.start(owned);',
      },
    ],
  },
  {
    name: 'kept partitions released',
    searchFrom: 3,
    rule: 'what stays goes on',
    edits: [{ file: LISTENER, find: 'allBut(kept?.mine ?? [])', replace: 'allBut([])' }],
  },
  {
    name: 'partial claim rolled back',
    rule: 'partial claims are kept',
    edits: [
      {
        file: OWNERSHIP,
        find: 'partitions.filter((at) => !isHeld(at)));',
        replace:
          'partitions.filter((at) => !isHeld(at))); if (conflict !== null) await this.release(undefined, partitions.filter(isHeld));',
      },
    ],
  },
  {
    name: 'deleted owner node not noticed',
    searchFrom: 31,
    rule: 'one reader at a time',
    edits: [{ file: OWNERSHIP, find: '{ watch: node.isGuarded }', replace: '{ watch: false }' }],
  },
  {
    name: 'registration not renewed',
    rule: 'settles',
    edits: [
      {
        file: 'lib/group/zookeeper/ZookeeperMember.ts',
        find: 'await this.#registry.update(subscription);',
        replace: '',
      },
    ],
  },
  {
    name: 'loops end before the commit',
    searchFrom: 24,
    rule: 'removed streams end',
    edits: [
      {
        file: 'lib/ZookeeperConsumerConnector.ts',
        find: 'own.remove(removed);',
        replace: 'own.remove(removed); this.#consumption.streams.remove(({ topic }) => removed.has(topic));',
      },
    ],
  },
  {
    name: 'no locks before the copy',
    searchFrom: 15,
    rule: 'nothing is repeated',
    edits: [
      {
        file: 'lib/group/migration/MigrationController.ts',
        find: 'const held = await this.#locks.lock(await this.#partitions(visit));',
        replace: 'const held = [];',
      },
    ],
  },
  {
    name: 'the larger offset wins',
    searchFrom: 25,
    rule: 'only processed messages are committed',
    edits: [{ file: COPIES, find: '=> entryOf(row, row.zookeeper)', replace: '=> entryOf(row, row.both)' }],
  },
  {
    name: 'phase metadata not erased',
    searchFrom: 145,
    rule: 'nothing is repeated',
    edits: [
      { file: COPIES, find: 'row.hasPhase || row.kafka === null', replace: 'row.kafka === null' },
      { file: COPIES, find: ' || phaseInMetadata([...stored.values()]) !== null', replace: '' },
    ],
  },
  {
    name: 'new member id not confirmed',
    searchFrom: 1000,
    rule: 'nothing is repeated',
    edits: [
      { file: MIGRATING, find: 'memberId !== confirmedId', replace: 'confirmedId === null' },
      {
        file: MIGRATING,
        find: 'beforeJoining: () => watch.assertMoved({ orIsMoving: true })',
        replace: 'beforeJoining: async () => {}',
      },
    ],
  },
  {
    name: 'commits to Kafka while joining',
    searchFrom: 20,
    rule: 'nothing is repeated',
    edits: [
      {
        file: MIGRATING,
        find: "phase === 'zookeeper' ? offsets.store : offsets.inZookeeper",
        replace: 'offsets.store',
      },
    ],
  },
  {
    name: 'heartbeat releases before the commit',
    searchFrom: 6,
    rule: 'joins tell what is owned',
    edits: [
      {
        file: `${CONSUMER}/OwnedPartitions.ts`,
        find: 'groupBy([...this.#held.values()],',
        replace: 'groupBy(this.assigned,',
      },
    ],
  },
  {
    name: 'session timeout of the brokers ignored',
    searchFrom: 276,
    rule: 'one reader at a time',
    edits: [
      {
        file: `${CONSUMER}/ConsumerSessionTimeout.ts`,
        find: 'if (isTold(response)) this.#values.set(setting, Number(response.value));',
        replace: '',
      },
    ],
  },
  {
    name: 'a new assignment stops all partitions',
    searchFrom: 6,
    rule: 'what stays goes on',
    edits: [
      {
        file: `${CONSUMER}/ConsumerDriver.ts`,
        find: 'handover.allBut(staying)',
        replace: 'handover.allBut([])',
      },
    ],
  },
  {
    name: 'late seek not stored',
    searchFrom: 11,
    rule: 'seeks take effect',
    edits: [{ file: CONSUMPTION, find: 'this.automaticCommits.storeAtRelease(owned)', replace: 'null' }],
  },
  {
    name: 'commit not awaited',
    rule: 'commits are stored',
    edits: [
      {
        file: MANUAL,
        find: 'await this.#commit(wanted.map((one) => ({ ...one, onlyIfChanged })));',
        replace: 'this.#commit(wanted).catch(() => {});',
      },
    ],
  },
  {
    name: 'left message skipped',
    rule: 'left messages come again',
    edits: [
      { file: 'lib/stream/RedeliveryAfterBreak.ts', find: 'partition.repeatUnfinished()', replace: 'null' },
    ],
  },
  {
    name: 'leaving twice is no error',
    searchFrom: 4,
    rule: 'left messages come again',
    edits: [{ file: 'lib/stream/RedeliveryAfterBreak.ts', find: 'count === 2', replace: 'false' }],
  },
  {
    name: 'the connector commits the message in progress',
    rule: 'only processed messages are committed',
    edits: [
      {
        file: MANUAL,
        find: 'wantedOf(owned, ({ finishedOffset }) => finishedOffset)',
        replace: 'wantedOf(owned, (one) => (stream ? one.finishedOffset : one.reader.deliveredOffset))',
      },
    ],
  },
  {
    name: 'late commit lost',
    searchFrom: 3,
    rule: 'late commits follow',
    edits: [{ file: MANUAL, find: 'this.#commitWhenProcessed(one);', replace: ';' }],
  },
  {
    name: 'late commit after a seek',
    searchFrom: 845,
    rule: 'commits are stored',
    edits: [{ file: MANUAL, find: ' || partition.reader.seekCount !== seekCount', replace: '' }],
  },
  {
    name: 'a batch that stops for a drain counts as done',
    searchFrom: 38,
    rule: 'only processed messages are committed',
    edits: [{ file: 'lib/stream/forEach/Task.ts', find: 'this.#watchesDraining = true;', replace: '' }],
  },
  {
    name: 'shutdown without the listener',
    rule: 'the listener is called',
    edits: [{ file: 'lib/group/Handover.ts', find: 'this.#beforeLeaving(owned)', replace: 'null' }],
  },
  {
    name: 'seek waits for the rebalance',
    searchFrom: 40,
    rule: 'no call holds up a rebalance',
    edits: [
      {
        file: MANUAL,
        find: 'const number = (this.#seekCount += 1);',
        replace: 'const number = (this.#seekCount += 1); await this.#options.attempt();',
      },
    ],
  },
  {
    name: 'pause forgotten in a rebalance',
    rule: 'pauses hold',
    edits: [
      {
        file: PARTITION,
        find: 'this.#state = next;',
        replace: "this.#state = next; if (next === 'reading') this.#isPaused = false;",
      },
    ],
  },
  {
    name: 'short delays are ignored',
    searchFrom: 12,
    rule: 'delays hold',
    edits: [
      {
        file: 'lib/stream/forEach/DueTimes.ts',
        find: 'dueMs > Date.now()',
        replace: 'dueMs > Date.now() + 1000',
      },
    ],
  },
  {
    name: 'a delayed partition stops its neighbours',
    searchFrom: 38,
    rule: 'delays spare the neighbours',
    edits: [
      {
        file: 'lib/fetch/FetcherPartitions.ts',
        find: 'isInSession && this.#idle.size > 0',
        replace:
          'isInSession && [...this.#idle].some(({ partition: { queue } }, _, all) => queue.accepts(all.find((one) => one.partition.queue === queue).partition))',
      },
    ],
  },
  {
    name: 'a retry does not wait for its lent slot',
    searchFrom: 90,
    rule: 'concurrency holds',
    edits: [
      { file: 'lib/stream/forEach/Slots.ts', find: '!signal.aborted && !this.#mayCall', replace: 'false' },
    ],
  },
  {
    name: 'a message that failed for good counts as done',
    searchFrom: 11,
    rule: 'nothing is skipped',
    edits: [{ file: RUN_TASK, find: "return 'failed';", replace: "return 'done';" }],
  },
  {
    name: 'onFailure not awaited',
    searchFrom: 83,
    rule: 'only processed messages are committed',
    edits: [{ file: RUN_TASK, find: 'await onFailure?.(', replace: 'void onFailure?.(' }],
  },
  {
    name: 'until ends early',
    searchFrom: 33,
    rule: 'until holds',
    edits: [
      {
        file: END_OFFSETS,
        find: '[keyOf(at), at.nextOffset]',
        replace: '[keyOf(at), Math.max(0, at.nextOffset - 1)]',
      },
    ],
  },
  {
    name: 'until takes 0 as every end',
    searchFrom: 4,
    rule: 'until holds',
    edits: [{ file: END_OFFSETS, find: 'Math.min(offset, limit)', replace: '0' }],
  },
  {
    name: 'until takes a missing topic for the end',
    searchFrom: 3,
    rule: 'until holds',
    edits: [{ file: EMPTY_STREAMS, find: 'throw missingTopic(topic);', replace: 'return;' }],
  },
  {
    name: 'until takes a crashed owner for the end',
    searchFrom: 23,
    rule: 'until holds',
    edits: [{ file: EMPTY_STREAMS, find: 'await this.#outwaitPredecessors(signal);', replace: ';' }],
  },
  {
    name: 'until takes a shutdown for the end',
    searchFrom: 10,
    rule: 'until holds',
    edits: [
      {
        file: 'lib/stream/Loop.ts',
        find: '|| ends.wereProcessed) return null;',
        replace: '|| true) return null;',
      },
    ],
  },
  {
    name: 'until takes an open transaction for the end',
    searchFrom: 10,
    rule: 'until holds',
    edits: [
      {
        file: END_OFFSETS,
        find: "isolationLevel: 'read_uncommitted'",
        replace: "isolationLevel: 'read_committed'",
      },
    ],
  },
  {
    name: 'a drain cancels the retries of an overtaken message',
    searchFrom: 22,
    rule: 'nothing is repeated',
    edits: [{ file: RETRIES, find: 'drain.startMs === null || !keepsRetries(drain)', replace: 'true' }],
  },
  {
    name: 'largest skips what retention has left',
    searchFrom: 5,
    rule: 'nothing is skipped',
    edits: [
      {
        file: 'lib/fetch/lookUpResets.ts',
        find: "offset < start.offset && typeof place !== 'number'",
        replace: 'false',
      },
    ],
  },
  {
    name: 'an added topic starts after the idle fetch',
    searchFrom: 66,
    rule: 'nothing is skipped',
    edits: [{ file: 'lib/fetch/BrokerFetcher.ts', find: 'this.#starts.add(assigned);', replace: ';' }],
  },
  {
    name: 'added partition starts at its end',
    searchFrom: 3,
    rule: 'nothing is skipped',
    edits: [{ file: PARTITION, find: 'this.#evidence = evidence;', replace: '' }],
  },
  {
    name: 'largest always replays',
    searchFrom: 3,
    rule: 'nothing is replayed',
    edits: [
      {
        file: 'lib/stream/partition/startOf.ts',
        find: "if (isAdded) return { at: 'first message'",
        replace: "return { at: 'first message'",
      },
    ],
  },
  {
    name: 'every seek rejects',
    searchFrom: 2,
    rule: 'calls succeed',
    edits: [
      {
        file: MANUAL,
        find: 'const { reader, failure } = partition;',
        replace:
          "const { reader, failure } = partition; if (!failure) throw new ConnectorError('NOT_OWNED', 'planted');",
      },
    ],
  },
  {
    name: 'every manual commit rejects',
    rule: 'calls succeed',
    edits: [
      {
        file: MANUAL,
        find: 'const { commits, claimed } = this.#consumption;',
        replace:
          "const { commits, claimed } = this.#consumption; throw new ConnectorError('COMMIT_FAILED', 'planted');",
      },
    ],
  },
  {
    name: 'calls give up after one attempt',
    searchFrom: 5,
    rule: 'calls succeed',
    edits: [{ file: 'lib/group/CallWait.ts', find: 'if (isRoutine(error))', replace: 'if (false)' }],
  },
  {
    name: 'free space goes to the first fetcher',
    searchFrom: 3,
    rule: 'partitions take turns',
    edits: [
      {
        file: 'lib/stream/BlockingQueue.ts',
        find: 'chunkCount < CHUNKS_PER_PARTITION',
        replace: 'this.#chunks < CHUNKS_PER_PARTITION',
      },
    ],
  },
  {
    name: 'refresh during work',
    searchFrom: 6,
    rule: 'refreshes wait for work',
    edits: [
      "return this.#streams.activityOf(partition) === 'idle';",
      "if (activity === 'idle') return true;",
    ].map((find) => ({ file: 'lib/consumption/OffsetRefresher.ts', find, replace: 'return true;' })),
  },
  {
    name: 'only the first address is tried',
    searchFrom: 7,
    rule: 'settles',
    edits: [{ file: ADDRESSES, find: 'return [...addresses]', replace: 'return addresses.slice(0, 1)' }],
  },
  {
    name: 'a connection to the wrong broker is kept',
    searchFrom: 4,
    rule: 'settles',
    edits: [
      { file: 'lib/kafka/connection/WrongBrokerErrors.ts', find: 'this.#arePersistent = true;', replace: '' },
    ],
  },
  {
    name: 'heartbeats stay with a deposed coordinator',
    searchFrom: 85,
    rule: 'one reader at a time',
    edits: [
      { file: 'lib/cluster/CoordinatorWatch.ts', find: 'void this.#run(this.#running.signal);', replace: '' },
    ],
  },
  {
    name: 'each connection has its own look-up',
    searchFrom: 7,
    rule: 'look-ups are shared',
    edits: [
      {
        file: ADDRESSES,
        find: 'this.#running.get(host) ?? this.#lookUp(host)',
        replace: 'this.#lookUp(host)',
      },
      { file: 'lib/common/NameLookUps.ts', find: 'this.#running.get(host) ?? ', replace: '' },
    ],
  },
  {
    name: 'a loop spins in microtasks',
    rule: 'the event loop turns',
    edits: [
      {
        file: CONSUMPTION,
        find: 'const storing = this.automaticCommits',
        replace:
          'while (owned.length > 0) await this.commits.finished(); const storing = this.automaticCommits',
      },
    ],
  },
];
