import type { Edit, Mutation, NamedSpec } from './mutation';
import { NO_COMMIT, NO_STOP } from './rebalanceMutations';

const inMembership = (find: string, replace: string): Edit => ({
  file: 'lib/group/coordinator/driverForProtocol.ts',
  find,
  replace,
});
const inDriver = (find: string, replace: string): Edit => ({
  file: 'lib/group/coordinator/classic/ClassicDriver.ts',
  find,
  replace,
});
const inSession = (find: string, replace: string): Edit => ({
  file: 'lib/group/coordinator/classic/GroupSession.ts',
  find,
  replace,
});
const spec =
  (file: string) =>
  (test: string): NamedSpec => ({ file: `integration/${file}.spec.ts`, test });
const members = spec('coordinatorGroup/members.ci');
const faults = spec('coordinatorGroup/faults.ci');
const offsets = spec('coordinatorGroup/offsets.ci');
const topics = spec('coordinatorGroup/topics.ci');

const COMMITTED = offsets(
  'the offsets of a coordinated group are committed before a member joins again, so the next owner repeats nothing',
);

/** Faults in groups that the brokers coordinate. */
export const COORDINATOR_MUTATIONS: readonly Mutation[] = [
  {
    fault: 'a member of a coordinated group does not stop its streams before it joins again',
    edits: [NO_STOP],
    spec: offsets(
      'the offsets of a coordinated group are committed when the streams have stopped, so that no message comes after the commit',
    ),
  },
  {
    fault: 'a member of a coordinated group does not commit before it joins again',
    edits: [NO_COMMIT],
    spec: COMMITTED,
  },
  {
    fault: 'a member of a coordinated group commits without its generation',
    edits: [
      { file: 'lib/offsets/KafkaOffsetStore.ts', find: 'generation ?? undefined', replace: 'undefined' },
    ],
    spec: COMMITTED,
  },
  {
    fault: 'the leader of a coordinated group does not watch its topics',
    edits: [inDriver('(await this.#leader.mustAssignAgain())', 'false')],
    spec: topics(
      'a coordinated group reads partitions that are added to a topic which its leader does not read',
    ),
  },
  {
    fault: 'new members of a coordinated group do not learn which partitions are new',
    edits: [inDriver('this.#reports.adopt([userData]);', '')],
    spec: topics(
      'a coordinated group with auto.offset.reset=largest, reads all of the added partitions that a new member gets',
    ),
  },
  {
    fault: 'a member of a coordinated group ignores that it was removed when its commit is refused',
    edits: [inSession("else this.#react(reactionTo('OffsetCommit', errorCode), generation);", '')],
    spec: faults(
      'a refused commit with error 25 rejects clearly, is not repeated, and makes the member join at once',
    ),
  },
  {
    fault: 'a member of a coordinated group sends no more heartbeats after a lost response',
    edits: [
      inSession(
        '!== sinceMs || (await this.#heartbeat());',
        '!== sinceMs || (await this.#heartbeat());\n      if (!hasResponse) return;',
      ),
    ],
    spec: faults('heartbeats whose responses are lost are repeated in time, and the partitions stay'),
  },
  {
    fault: 'a shutdown does not leave the coordinated group',
    edits: [inSession('    await this.#sendLeave(memberId);\n', '')],
    spec: members('shutdown of a member gives its partitions to the others at once, at whatever moment'),
  },
  {
    fault: 'a member of a coordinated group keeps partitions that nobody reads',
    edits: [inMembership("onChange: () => trigger('streams-changed')", 'onChange: () => undefined')],
    spec: members(
      'a stream that asks for no message within max.poll.interval.ms makes the member leave the group until it asks again, if no stream is read',
    ),
  },
  {
    fault: 'a fenced static member goes on',
    edits: [inMembership('given.onFenced(error);', '')],
    spec: members(
      'static members stop for good, with a clear error, when another process takes their group.instance.id',
    ),
  },
];
