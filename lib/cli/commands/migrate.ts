import type { GroupAdmin } from '../../admin/GroupAdmin';
import type { MigrationMember, MigrationOffset, MigrationStatus, WaitOptions } from '../../admin/types';
import { printable } from '../../common/printable';
import { EXIT, type Command, type Invocation } from '../Command';
import { required, usageError, type Values } from '../options';
import { maxWaitMs } from '../optionValues';
import { tableLines, type Column } from '../table';
import { wrapped } from '../textWidth';

const GROUP_ARGS = '--zookeeper zk1:2181/kafka --bootstrap-server kafka1:9092 --group billing';
const WAITING_OPTIONS = ['group', 'wait', 'max-wait', 'timeout'] as const;
const DEFAULT_MAX_WAIT = '10m';

const ROLLBACK_ADVICE =
  'Do not roll the deploy back now. Scala connectors and earlier releases find no offsets in ZooKeeper: they skip messages with ' +
  'auto.offset.reset=largest, and repeat all with smallest. To go back, stop all members, run "export-offsets ' +
  '--offsets-storage kafka", and give its output to "import-offsets --offsets-storage zookeeper --execute".';

const STORE_NAMES = {
  zookeeper: 'in ZooKeeper',
  kafka: 'in Kafka',
  both: 'the larger ones of ZooKeeper and Kafka',
};

const MEMBERS: readonly Column<MigrationMember>[] = [
  { title: 'MEMBER', overflow: 'above', cell: ({ consumerId }) => consumerId },
  {
    title: 'SIDE',
    cell: ({ isInZookeeper, isAtCoordinator }) => {
      if (!isInZookeeper) return 'coordinator';
      return isAtCoordinator ? 'both' : 'zookeeper';
    },
  },
  { title: 'STORE', dropped: 'first', cell: ({ store }) => store },
  { title: 'READY', cell: ({ problem }) => (problem === null ? 'yes' : 'no') },
  { title: 'PROBLEM', overflow: 'below', cell: ({ problem }) => problem },
];

const OFFSETS: readonly Column<MigrationOffset>[] = [
  { title: 'TOPIC', overflow: 'above', cell: ({ topic }) => topic },
  { title: 'PARTITION', shortTitle: 'PART', isNumber: true, cell: ({ partition }) => partition },
  { title: 'ZOOKEEPER', isNumber: true, cell: ({ zookeeper }) => zookeeper },
  { title: 'KAFKA', isNumber: true, cell: ({ kafka }) => kafka },
];

export const migrateStatus: Command = {
  summary: 'show how far a group has moved to the coordinator, and what is in the way',
  options: WAITING_OPTIONS,
  examples: [GROUP_ARGS, `${GROUP_ARGS} --wait --max-wait 30m    # until all members are ready`],
  async run(invocation) {
    const { values, admin, terminal } = invocation;
    const status = await admin().migrationStatus(required('group', values.group), waitOf(values));
    const { members, offsets, errors } = status;
    const tables = [
      ...(members.length === 0 ? [] : ['', ...tableLines(MEMBERS, members, terminal.width)]),
      ...(offsets.length === 0 ? [] : ['', ...tableLines(OFFSETS, offsets, terminal.width)]),
    ];
    // Print the obstacles to the group's next switch between ZooKeeper and the coordinator. Omit them while a switch is
    // in progress, because members that join and leave as part of the switch would be listed as obstacles.
    const refusal = status.phase === status.goal ? refusalLines(status) : [];
    await print(status, invocation, [...tables, ...fitted(refusal, terminal.width)]);
    if (status.ok) return EXIT.ok;
    const isOnlyIncomplete = errors.length > 0 && status.phase === status.goal && !hasProblems(status);
    return isOnlyIncomplete ? EXIT.incomplete : EXIT.failed;
  },
};

export const migrateSwitch = switchCommand(
  'move a running group of migrating members from ZooKeeper to the coordinator',
  (admin, group, options) => admin.switchToCoordinator(group, options),
);

export const migrateBack = switchCommand('undo the switch', (admin, group, options) =>
  admin.switchToZookeeper(group, options),
);

export const migrateFinish: Command = {
  summary: 'delete a switched group from ZooKeeper; it cannot go back after that',
  options: ['group', 'timeout'],
  examples: [GROUP_ARGS],
  async run(invocation) {
    const { values, admin, terminal } = invocation;
    const status = await admin().finishMigration(required('group', values.group));
    await print(status, invocation, fitted(['', ROLLBACK_ADVICE], terminal.width));
    return EXIT.ok;
  },
};

function switchCommand(
  summary: string,
  call: (admin: GroupAdmin, group: string, options: WaitOptions) => Promise<MigrationStatus>,
): Command {
  return {
    summary,
    options: WAITING_OPTIONS,
    examples: [`${GROUP_ARGS} --wait`],
    async run(invocation) {
      const { values, admin } = invocation;
      await print(await call(admin(), required('group', values.group), waitOf(values)), invocation);
      return EXIT.ok;
    },
  };
}

function waitOf({ wait, 'max-wait': limit }: Values): WaitOptions {
  if (wait) return { waitMs: maxWaitMs(limit ?? DEFAULT_MAX_WAIT) };
  if (limit !== undefined) throw usageError('--max-wait needs --wait');
  return {};
}

async function print(
  status: MigrationStatus,
  { values, terminal }: Invocation,
  details: readonly string[] = [],
): Promise<void> {
  const { group, phase, goal, validStore, calledOff, waitingFor, errors } = status;
  const head = [
    `${group}: phase ${phase}, goal ${goal}.`,
    ...(validStore === null ? [] : [`Valid offsets: ${STORE_NAMES[validStore]}.`]),
    ...(calledOff === null ? [] : [`Called off: ${calledOff}`]),
    ...(waitingFor === null ? [] : [`Waiting for ${waitingFor}.`]),
  ];
  terminal.noteErrors(errors);
  await (values.json
    ? terminal.printJson(status)
    : terminal.print([
        ...fitted(head, terminal.width),
        ...details,
        ...fitted(['', `Next: ${nextStep(status)}`], terminal.width),
      ]));
}

function refusalLines({ phase, obstacles }: MigrationStatus): string[] {
  if (obstacles.length === 0) return [];
  const command = phase === 'coordinator' ? 'back' : 'switch';
  return ['', `"migrate ${command}" would refuse:`, ...obstacles.map((text) => `- ${text}`)];
}

function fitted(lines: readonly string[], width: number): string[] {
  return lines.flatMap((line) => wrapped(printable(line), width));
}

function hasProblems({ obstacles, members }: MigrationStatus): boolean {
  return obstacles.length > 0 || members.some(({ problem }) => problem !== null);
}

function nextStep(status: MigrationStatus): string {
  const { ok, phase, goal, members, calledOff, errors } = status;
  const old = members.filter(({ isMigrating, isInZookeeper }) => isInZookeeper && !isMigrating);
  const hasMigrating = members.some(({ isMigrating }) => isMigrating);
  if (phase === goal && errors.length > 0) return 'correct the errors, and look again.';
  if (phase === 'finished' && old.length > 0)
    return 'stop the members that are still in ZooKeeper, and run "migrate finish" again.';
  if (phase === 'coordinator' && goal === phase && old.length > 0)
    return old.length === members.length
      ? 'nobody reads, because all members are locked out. Run "migrate back --wait", or deploy them with group.membership=migrating.'
      : 'stop the members that are still in ZooKeeper. If you are rolling the deploy back, run "migrate back --wait".';
  if (phase === 'finished') {
    if (ok && members.length > 0 && !hasMigrating) return 'nothing, the migration is complete.';
    return ok
      ? 'deploy the members with group.membership=coordinator, and without zookeeper.connect.'
      : 'run "migrate finish" again.';
  }
  if (phase !== goal) {
    const permission =
      goal === 'zookeeper'
        ? ' With offsets.storage=kafka, they need Delete permission for the group; that command tells if it was missing.'
        : '';
    if (hasMigrating || status.waitingFor === null)
      return `wait until the members are done: "migrate status --wait".${permission}`;
    return goal === 'zookeeper'
      ? 'if no migrating member runs, start one, or run "migrate back --wait".'
      : 'start the migrating members, or give up with "migrate back".';
  }
  if (phase === 'coordinator') {
    const first = status.obstacles.length === 0 ? '' : ', once nothing is in its way';
    return `"migrate finish" when you are sure. Until then, "migrate back" undoes the switch${first}.`;
  }
  if (ok) return `${calledOff === null ? '' : 'once the reason for calling off is gone, '}"migrate switch".`;
  if (members.some(({ isMigrating, isAtCoordinator }) => isAtCoordinator && !isMigrating))
    return 'stop the members at the coordinator. Before the switch, they read all messages a second time.';
  return old.length > 0 || !hasMigrating
    ? 'run all members with group.membership=migrating, if the group is to move. "migrate status --wait" waits for that.'
    : 'remove what is in the way, and look again.';
}
