import { setTimeout as delay } from 'node:timers/promises';

import {
  GROUP,
  isEven,
  PARTITIONS,
  partitionsOf,
  SESSION_TIMEOUT_MS,
  threadsOf,
  TOPIC,
  type DemoGroup,
} from './DemoGroup';
import type { Member } from './Member';
import { pictureOf } from './picture';
import { missingIn, outOfOrderIn, repeatsIn } from './received';
import { seconds, type Screen } from './Screen';
import { startCluster } from './startCluster';

/** Number of messages to wait for in each step. */
const ENOUGH = 600;
/**
 * Time between the crash and the check that its partitions are still owned. ZooKeeper keeps the owner nodes until the
 * session times out.
 */
const AFTER_CRASH_MS = 300;

/** Runs the steps of the demo. Each step checks what it claims. */
export async function tell(group: DemoGroup, screen: Screen): Promise<void> {
  await startCluster(group, screen, '0.8');
  const a = await joinAlone(group, screen);
  const b = await joinSecond(group, screen, a);
  const partitionsOfB = await crash(group, screen, a, b);
  await drain(group, screen, a, b, partitionsOfB);
  await leave(group, screen, a);
  screen.heading('Summary');
  screen.detail('Members of a group share the partitions of a topic among their threads,');
  screen.detail('using only ZooKeeper. When a member joins, it takes over its share, and');
  screen.detail('no message is lost or repeated. When a member crashes, the others take');
  screen.detail('over after its session has timed out, and only messages that it had not');
  screen.detail('committed are repeated (at least once). A member that is stopped commits');
  screen.detail('its offsets and removes its registration and owner nodes.');
}

async function joinAlone(group: DemoGroup, screen: Screen): Promise<Member> {
  screen.heading(`1. member-a joins the group "${GROUP}" with 2 threads`);
  const a = group.startMember('member-a');
  screen.live(() => pictureOf(group.state));
  await group.shared(threadsOf(a));
  await group.until('messages for member-a', () => a.received.length >= ENOUGH);
  screen.snapshot();
  screen.verify(`its 2 threads own ${PARTITIONS / 2} partitions each`, isEven(group.owners(), threadsOf(a)));
  return a;
}

async function joinSecond(group: DemoGroup, screen: Screen, a: Member): Promise<Member> {
  screen.heading('2. member-b joins: the members share the partitions');
  const b = group.startMember('member-b');
  const threads = [...threadsOf(a), ...threadsOf(b)];
  await group.shared(threads);
  const before = a.received.length;
  await group.until('messages for both members', () => {
    return b.received.length >= ENOUGH && a.received.length >= before + ENOUGH;
  });
  screen.snapshot();
  screen.verify(`the 4 threads own ${PARTITIONS / 4} partitions each`, isEven(group.owners(), threads));
  const repeats = repeatsIn([...a.received, ...b.received]);
  screen.verify('no message was repeated by the rebalance', repeats.length === 0);
  return b;
}

/** Returns the partitions that member-b owned. */
async function crash(group: DemoGroup, screen: Screen, a: Member, b: Member): Promise<Set<number>> {
  screen.heading('3. member-b crashes (SIGKILL): member-a takes over');
  const ofB = partitionsOf(group.owners(), threadsOf(b));
  const killMs = performance.now();
  await b.end('SIGKILL');
  await delay(AFTER_CRASH_MS);
  const heldByB = partitionsOf(group.owners(), threadsOf(b));
  screen.snapshot();
  screen.verify(
    'right after the crash, member-b still owns its partitions in ZooKeeper',
    heldByB.length === ofB.length,
  );
  const before = a.received.length;
  await group.shared(threadsOf(a));
  screen.detail(`session timeout ${SESSION_TIMEOUT_MS} ms; member-a took over after ${seconds(killMs)}`);
  await group.until('messages from the partitions of member-b', () => {
    const seen = new Set(a.received.slice(before).map(({ partition }) => partition));
    return ofB.every((partition) => seen.has(partition));
  });
  screen.snapshot();
  const isAllOfA = isEven(group.owners(), threadsOf(a));
  screen.verify(`now the 2 threads of member-a own all ${PARTITIONS} partitions`, isAllOfA);
  return new Set(ofB);
}

async function drain(
  group: DemoGroup,
  screen: Screen,
  a: Member,
  b: Member,
  ofB: ReadonlySet<number>,
): Promise<void> {
  screen.heading('4. The producer stops: has every message arrived?');
  const { producer } = group;
  await producer.stop();
  const missing = (): number[] => missingIn([...a.received, ...b.received], producer.produced);
  await group.until('all produced messages', () => missing().length === 0);
  const all = [...a.received, ...b.received];
  const repeats = repeatsIn(all);
  screen.detail(`produced ${producer.produced}, received ${a.received.length} + ${b.received.length}`);
  screen.verify('no message was lost', missing().length === 0);
  screen.verify(
    `${repeats.length} messages were repeated, all from partitions of member-b`,
    repeats.every(({ partition }) => ofB.has(partition)),
  );
  const isOrdered = [a, b].every(({ received }) => outOfOrderIn(received).length === 0);
  screen.verify('each member received each partition in order', isOrdered);
}

async function leave(group: DemoGroup, screen: Screen, a: Member): Promise<void> {
  screen.heading('5. member-a is stopped (like Ctrl-C)');
  const startMs = performance.now();
  const code = await a.stop();
  screen.still();
  screen.detail(`member-a printed "${a.stderr.at(-1) ?? ''}" and exited after ${seconds(startMs)}`);
  screen.verify('its exit code is 0', code === 0);
  showWhatIsLeft(group, screen);
}

function showWhatIsLeft(group: DemoGroup, screen: Screen): void {
  const root = `/consumers/${GROUP}`;
  const members = group.registered();
  const owners = group.owners();
  const offsets = group.offsets();
  screen.detail(`nodes left in ZooKeeper below ${root}:`);
  screen.detail(`  ids              ${members.join(' ') || '-'}`);
  screen.detail(`  owners/${TOPIC}   ${[...owners.keys()].join(' ') || '-'}`);
  screen.detail(`  offsets/${TOPIC}  ${[...offsets.values()].join(' ')}`);
  screen.verify('no member is registered, and no partition has an owner', members.length + owners.size === 0);
  const topic = group.cluster.describeTopic(TOPIC);
  screen.verify(
    `the committed offset of each of the ${PARTITIONS} partitions is the end of its log`,
    topic.length === PARTITIONS &&
      topic.every(({ partition, endOffset }) => offsets.get(partition) === String(endOffset)),
  );
}
