import type { Delivered } from '../checker/deliveries';
import type { LoadedGroup } from '../group/loadedGroup';
import type { Member } from '../group/Member';
import { LineProcess } from '../LineProcess';

/** A shell script that runs kcat and sends it SIGTERM when stdin ends. kcat itself does not read stdin. */
const SHELL = 'kcat "$@" & read line; kill $!; wait $!';
const LEAVE_LIMIT_MS = 60_000;
const SETTINGS = [
  'session.timeout.ms=6000', // brokers before 0.10.1 refuse the default of 45 s
  'heartbeat.interval.ms=500',
  'log_level=0', // otherwise, librdkafka's log messages would end up in the middle of kcat's output lines
];
/**
 * Settings that tell librdkafka that the broker is Kafka 0.9. librdkafka cannot detect this, because brokers support
 * the ApiVersions request only since 0.10.
 */
const SETTINGS_OF_09 = ['api.version.request=false', 'broker.version.fallback=0.9.0'];

/**
 * Matches kcat's log line for an eager rebalance, such as
 * "% Group g rebalanced (memberid rdkafka-1): assigned: shared [0], shared [1]".
 */
const EAGER_CHANGE = /^% Group .*: (assigned|revoked): (.*)$/;
/**
 * Matches kcat's log line for a cooperative rebalance, such as
 * "% Group g rebalanced: incremental revoke of 1 partition(s) (memberid rdkafka-1, …): shared [0]".
 */
const COOPERATIVE_CHANGE = /^% Group .*: incremental (assignment|revoke) of .*\): (.*)$/;

export interface Kcat extends Member {
  /** The partitions that kcat has lost or had revoked so far, as "topic/partition", with one entry per revocation. */
  readonly revoked: readonly string[];
}

/** Starts kcat (librdkafka) as a member of a coordinator group. */
export function joinKcat(
  group: LoadedGroup,
  reset: 'earliest' | 'latest' = 'earliest',
  properties: Readonly<Record<string, string>> = {},
): Promise<Kcat> {
  const { cluster, name, topic, bootstrapServers } = group;
  const messages: Delivered[] = [];
  let owned: readonly string[] = [];
  const revoked: string[] = [];
  const all = [
    ...SETTINGS,
    `auto.offset.reset=${reset}`,
    ...(cluster.kafka.startsWith('0.9.') ? SETTINGS_OF_09 : []),
    ...Object.entries(properties).map(([setting, value]) => `${setting}=${value}`),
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
      const [, change, partitions = ''] = EAGER_CHANGE.exec(line) ?? COOPERATIVE_CHANGE.exec(line) ?? [];
      const named = Array.from(partitions.matchAll(/\[(\d+)\]/g), ([, partition]) => `${topic}/${partition}`);
      if (change?.startsWith('revoke') === true) {
        revoked.push(...named);
        owned = owned.filter((at) => !named.includes(at));
      } else owned = [...owned, ...named];
    },
  });
  const end = (): Promise<void> => kcat.stop(LEAVE_LIMIT_MS);
  const member: Kcat = {
    consumerId: 'kcat',
    messages,
    revoked,
    errors: [],
    get owned() {
      return owned;
    },
    get log() {
      return `kcat owns ${owned.join(' ')}, has ${messages.length} messages. ${kcat.logTail()}`;
    },
    // Pause the producer while kcat stops. If a message arrives just after SIGTERM, kcat commits it without printing
    // it, so the message would count as lost.
    stop: () => group.whileQuiet(end),
    [Symbol.asyncDispose]: end,
  };
  return Promise.resolve(group.add(member));
}
