import { LocalMember } from '../members/LocalMember';
import { waitFor } from '../waitFor';
import { firstUnread, type Group, type LogOffset } from './Group';
import type { Log } from './Log';
import type { World } from './World';

interface Reading {
  readonly topics: readonly string[];
  /** The share of the messages that the member commits, from 0 to 1. */
  readonly share: number;
  readonly membership?: 'migrating';
  /** Runs after the commit, before the member stops. */
  readonly meanwhile?: () => Promise<void>;
}

/** Lets a real member read. Throws unless it gets exactly the messages that the plans and commits so far have left unread. */
export async function readAsMember(world: World, group: Group, reading: Reading): Promise<void> {
  const logs = reading.topics.flatMap((topic) => world.topics.logsOf(topic));
  const startOf = (log: Log): number => firstUnread(group.offsetIn(group.store, log), log);
  const unreadIn = (log: Log): number[] => log.messages(startOf(log), log.stableEnd);
  world.history.push(
    `${group.name}: a member must start at ${logs.map((log) => `${log.name}=${startOf(log)}`).join(' ')}`,
  );

  await using member = await startMember(world, group, reading);
  const receivedIn = ({ topic, partition }: Log): number[] =>
    member.messages
      .filter((at) => at.topic === topic && at.partition === partition)
      .map(({ offset }) => offset);
  await waitFor(() => logs.every((log) => (receivedIn(log).at(-1) ?? -1) >= (unreadIn(log).at(-1) ?? -1)), {
    description: 'the last message of each partition',
    intervalMs: 5,
    details: () => member.log,
  });
  for (const log of logs) {
    const [received, unread] = [receivedIn(log).join(), unreadIn(log).join()];
    if (received !== unread) throw new Error(`The member got [${received}] of ${log.name}, not [${unread}]`);
  }

  const commits = logs.map((log) => {
    // Commit past the markers and aborted messages that follow. Otherwise the member would, whenever it has fetched them.
    const next = unreadIn(log)[Math.ceil(unreadIn(log).length * reading.share)];
    return { log, offset: next ?? Math.max(startOf(log), log.stableEnd) };
  });
  await commit(world, group, member, commits);
  await reading.meanwhile?.();
}

async function commit(
  world: World,
  group: Group,
  member: LocalMember,
  commits: readonly LogOffset[],
): Promise<void> {
  await member.connector.commitOffsets(
    commits.map(({ log: { topic, partition }, offset }) => ({ topic, partition, nextOffset: offset })),
  );
  for (const at of commits) group.commit(group.store, at);
  world.history.push(`  and commits ${commits.map(({ log, offset }) => `${log.name}=${offset}`).join(' ')}`);
}

function startMember(
  { cluster }: World,
  group: Group,
  { topics, membership }: Reading,
): Promise<LocalMember> {
  const isInZookeeper = group.kind.startsWith('zookeeper');
  return LocalMember.start({
    zookeeperConnect: cluster.zookeeperConnect,
    group: group.name,
    topics: Object.fromEntries(topics.map((topic) => [topic, 1])),
    properties: {
      'bootstrap.servers': cluster.bootstrapServers,
      'group.membership': membership ?? (isInZookeeper ? 'zookeeper' : 'coordinator'),
      ...(isInZookeeper && { 'offsets.storage': group.store, 'dual.commit.enabled': false }),
      'auto.commit.enable': false,
      'fetch.wait.max.ms': 20,
    },
  });
}
