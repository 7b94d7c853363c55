import { isUnderWay } from '../../admin/groups/migrationState';
import { isOffsetsTopicWarning } from '../../admin/groups/offsetsTopicHint';
import type {
  GroupDescription,
  GroupFilter,
  GroupList,
  GroupSummary,
  PartitionDescription,
} from '../../admin/types';
import { TWO_KINDS } from '../../admin/verify';
import { counted } from '../../common/counted';
import { shortList } from '../../common/partitionNames';
import type { Logger } from '../../common/logger';
import { EXIT, type Command, type Invocation } from '../Command';
import { required, usageError, type Values } from '../options';
import { intervalMs } from '../optionValues';
import { OFFSET_COLUMNS, tableLines, type Column } from '../table';

const CHOOSE_STORE =
  'Say where the members commit, with --offsets-storage zookeeper or --offsets-storage kafka.';

const PHASE: Column<GroupSummary> = {
  title: 'MIGRATION',
  dropped: 'last',
  cell: ({ migrationPhase }) => migrationPhase,
};

const PROTOCOL: Column<GroupSummary> = {
  title: 'PROTOCOL',
  dropped: 'last',
  cell: ({ protocol }) => protocol,
};

const VERDICT: Column<GroupSummary> = { title: 'VERDICT', cell: ({ verdict }) => verdict };

/**
 * The text that a command prints, either once or on each refresh of `--watch`. `lines` go to standard output unless
 * `--json` is given. `notes` always go to standard error.
 */
interface Page {
  readonly lines: readonly string[];
  readonly notes: readonly string[];
}

export const groups: Command = {
  summary: 'list all groups with their members, state and lag, the worst first',
  options: ['group', 'topic', 'watch', 'interval', 'offsets-storage', 'timeout'],
  examples: ['--zookeeper zk1:2181/kafka', '--bootstrap-server kafka1:9092 --topic orders --watch'],
  async run(invocation) {
    const { values, terminal } = invocation;
    const filter = filterOf(values);
    const watch = watchOf(values);
    let hasHint = false;
    const warn: Logger['warn'] = (message, fields) => {
      hasHint ||= isOffsetsTopicWarning(fields);
      terminal.logger.warn(message, fields);
    };
    const admin = invocation.admin({ logger: { ...terminal.logger, warn } });
    const rounds = watch ? admin.watchGroups({ ...filter, ...watch }) : [await admin.listGroups(filter)];
    return show(rounds, invocation, (list) => listPage(list, invocation, hasHint));
  },
};

export const describe: Command = {
  summary: 'show the offset, lag and owner of each partition',
  options: ['group', 'watch', 'interval', 'offsets-storage', 'timeout'],
  examples: [
    '--zookeeper zk1:2181/kafka --group billing --watch',
    '--bootstrap-server kafka1:9093 --command-config client.properties --group billing --json',
  ],
  async run(invocation) {
    const { values, admin } = invocation;
    const group = required('group', values.group);
    const watch = watchOf(values);
    const rounds = watch ? admin().watchGroup(group, watch) : [await admin().describeGroup(group)];
    return show(rounds, invocation, (description) => groupPage(description, invocation));
  },
};

export function filterOf({ group, topic: [topic, second] = [] }: Values): GroupFilter {
  if (second !== undefined) throw usageError('--topic can be given only once');
  if (group === '' || topic === '') throw usageError(`--${group === '' ? 'group' : 'topic'} needs a name`);
  return { group, topic };
}

function watchOf({ watch, interval }: Values): { readonly intervalMs?: number } | null {
  if (interval === undefined) return watch ? {} : null;
  if (!watch) throw usageError('--interval needs --watch');
  return { intervalMs: intervalMs(interval) };
}

async function show<Round extends { readonly errors: readonly string[] }>(
  rounds: AsyncIterable<Round> | Iterable<Round>,
  { values: { json, watch }, terminal }: Invocation,
  pageOf: (round: Round) => Page,
): Promise<number> {
  for await (const round of rounds) {
    const { lines, notes } = pageOf(round);
    if (watch && !json) await terminal.newPage();
    await (json ? terminal.printJson(round) : terminal.print(lines));
    for (const note of notes) terminal.note(note);
    terminal.noteErrors(round.errors);
    if (!watch && round.errors.length > 0) return EXIT.incomplete;
  }
  return EXIT.ok;
}

/** @param hasHint - true if a warning has already given a likelier reason for an empty list */
function listPage(
  { groups: summaries, errors }: GroupList,
  { values, settings, terminal }: Invocation,
  hasHint: boolean,
): Page {
  const columns: Column<GroupSummary>[] = [
    { title: 'GROUP', overflow: 'above', cell: ({ group }) => group },
    { title: 'KIND', dropped: 'last', cell: ({ kind }) => kind },
    ...(summaries.some(({ protocol }) => protocol === 'consumer') ? [PROTOCOL] : []),
    { title: 'STATE', cell: ({ state }) => state },
    { title: 'MEMBERS', dropped: 'last', isNumber: true, cell: ({ members }) => members },
    { title: 'LAG', isNumber: true, cell: ({ lag }) => lag },
    ...timeColumns(values),
    ...(values.watch ? [VERDICT] : []),
    ...(summaries.some(({ migrationPhase }) => migrationPhase !== null) ? [PHASE] : []),
    {
      title: 'MARKS',
      overflow: 'below',
      cell: (one) =>
        [
          ...(one.outOfRange > 0 ? ['out-of-range'] : []),
          ...(one.isLagComplete ? [] : ['lag-incomplete']),
          ...(one.isLagComplete && one.lagSeconds !== null && !one.isLagSecondsComplete
            ? ['age-incomplete']
            : []),
          ...(one.storesDiffer ? ['stores-differ'] : []),
        ].join(),
    },
  ];
  const notes: string[] = [];
  if (summaries.length === 0 && errors.length === 0) {
    notes.push(
      hasHint
        ? 'No groups were found.'
        : `No groups were found. Brokers list only those that the client may describe.${settings['zookeeper.connect'] === undefined ? ' If the cluster has ZooKeeper, its groups need --zookeeper.' : ''}`,
    );
  }
  notes.push(...summaries.filter(isSplit).map(({ group }) => `${group}: ${TWO_KINDS}.`));
  if (summaries.some((one) => one.storesDiffer && !isSplit(one)))
    notes.push(`ZooKeeper and Kafka hold different offsets for some groups. ${CHOOSE_STORE}`);
  return { lines: tableLines(columns, summaries, terminal.width), notes };
}

function groupPage(description: GroupDescription, { values, terminal }: Invocation): Page {
  const columns: Column<PartitionDescription>[] = [
    ...OFFSET_COLUMNS,
    {
      title: 'LOG-END-OFFSET',
      shortTitle: 'END',
      dropped: 'last',
      isNumber: true,
      cell: ({ logEndOffset }) => logEndOffset,
    },
    { title: 'LAG', isNumber: true, cell: ({ lag }) => lag },
    { title: 'OWNER', overflow: 'shortened', dropped: 'last', cell: ({ owner }) => owner },
    { title: 'STORE', dropped: 'first', cell: ({ store }) => store },
    ...timeColumns(values),
    { title: 'MARKS', overflow: 'below', cell: marksOf },
  ];
  const notes = values.json ? [] : ['', totalOf(description), ...memberNotes(description)];
  if (isSplit(description)) {
    const hidden = description.consumers.filter(({ host }) => host === null).map((one) => one.consumerId);
    notes.push(
      `Warning: ${TWO_KINDS}.`,
      `Members in ZooKeeper, which OWNER may not show: ${shortList(hidden)}.`,
    );
  } else if (description.storesDiffer)
    notes.push(`ZooKeeper and Kafka hold different offsets, so both are shown. ${CHOOSE_STORE}`);
  return { lines: tableLines(columns, description.partitions, terminal.width), notes };
}

function isSplit({ kind, migrationPhase }: GroupSummary): boolean {
  return kind === 'both' && !isUnderWay(migrationPhase);
}

/**
 * Returns notes about two kinds of members: those that use the classic protocol in a KIP-848 group, and static members
 * that have shut down.
 */
function memberNotes({ protocol, consumers }: GroupDescription): string[] {
  const namesOf = (members: typeof consumers): string =>
    shortList(
      members.map(
        ({ instanceId, clientId, host }) =>
          `${instanceId ?? clientId ?? ''} at ${host?.replace(/^\//, '') ?? ''}`,
      ),
    );
  const classic = protocol === 'consumer' ? consumers.filter((one) => one.protocol === 'classic') : [];
  const away = consumers.filter(({ isAway }) => isAway);
  return [
    ...(classic.length === 0 ? [] : [`Members with group.protocol=classic: ${namesOf(classic)}.`]),
    ...(away.length === 0
      ? []
      : [`Static members that have shut down, and keep their partitions: ${namesOf(away)}.`]),
  ];
}

function timeColumns({ watch }: Values): Column<Pick<GroupSummary, 'lagSeconds' | 'trend'>>[] {
  const age = {
    title: 'LAG-SECONDS',
    shortTitle: 'LAG-S',
    isNumber: true,
    cell: ({ lagSeconds }: Pick<GroupSummary, 'lagSeconds'>) => lagSeconds,
  } as const;
  return watch
    ? [
        age,
        { title: 'TREND', isNumber: true, cell: ({ trend }) => (trend === null ? null : trendText(trend)) },
      ]
    : [age];
}

function trendText(trend: number): string {
  return `${trend > 0 ? '+' : ''}${trend}/s`;
}

function marksOf({ marks, stillSeconds, error }: PartitionDescription): string {
  const texts = marks.map((mark) => (mark === 'standing-still' ? `${mark}(${stillSeconds ?? 0}s)` : mark));
  return `${texts.join()} ${error === null ? '' : `(${error})`}`.trim();
}

function totalOf(description: GroupDescription): string {
  const { kind, protocol, migrationPhase, state, members, lag, lagSeconds, trend, isLagComplete } =
    description;
  const { isLagSecondsComplete, outOfRange, verdict } = description;
  const name = {
    zookeeper: 'ZooKeeper group',
    coordinator: 'Coordinator group',
    both: 'Group of both kinds',
    unknown: 'Group of unknown kind',
  }[kind ?? 'unknown'];
  const figures = [lag === null ? 'unknown' : counted(lag, 'message')];
  if (lagSeconds !== null) figures.push(`${isLagSecondsComplete ? '' : 'at least '}${lagSeconds} s`);
  if (trend !== null) figures.push(trendText(trend));
  const gap =
    isLagComplete || lag === null
      ? ''
      : ' The total is incomplete: it leaves out partitions whose lag is unknown.';
  const phase = migrationPhase === null ? '' : ` Migration: phase ${migrationPhase}.`;
  const lost = outOfRange === 0 ? '' : ` Out of range: ${counted(outOfRange, 'partition')}.`;
  const judged = verdict === null ? '' : ` Verdict: ${verdict}.`;
  const setting = protocol === 'consumer' ? ' (group.protocol=consumer)' : '';
  const size = members === null ? 'members unknown' : counted(members, 'member');
  return `${name}${setting}, ${state}, ${size}.${phase} Lag: ${figures.join(', ')}.${gap}${lost}${judged}`;
}
