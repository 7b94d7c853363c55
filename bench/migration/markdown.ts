import { TOPIC_KIND } from '../cells';
import { failuresOf } from '../failures';
import { isRed, medianOf, spreadOf } from '../figures';
import { spreadText, table } from '../markdown';
import type { Report } from '../results';
import { migrationChecksOf, repeatedIn, switchSilenceMs } from './checks';
import { DIRECTIONS, MIGRATION, STORE_TITLES, STORES } from './plan';
import type { MigrationResults, MigrationRuns, SwitchFigures } from './results';

export function migrationReport(results: MigrationResults & { readonly rounds: number }): Report {
  const { groups, rounds } = results;
  const { members, partitions, loadIntervalMs, slices, calmMs } = MIGRATION;
  const turnMs = loadIntervalMs * slices;
  const details = [
    `- ZooKeeper and one broker of Kafka ${TOPIC_KIND.kafka} run in one JVM, on the same cores as the clients. They have default settings, except for smaller internal topics, indexes and buffers. That includes the delay of 3 s before an empty group's first rebalance.`,
    '',
    '### Method',
    '',
    `- ${members} members with \`group.membership=migrating\` read one topic of ${partitions} partitions, each in a worker thread of one process. They only print their messages, and have default settings. The second group has \`offsets.storage=kafka\` and \`dual.commit.enabled=false\`.`,
    `- In a round, \`GroupAdmin\` switches the group to the coordinator, and then back. Each group runs ${rounds}. The first round counts, too, because a real group switches with code that has never run.`,
    `- Each partition gets a message of ${TOPIC_KIND.sizeBytes} bytes every ${turnMs} ms. A silence is the time from sending a message to its first delivery, so it can be up to ${turnMs} ms shorter than the pause. A round's figure is the longest silence of any partition. "Calm" is the same figure for the ${calmMs} ms after the end.`,
    '- A command ends when it has returned with `waitMs`, and each partition has delivered a message that was sent after that. It looks at the group at intervals of up to a second. The members read during most of this time.',
    '- The offsets of all deliveries are checked. A run that skips a message is marked RED.',
    '',
    '### Silences and durations',
    '',
    'Times are in ms. Where a median has parentheses, they hold the lowest and the highest.',
    '',
    ...table(
      [
        'offsets in',
        'command',
        'silence, median',
        'worst',
        'calm',
        'from the command to the end',
        'repeated messages',
      ],
      rowsOf(groups, figureColumns),
    ),
    '',
    '### Where the time goes',
    '',
    'The median time in each phase, in ms, as one member sees it. Members read while they are `joining`, and pause in the others. A silence also includes the rebalance after the pause. So a group with offsets in Kafka pauses twice at the switch: before `joining`, and after it.',
    '',
    ...table(['offsets in', 'command', 'phases'], rowsOf(groups, phaseColumns)),
  ];
  const repeated = repeatedIn(groups.zookeeper) + repeatedIn(groups.kafka);
  const summary = [
    `When a running group of ${members} members and ${partitions} partitions switches from ZooKeeper to the coordinator, no partition pauses for more than ${switchSilenceMs(groups.zookeeper)} ms, or ${switchSilenceMs(groups.kafka)} ms if its offsets are already in Kafka. No message was lost, and ${repeated === 0 ? 'none' : repeated} repeated.`,
  ];
  const failures = STORES.flatMap((store) =>
    failuresOf(`offsets in ${STORE_TITLES[store]}`, [groups[store]]),
  );
  return { summary, details, checks: migrationChecksOf(groups), failures };
}

function rowsOf(groups: MigrationRuns, columns: (rounds: readonly SwitchFigures[]) => string[]): string[][] {
  return STORES.flatMap((store) =>
    DIRECTIONS.map((direction) => {
      const [run, start] = [groups[store], [STORE_TITLES[store], direction]];
      // Show only the first line of the error. The remaining lines are the log output of the group's members.
      if (isRed(run)) return [...start, `**RED: ${run.red.split('\n')[0] ?? ''}**`];
      return [...start, ...columns(run.switches.filter((one) => one.direction === direction))];
    }),
  );
}

function figureColumns(rounds: readonly SwitchFigures[]): string[] {
  const { median, max } = spreadOf(rounds.map(({ silenceMs }) => silenceMs));
  return [
    median.toFixed(0),
    String(max),
    spreadText(spreadOf(rounds.map(({ calmMs }) => calmMs))),
    spreadText(spreadOf(rounds.map(({ tookMs }) => tookMs))),
    String(rounds.reduce((sum, { repeated }) => sum + repeated, 0)),
  ];
}

/**
 * Lists the median time that one group member spent in each migration phase. If a phase was too short for that member
 * to notice, it counts as 0 ms in that round.
 */
function phaseColumns(rounds: readonly SwitchFigures[]): string[] {
  const phases = new Set(rounds.flatMap(({ phasesMs }) => Object.keys(phasesMs)));
  const medianMs = (phase: string): number => medianOf(rounds.map(({ phasesMs }) => phasesMs[phase] ?? 0));
  return [[...phases].map((phase) => `${phase} ${medianMs(phase).toFixed(0)}`).join(', ')];
}
