import type { Edit, Mutation, NamedSpec } from './mutation';

const edit = (file: string, find: string, replace: string): Edit => ({
  file: `lib/${file}.ts`,
  find,
  replace,
});
const spec =
  (file: string) =>
  (test: string): NamedSpec => ({ file: `${file}.spec.ts`, test });
const cooperative = spec('integration/coordinatorGroup/cooperative.ci');
const faults = spec('integration/coordinatorGroup/cooperativeFaults.ci');
const inZookeeper = spec('integration/zookeeperGroup/cooperativeFaults.ci');

/**
 * Faults in cooperative rebalances. spec/tools/schedules/command/defects.ts lists more such faults, which the
 * randomized tests must catch.
 */
export const COOPERATIVE_MUTATIONS: readonly Mutation[] = [
  {
    fault: "a cooperative member offers kafkajs's eager strategy",
    edits: [edit('group/coordinator/classic/protocols', 'isCooperative(config) ? names : ', '')],
    spec: cooperative(
      'a group with several strategies refuses kafkajs while its members are cooperative, and they keep reading',
    ),
  },
  {
    fault: 'the fetchers go on with a partition that has stopped',
    edits: [edit('consumption/Consumption', 'this.#fetchers?.remove(stopping);', '')],
    spec: spec('unit/consumption/Consumption.sets')(
      'Consumption, in a rebalance of only some partitions, stops looking for the leader of a stopped partition',
    ),
  },
  {
    fault: 'a new cooperative member does not wait for the second round',
    edits: [
      edit(
        'group/coordinator/classic/ClassicDriver',
        'if (topics.length === 0) return false;',
        'return false;',
      ),
    ],
    spec: cooperative(
      'a cooperative member that is new reads to the end of the partitions that it gets in the second round',
    ),
  },
  {
    fault: 'heartbeats wait behind the join of a cooperative member',
    edits: [edit('group/coordinator/classic/MemberRequests', 'isCooperative(config) ? coordinator() : ', '')],
    spec: faults(
      'on Kafka 3.9.1, a cooperative member keeps its lease while its join waits for longer than the session timeout',
    ),
  },
  {
    fault: 'every REBALANCE_IN_PROGRESS of an old coordinator extends the lease',
    edits: [edit('group/coordinator/classic/MemberRequests', 'this.#joinVersion >= 8', 'true')],
    spec: faults(
      'on Kafka 1.1.1, a cooperative member that gets no response to its join stops before another member takes over',
    ),
  },
  {
    fault: 'a commit that overlaps the own join is not repeated',
    edits: [edit('offsets/KafkaOffsetStore', '!deadline.isOver &&', 'deadline.isOver &&')],
    spec: faults('on Kafka 3.9.1, a cooperative member repeats a commit that its own join has overtaken'),
  },
  {
    fault: 'a commit on a new connection overtakes the watch of its owner node',
    edits: [
      edit('group/zookeeper/PartitionOwnership', 'if (node?.checkedOn === undefined) return;', 'return;'),
    ],
    spec: inZookeeper(
      'if an owner node of a cooperative member is deleted and taken while it has no connection, a commit that waits for the connection leaves that partition out',
    ),
  },
  {
    fault: "a loop with until: 'end' ends in the middle of a cooperative rebalance",
    edits: [
      edit(
        'stream/MessageStream',
        'this.#lease = lease;',
        'this.#lease = lease;\n    this.#isSettled = true;',
      ),
    ],
    spec: inZookeeper(
      "while one of its new partitions still has another owner, a cooperative member does not end a loop with until: 'end'",
    ),
  },
  {
    fault: 'a partition that two members claim in one generation stays with one of them',
    edits: [edit('group/coordinator/classic/sticky/claims', 'owners.set(key, null);', '')],
    spec: spec('unit/group/coordinator/classic/sticky/withhold')(
      'withhold holds back a partition that another member claims in the same generation',
    ),
  },
];
