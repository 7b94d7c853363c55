import { GROUPS, RUN, type Loop } from '../../spec/tools/deploys/Workload';
import { count, table } from '../markdown';
import type { Report } from '../results';
import { deployChecksOf, readsBatches } from './checks';
import type { MeasuredCell } from './plan';

const HEADINGS = [
  'loop',
  'keys',
  'handler',
  'repeats',
  'at most',
  'msg/s',
  'at least',
  'msg/s before',
  'lost',
];

export function deploysReport({ cells }: { readonly cells: readonly MeasuredCell[] }): Report {
  const { members, partitions } = GROUPS.deploy;
  const deploys = cells.filter(({ change }) => change === 'deploy');
  const details = [
    '- The members and an embedded cluster run on a simulated clock with one fixed seed, so the figures do not depend on the machine. Computing takes no time there.',
    '',
    '### Method',
    '',
    `- The group is in ZooKeeper. Each member has default settings and one stream, and its process exits after \`shutdown()\`. \`forEach\` and \`forEachBatch\` have a concurrency of ${RUN.concurrency}. Values have ${RUN.valueBytes} bytes.`,
    '- Handlers only wait, and ignore their signals. A batch handler awaits each message in turn, unless its time is "per batch". With the heavy tail, 90% of the calls take 5 to 50 ms, 9% up to 500 ms, 0.9% up to 3 s, and 0.1% up to 60 s.',
    '- Even and Zipf keys are drawn from 1,000. With a hot key, a quarter of the draws give the same one. Each key belongs to one partition. Clustered keys come in runs of 40 messages, and interleaved keys mix three such runs.',
    `- The group reads for ${RUN.calmMs / 1_000} s before and after the change, or for ${RUN.longCalmMs / 1_000} s with calls of 500 ms. "msg/s" counts the distinct messages of that whole time, and "msg/s before" those before the change. The group then reads the rest at full speed.`,
    '- A repeat is a message that a handler finishes again, and a lost message one that none finishes. "At most" and "at least" are the limits of the column before them.',
    '',
    '### A rolling deploy',
    '',
    `${members} members read ${partitions} partitions. Half of these have a backlog, and every ${RUN.liveIntervalMs} ms one of the others gets a live message. Each member is replaced by starting a new one and then stopping it, with ${RUN.stepMs / 1_000} s between the rebalances. "Live wait" is the longest time between two rebalances for which a live message was not delivered. So ${count(RUN.calmMs)} ms can mean much longer.`,
    '',
    ...table(
      [...HEADINGS, 'live wait, ms'],
      deploys.map((cell) => [...rowOf(cell), count(cell.liveWaitMs ?? NaN)]),
    ),
    '',
    '### One partition and one join',
    '',
    'A second member takes over the only partition. No other partition can use the slots that its keys leave free.',
    '',
    ...table(HEADINGS, cells.filter(({ change }) => change === 'join').map(rowOf)),
  ];
  const usual = deploys.filter(({ handler }) => handler === '50 ms');
  const repeats = (wanted: Loop): string =>
    count(Math.max(...usual.filter(({ loop }) => loop === wanted).map((cell) => cell.repeats)));
  const waitMs = Math.max(
    ...usual.filter((cell) => !readsBatches(cell)).map(({ liveWaitMs }) => liveWaitMs ?? NaN),
  );
  const summary = [
    `With a backlog and 50 ms per message, a simulated rolling deploy of ${members} members repeats ${repeats('for await')} messages with \`for await\`, at most ${repeats('forEach by key')} with \`forEach\` in key order, ${repeats('batches')} with \`batches()\` and ${repeats('forEachBatch')} with \`forEachBatch\`. In loops over single messages, a live message waits at most ${count(waitMs)} ms between rebalances.`,
  ];
  return { summary, details, checks: deployChecksOf(cells) };
}

function rowOf({
  loop,
  keys,
  handler,
  maxRepeats,
  minPerSecond,
  repeats,
  perSecond,
  perSecondBefore,
  lost,
}: MeasuredCell): string[] {
  const speeds = [perSecond, minPerSecond, perSecondBefore].map((speed) => speed.toFixed(1));
  return [
    loop,
    keys,
    handler,
    count(repeats),
    maxRepeats === undefined ? 'any' : count(maxRepeats),
    ...speeds,
    count(lost),
  ];
}
