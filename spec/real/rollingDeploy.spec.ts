import type { Produced } from '../support/checker/deliveries';
import { startCluster } from '../support/cluster/startCluster';
import { FLAWLESS, TestGroup } from '../support/group/TestGroup';
import { NodeMember } from '../support/members/NodeMember';
import { Producer } from '../support/produce/Producer';
import { report } from '../support/report';

const WORK_MS = 50;
/** 2 s of work. Unlike a time, this count does not grow while a busy machine holds up the member. */
const WAIT_LIMIT_MESSAGES = 2_000 / WORK_MS;
/** Each of three or four members gets partitions of both kinds. */
const [BEHIND, LIVE] = [
  [0, 2, 4, 6],
  [1, 3, 5, 7],
];
/** For each partition. It takes several fetches, and outlasts the test's time limit. */
const BACKLOG = 12_000;
const PRODUCER_BATCH = 200;
const VALUE_BYTES = 200;
/** Between two rebalances, for each partition. */
const LIVE_MESSAGES = 5;

describe.each([
  { kafka: '0.8.2.2', kraft: false, membership: 'zookeeper' },
  { kafka: '4.4.0', kraft: true, membership: 'coordinator' },
] as const)('slow members with default settings on Kafka $kafka', ({ kafka, kraft, membership }) => {
  it('repeat nothing in a rolling deploy, and deliver live messages beside a backlog', async () => {
    await using cluster = await startCluster({ on: 'real', kafka, kraft });
    await using group = await TestGroup.on(cluster, { membership, partitions: BEHIND.length + LIVE.length });
    await using producer = new Producer({ brokers: cluster.brokers, magic: kraft ? 2 : 0 });
    const { topic } = group;
    const produced: Produced[] = [];
    const members: NodeMember[] = [];
    const waits: { messages: number; ms: number }[] = [];

    async function send(partition: number, length: number): Promise<number> {
      const messages = Array.from({ length }, (_, n) => ({
        value: String(produced.length + n).padEnd(VALUE_BYTES),
      }));
      const first = await producer.send(topic, partition, messages);
      produced.push(...messages.map(({ value }, n) => ({ topic, partition, offset: first + n, value })));
      return first;
    }

    async function join(workMs: number): Promise<void> {
      const member = await NodeMember.start({
        zookeeperConnect: group.zookeeperConnect,
        group: group.name,
        topics: { [topic]: 1 },
        hasConnectorDefaults: true,
        properties: kraft
          ? { 'group.membership': membership, 'bootstrap.servers': group.bootstrapServers }
          : {},
        workMs,
      });
      members.push(group.add(member));
    }

    async function sendLive(owner: NodeMember, partition: number): Promise<void> {
      const seen = owner.messages.length;
      await group.until('work on a backlog', () =>
        owner.messages.slice(seen).some((message) => BEHIND.includes(message.partition)),
      );
      const sentMs = performance.now();
      const offset = await send(partition, 1);
      const countAtSend = owner.messages.length;
      const last = await group.until(
        'the live message, or too many others',
        () =>
          owner.messages.find((message) => message.partition === partition && message.offset === offset) ??
          owner.messages[countAtSend + WAIT_LIMIT_MESSAGES],
      );
      const messages = owner.messages.indexOf(last) - countAtSend;
      expect(messages).toBeLessThan(WAIT_LIMIT_MESSAGES);
      waits.push({ messages, ms: last.readMs - sentMs });
    }

    async function checkLiveMessages(): Promise<void> {
      await group.settle();
      await Promise.all(
        LIVE.map(async (partition) => {
          const owner = await group.until('an owner', () =>
            members.find(({ owned, hasExited }) => !hasExited && owned.has(`${topic}/${partition}`)),
          );
          for (let n = 0; n < LIVE_MESSAGES; n += 1) await sendLive(owner, partition);
        }),
      );
    }

    for (let n = 0; n < 3; n += 1) await join(WORK_MS);
    await group.settle();
    // By default, a new group skips what was produced before it has looked up the ends of the logs.
    await group.until('a first offset for each partition', () => {
      const resets = members.flatMap((member) => member.eventsOf('offset:reset'));
      return group.partitions.every((partition) => resets.some((reset) => reset.partition === partition));
    });
    for (const partition of BEHIND) {
      for (let sent = 0; sent < BACKLOG; sent += PRODUCER_BATCH) await send(partition, PRODUCER_BATCH);
    }

    await checkLiveMessages();
    for (const old of group.present) {
      await join(WORK_MS);
      await checkLiveMessages();
      await group.leave(old);
      await checkLiveMessages();
    }

    // A quick member reads the rest, so that every message can be accounted for.
    for (const member of group.present) await group.leave(member);
    await join(0);
    // `group.end` compares all messages at each poll, which would leave little time to read the member's output.
    await group.until(
      'the rest of the backlog',
      () => members.reduce((sum, { messages }) => sum + messages.length, 0) >= produced.length,
    );
    const stop = (): Promise<void> => Promise.resolve();
    group.addLoad({ produced, stop, [Symbol.asyncDispose]: stop });
    expect(await group.end()).toEqual(FLAWLESS);
    const longest = (unit: 'messages' | 'ms'): number =>
      Math.round(Math.max(...waits.map((wait) => wait[unit])));
    report(
      `Kafka ${kafka}: ${waits.length} live messages waited at most ${longest('ms')} ms, and behind at most ${longest('messages')} others`,
    );
  });
});
