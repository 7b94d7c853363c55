import type { Edit, Mutation, NamedSpec } from './mutation';

const edit = (file: string, find: string, replace: string): Edit => ({
  file: `lib/group/coordinator/${file}.ts`,
  find,
  replace,
});
const spec =
  (file: string) =>
  (test: string): NamedSpec => ({
    file: `integration/consumerProtocol/${file}.ci.spec.ts`,
    test: `on Kafka 4.0.0, a member with the consumer protocol ${test}`,
  });
const rebalances = spec('rebalances');
const fencing = spec('fencing');

const [DRIVER, SESSION] = ['consumer/ConsumerDriver', 'consumer/ConsumerSession'];

/** Faults in the code for `group.protocol=consumer`, the group protocol of Kafka 4 (KIP-848). */
export const CONSUMER_PROTOCOL_MUTATIONS: readonly Mutation[] = [
  {
    fault: 'with the consumer protocol, a listener for eager members gets only the partitions that move',
    edits: [edit('driverForProtocol', 'callbacks.hasListener && ', 'false && ')],
    spec: rebalances('uses classic if it has a listener that may expect all partitions, and warns'),
  },
  {
    fault: 'with the consumer protocol, partitions that stay are stopped, too',
    edits: [edit(DRIVER, 'handover.allBut(staying)', 'handover.allBut([])')],
    spec: rebalances(
      'stops only the partitions that move, and tells its listener and its events only about those',
    ),
  },
  {
    fault: 'with the consumer protocol, heartbeats release revoked partitions before their last commit',
    edits: [edit('consumer/Grants', 'groupBy([...this.#held.values()],', 'groupBy(this.assigned,')],
    spec: rebalances(
      'lists revoked partitions until their last commit is stored, and reads only the others meanwhile',
    ),
  },
  {
    fault: 'with the consumer protocol, an empty assignment counts as no news',
    edits: [
      edit(
        SESSION,
        'assignment !== null && member',
        'assignment !== null && assignment.length > 0 && member',
      ),
    ],
    spec: rebalances(
      'gives up its last partition for an empty assignment, stays healthy, and reads again later',
    ),
  },
  {
    fault: 'with the consumer protocol, the application gets its streams before the first partitions',
    edits: [edit(DRIVER, 'this.#expectPartitionsOf(wanted.topics);', '')],
    spec: rebalances(
      'skips nothing that is written after it has its streams, although its assignments come late',
    ),
  },
  {
    fault: 'with the consumer protocol, a commit with a stale epoch fails',
    edits: [edit(SESSION, 'errorCode !== codes.STALE_MEMBER_EPOCH ||', 'true ||')],
    spec: rebalances('repeats a commit whose epoch has become stale'),
  },
  {
    fault: "with the consumer protocol, the lease ignores the brokers' session timeout",
    edits: [
      edit(
        'consumer/SessionTimeout',
        'if (isTold(response)) this.#values.set(setting, Number(response.value));',
        '',
      ),
    ],
    spec: fencing(
      "delivers and commits nothing once the brokers' session timeout has passed without a heartbeat",
    ),
  },
  {
    fault: 'with the consumer protocol, heartbeats renew the lease although a release is overdue',
    edits: [edit(SESSION, 'Math.min(this.#timeout.ms, releaseByMs - sentAt.ms)', 'this.#timeout.ms')],
    spec: fencing(
      'delivers nothing once it has kept a revoked partition for max.poll.interval.ms, whatever its heartbeats',
    ),
  },
  {
    fault: 'with the consumer protocol, a member reads on after it has lost its session',
    edits: [edit(DRIVER, 'handover.abandon();', '')],
    spec: fencing('stops after its own session.timeout.ms if the coordinator does not tell one'),
  },
  {
    fault: 'with the consumer protocol, a fenced member joins again without leaving first',
    edits: [
      edit(
        'consumer/reactions',
        "[codes.FENCED_MEMBER_EPOCH]: { joining: 'leave first'",
        "[codes.FENCED_MEMBER_EPOCH]: { joining: 'retry'",
      ),
    ],
    spec: fencing('loses its partitions when its epoch is fenced, and joins again from nothing'),
  },
];
