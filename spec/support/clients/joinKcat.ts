import type { Delivered } from '../checker/deliveries';
import type { LoadedGroup } from '../group/loadedGroup';
import type { Member } from '../group/Member';
import { LineProcess } from '../LineProcess';

/** Ends kcat in the clean way at the end of stdin, which kcat itself does not read. */
const SHELL = 'kcat "$@" & read line; kill $!; wait $!';
const LEAVE_LIMIT_MS = 60_000;
const SETTINGS = [
  'session.timeout.ms=6000', // brokers before 0.10.1 refuse the default of 45 s
  'heartbeat.interval.ms=500',
  'log_level=0', // librdkafka's threads would write into the middle of kcat's lines
];
/** librdkafka detects the versions that a broker supports only since 0.10. */
const SETTINGS_OF_09 = ['api.version.request=false', 'broker.version.fallback=0.9.0'];

/** kcat (librdkafka) as a member of a coordinator group. */
export function joinKcat(group: LoadedGroup, reset: 'earliest' | 'latest' = 'earliest'): Promise<Member> {
  const { cluster, name, topic, bootstrapServers } = group;
  const messages: Delivered[] = [];
  let owned: readonly string[] = [];
  const all = [
    ...SETTINGS,
    `auto.offset.reset=${reset}`,
    ...(cluster.kafka.startsWith('0.9.') ? SETTINGS_OF_09 : []),
  ];
  const settings = all.flatMap((setting) => ['-X', setting]);
  const format = ['-u', '-f', '%p %o %s\n'];
  const kcat = new LineProcess({
    command: '/bin/sh',
    args: ['-c', SHELL, 'kcat', '-b', bootstrapServers, ...settings, ...format, '-G', name, topic],
    onLine: (line) => {
      const [partition, offset, value] = line.split(' ');
      messages.push({ topic, partition: Number(partition), offset: Number(offset), value });
      return true;
    },
    onErrorLine: (line) => {
      // Such as "% Group g rebalanced (memberid rdkafka-1): assigned: shared [0], shared [1]".
      const [, change, partitions = ''] = /^% Group .*: (assigned|revoked): (.*)$/.exec(line) ?? [];
      const named = Array.from(partitions.matchAll(/\[(\d+)\]/g), ([, partition]) => `${topic}/${partition}`);
      if (change !== undefined) owned = change === 'assigned' ? named : [];
    },
  });
  const end = (): Promise<void> => kcat.stop(LEAVE_LIMIT_MS);
  const member: Member = {
    consumerId: 'kcat',
    messages,
    errors: [],
    get owned() {
      return owned;
    },
    get log() {
      return `kcat owns ${owned.join(' ')}, has ${messages.length} messages. ${kcat.logTail()}`;
    },
    // If a message arrives just after the signal, kcat commits it without printing it, and nobody ever receives it.
    stop: () => group.whileQuiet(end),
    [Symbol.asyncDispose]: end,
  };
  return Promise.resolve(group.add(member));
}
