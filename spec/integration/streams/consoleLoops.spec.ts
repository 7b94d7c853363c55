import { Writable } from 'node:stream';

import type { KafkaStream } from '../../../lib';
import { startCluster } from '../../support/cluster/startCluster';
import type { TestCluster } from '../../support/cluster/TestCluster';
import type { ZookeeperAdmin } from '../../support/cluster/ZookeeperAdmin';
import { LocalMember } from '../../support/members/LocalMember';
import type { MemberFilter } from '../../support/members/subscription';
import { storedOffset } from '../../support/ownership';
import { Producer } from '../../support/produce/Producer';
import { waitFor } from '../../support/waitFor';
import { LIMIT_MS, PROPERTIES, sendMessages, TWO_BROKERS } from '../support/originalSetUp';

const NO_TIMER = { ...PROPERTIES, 'auto.commit.interval.ms': 600_000 };

let cluster: TestCluster;
let producer: Producer;
let zookeeper: ZookeeperAdmin;
/** The number of groups with a topic filter so far. */
let groups = 0;

beforeAll(async () => {
  cluster = await startCluster({ on: 'both', ...TWO_BROKERS });
  producer = new Producer({ brokers: cluster.brokers });
  zookeeper = await cluster.zookeeper();
});

afterAll(async () => {
  producer.close();
  await zookeeper.close();
  await cluster.stop();
});

/** Creates a topic with `count` messages in its only partition. */
async function topicOf(topic: string, count: number): Promise<void> {
  await cluster.createTopic(topic);
  await sendMessages(producer, topic, { count, text: topic, partitions: [0] });
}

/** A member whose stream the test reads itself. Its group is named after the topic. */
function memberOf(topic: string): Promise<LocalMember> {
  return LocalMember.start({
    zookeeperConnect: cluster.zookeeperConnect,
    group: topic,
    topics: { [topic]: 1 },
    properties: NO_TIMER,
    consume: false,
  });
}

function stored(topic: string): Promise<string | null> {
  return storedOffset(zookeeper, topic, topic);
}

async function firstOffset(stream: KafkaStream): Promise<number | undefined> {
  for await (const { offset } of stream) return offset;
  return undefined;
}

it('a loop that stops after a number of messages receives no more, and the next member continues after them', async () => {
  await topicOf('limited', 10);
  const limit = 3;
  await using member = await memberOf('limited');
  const offsets: number[] = [];
  for await (const { offset } of member.stream()) {
    offsets.push(offset);
    if (offsets.length < limit) continue;
    await member.stream().commitOffsets(); // including the current message
    break;
  }
  await member.stop();
  expect(offsets).toEqual([0, 1, 2]);
  expect(await stored('limited')).toBe('3');
  await using next = await memberOf('limited');
  expect(await firstOffset(next.stream())).toBe(3);
});

it('a failing output ends the loop, and the message that failed is not committed', async () => {
  await topicOf('unwritten', 5);
  const written: string[] = [];
  const full = new Error('no space left');
  const output = new Writable({
    write: (chunk: Buffer, _, done) => {
      if (written.length < 2) written.push(String(chunk));
      else {
        done(full);
        return;
      }
      done();
    },
  });
  output.on('error', () => undefined); // write() reports it
  const write = (value: Buffer | null): Promise<void> =>
    new Promise((resolve, reject) =>
      output.write(value, (error) => (error == null ? resolve() : reject(error))),
    );

  await using member = await memberOf('unwritten');
  const copying = async (): Promise<void> => {
    for await (const { value } of member.stream()) await write(value);
  };
  await expect(copying()).rejects.toBe(full);
  await member.stop();
  expect(written).toEqual(['unwritten-0-0', 'unwritten-0-1']);
  expect(await stored('unwritten')).toBe('2');
  await using next = await memberOf('unwritten');
  expect(await firstOffset(next.stream())).toBe(2);
});

/**
 * Returns the topics that a member with this filter owns. It must read one message of each of `wanted`, and no others.
 */
async function topicsThrough(filter: MemberFilter, wanted: readonly string[]): Promise<string[]> {
  groups += 1;
  const group = `filtered-${groups}`;
  const { zookeeperConnect } = cluster;
  await using member = await LocalMember.start({ zookeeperConnect, group, filter, properties: PROPERTIES });
  const got = (): string[] => member.messages.map(({ topic }) => topic).sort();
  await waitFor(() => wanted.every((topic) => got().includes(topic)), {
    timeoutMs: LIMIT_MS,
    description: `messages of ${wanted.join()}`,
    details: () => got().join(),
  });
  const owned = member.connector.ownedPartitions().map(({ topic }) => topic);
  await member.stop();
  expect(got()).toEqual(wanted);
  return owned.sort();
}

describe('topic filters', () => {
  const TOPICS = ['fresh-fruit', 'payments', 'exact', 'exact.not', 'orders-new', 'orders-old'];

  beforeAll(async () => {
    for (const topic of TOPICS) await topicOf(topic, 1);
  });

  it('treat commas in a list as alternatives, and ignore spaces', async () => {
    const wanted = ['exact', 'fresh-fruit', 'payments'];
    expect(await topicsThrough({ whitelist: 'payments, fresh.*,exact' }, wanted)).toEqual(wanted);
  });

  it('select the topics whose whole name matches a whitelist, even with a negative lookahead', async () => {
    const wanted = ['orders-new'];
    expect(await topicsThrough({ whitelist: String.raw`orders-(?!old\b)\w+` }, wanted)).toEqual(wanted);
  });

  it('select exactly the topics that do not match a blacklist', async () => {
    const others = (await zookeeper.children('/brokers/topics')).filter((topic) => !TOPICS.includes(topic));
    const wanted = ['exact.not', 'orders-old'];
    const blacklist = [String.raw`orders-(?!old\b)\w+`, 'fresh-fruit', 'payments', 'exact', ...others].join();
    expect(await topicsThrough({ blacklist }, wanted)).toEqual(wanted);
  });
});
