import type { AssignedMember } from '../../admin/types';
import { groupBy } from '../../common/groupBy';
import { EXIT, type Command } from '../Command';
import { executeOf, required } from '../options';
import { tableLines, type Column } from '../table';

const GROUP_ARGS = '--bootstrap-server kafka1:9092 --group billing';

const COLUMNS: readonly Column<AssignedMember>[] = [
  { title: 'CONSUMER-ID', overflow: 'shortened', cell: ({ consumerId }) => consumerId },
  { title: 'INSTANCE-ID', overflow: 'above', cell: ({ instanceId }) => instanceId },
  { title: 'HOST', dropped: 'last', cell: ({ host }) => host },
  { title: 'CLIENT-ID', overflow: 'shortened', dropped: 'last', cell: ({ clientId }) => clientId },
  { title: 'PROTOCOL', dropped: 'first', cell: ({ protocol }) => protocol },
  { title: 'MARKS', cell: ({ isAway }) => (isAway ? 'away' : null) },
  { title: 'PARTITIONS', shortTitle: 'PARTS', isNumber: true, cell: ({ partitions }) => partitions.length },
  { title: 'ASSIGNMENT', overflow: 'below', cell: assignmentOf },
];

export const members: Command = {
  summary: 'list the members of a group with their partitions',
  options: ['group', 'timeout'],
  examples: [GROUP_ARGS],
  async run({ values, settings, admin, terminal }) {
    const list = await admin().listMembers(required('group', values.group));
    await (values.json
      ? terminal.printJson(list)
      : terminal.print(tableLines(COLUMNS, list.members, terminal.width)));
    const hint = settings['zookeeper.connect'] === undefined ? ' Those in ZooKeeper need --zookeeper.' : '';
    if (list.members.length === 0) terminal.note(`No members were found.${hint}`);
    terminal.noteErrors(list.errors);
    return list.errors.length === 0 ? EXIT.ok : EXIT.incomplete;
  },
};

export const removeMember: Command = {
  summary: 'free the partitions of a static member that is gone, with --execute',
  options: ['group', 'instance-id', 'execute', 'dry-run', 'timeout'],
  examples: [`${GROUP_ARGS} --instance-id pod-3 --execute`],
  async run({ values, admin, terminal }) {
    const group = required('group', values.group);
    const instanceId = required('instance-id', values['instance-id']);
    const removal = await admin().removeMember(group, instanceId, { execute: executeOf(values) ?? false });
    await (values.json
      ? terminal.printJson(removal)
      : terminal.print(tableLines(COLUMNS, [removal.member], terminal.width)));
    const outcome = removal.executed ? 'Removed' : 'Nothing has changed. --execute removes';
    terminal.note(
      `${outcome} ${instanceId}. If it still runs, it joins again, and messages may be repeated.`,
    );
    return EXIT.ok;
  },
};

/** Formats a member's partitions like `orders:0,1;payments:0`, as kafka-consumer-groups.sh does. */
function assignmentOf({ partitions }: AssignedMember): string {
  return Array.from(
    groupBy(partitions, ({ topic }) => topic),
    ([topic, its]) => `${topic}:${its.map(({ partition }) => partition).join()}`,
  ).join(';');
}
