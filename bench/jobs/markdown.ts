import { PARTITIONS, TOPIC_KIND } from '../cells';
import { medianOf } from '../figures';
import { count, rough, roughRange, table } from '../markdown';
import { timeCheckOf } from '../paired/checks';
import { pairedRatioOf } from '../paired/ratios';
import type { Report } from '../results';
import { KCAT_SETTING } from './consumeTimer';
import type { JobsFigures } from './measureJobs';
import { JSON_MESSAGES } from './plan';
import type { JobResult } from './timeJob';

const HEADINGS = [
  'job',
  'work',
  'messages × rounds',
  'now, ms',
  'before, ms',
  'peer, ms',
  'peer',
  'time, now / before',
  'time, now / peer',
  'speed, now / peer',
];

export function jobsReport({ against, peers, jobs }: JobsFigures): Report {
  const details = [
    'Times are medians, with the best and the worst round in parentheses. A ratio is the geometric mean of the ratios in each round.',
    '',
    ...table(HEADINGS, jobs.map(rowOf)),
    '',
    `- Installed for the benchmark: ${peers.join(', ')}.`,
    `- One broker of Kafka ${TOPIC_KIND.kafka} shares the cores with the client. Each run is a new process, and each round starts with another of the three. This package has its default settings.`,
    "- `require` is timed without Node's own start, and `start` with it. That member is the first of a new coordinator group, and the broker has no initial rebalance delay.",
    "- A seek is timed to its first message. The reader has no group, and waits at the end of one partition. Its start ends when the streams are created, or with franz-go's first fetch request.",
    `- \`forEach\` and \`consume\` read ${PARTITIONS} partitions, with JSON values of ${JSON_MESSAGES.sizeBytes} bytes, distinct keys and ${JSON_MESSAGES.headers} headers.`,
    '- `forEach` is timed like a [backlog](latest.md#method). Both clients parse each value, and await the same handler, which reads the value, the key and the headers, and waits for nothing. @platformatic/kafka fetches 1 MiB, keeps no order in concurrent calls, and verifies no checksums.',
    `- \`consume\` is timed as a whole process that prints into a pipe to \`wc\`. kcat has \`${KCAT_SETTING}\`. All three must print the same number of lines and bytes, apart from kcat's JSON field \`broker\`.`,
  ];
  return {
    summary: [`"Now" is the measured commit, and "before" is commit ${against}.`],
    details,
    checks: jobs.map(({ name, ms }) => timeCheckOf(name, ms)),
    failures: jobs.flatMap(({ name, failure }) => (failure === undefined ? [] : `${name}, ${failure}`)),
  };
}

function rowOf({ name, title, peer, messages, ms, failure }: JobResult): string[] {
  if (failure !== undefined) return [name, title, '**RED**'];
  const toPeer = pairedRatioOf([{ before: ms.peer, now: ms.now }]).value;
  return [
    name,
    title,
    `${count(messages)} × ${ms.now.length}`,
    ...[ms.now, ms.before, ms.peer].map((times) => `${rough(medianOf(times))} (${roughRange(times)})`),
    peer,
    ...[pairedRatioOf([ms]).value, toPeer, 1 / toPeer].map((ratio) => ratio.toFixed(2)),
  ];
}
