import { setTimeout as delay } from 'node:timers/promises';

import { ConnectorError, type ConnectorConfig } from '../../../lib';
import { LocalMember } from '../members/LocalMember';
import { readOn, type ReadOn } from '../members/readOn';
import { reportFailure, runSubject, settled } from './subject';

/** The options of this script, passed as JSON in its first argument. */
export interface MemberSubjectOptions {
  readonly zookeeperConnect: string;
  readonly topic: string;
  /** The number of consumer groups. Each group has one member, which reads the whole topic. */
  readonly groups: number;
  readonly properties: Partial<ConnectorConfig>;
}

const SHUTDOWN_MS = 10_000;
const RETRY_MS = 100;

interface Reader {
  readonly member: LocalMember;
  readonly read: ReadOn;
  /** The value of each message that the member has received, by "partition@offset". Updated by `deliveredTo`. */
  readonly delivered: Map<string, string>;
  /** The partitions for which the connector has emitted `partition:failed`. They deliver nothing until a seek. */
  readonly failed: Set<number>;
}

const options = JSON.parse(process.argv[2] ?? '{}') as MemberSubjectOptions;
const readers: Reader[] = [];
let isHealing = false;

async function start(group: number): Promise<void> {
  const { zookeeperConnect, topic, properties } = options;
  const member = await LocalMember.start({
    zookeeperConnect,
    group: `group-${group}`,
    topics: { [topic]: 1 },
    properties,
    consume: false,
  });
  const reader: Reader = { member, read: readOn(member), delivered: new Map(), failed: new Set() };
  member.connector.on('partition:failed', ({ partition }) => reader.failed.add(partition));
  member.connector.on('connector:closed', ({ error }) => {
    if (error !== null) reportFailure('a connector has closed itself', error);
  });
  reader.read.ended.catch((error: unknown) => reportFailure('a loop has failed', error));
  readers.push(reader);
}

/**
 * Returns the values of the delivered messages by "partition@offset". Each call processes only the new messages, so
 * that a long run does not slow down.
 */
function deliveredTo({ read, delivered }: Reader): Map<string, string> {
  for (const { partition, offset, value } of read.messages.splice(0))
    delivered.set(`${partition}@${offset}`, String(value));
  return delivered;
}

/** Restarts each failed partition by seeking to its first undelivered message. Repeats while `isHealing` is set. */
async function heal(reader: Reader): Promise<void> {
  while (isHealing) {
    const seen = deliveredTo(reader);
    for (const partition of [...reader.failed]) {
      let nextOffset = 0;
      while (seen.has(`${partition}@${nextOffset}`)) nextOffset += 1;
      reader.failed.delete(partition);
      await reader.member.connector
        .seek({ topic: options.topic, partition, nextOffset })
        .catch((error: unknown) => {
          if (!ConnectorError.is(error)) reportFailure('seek rejected, but not with a ConnectorError', error);
          // The member does not own the partition at the moment, so retry the seek later.
          reader.failed.add(partition);
        });
    }
    await delay(RETRY_MS);
  }
}

runSubject({
  start: () => Promise.all(Array.from({ length: options.groups }, (_, group) => start(group))),
  /** Returns the number of distinct messages that each member has received. */
  counts: () => Promise.resolve(readers.map((reader) => deliveredTo(reader).size)),
  /** Returns the distinct messages of each member, as pairs of "partition@offset" and value. */
  messages: () => Promise.resolve(readers.map((reader) => [...deliveredTo(reader)])),
  heal: () => {
    isHealing = true;
    for (const reader of readers)
      heal(reader).catch((error: unknown) => reportFailure('healing failed', error));
    return Promise.resolve();
  },
  stop: async () => {
    isHealing = false;
    await Promise.all(
      readers.map(({ member, read }) =>
        settled('shutdown', SHUTDOWN_MS, async () => {
          await member.stop();
          await read.ended;
        }),
      ),
    );
  },
});
