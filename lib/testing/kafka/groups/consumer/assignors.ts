import { HashOrder } from '../../../util/HashOrder';
import type { AssignorName } from '../../cluster/consumerSettings';
import { areSame, keyOf, type Partitions } from './Partitions';

export interface Subscriber {
  readonly id: string;
  readonly instanceId: string | null;
  readonly topics: ReadonlySet<string>;
  /** The partitions that the previous target assignment gave to this member. */
  readonly target: Partitions;
}

/** A topic that exists and has a subscriber. */
export interface SubscribedTopic {
  readonly name: string;
  readonly topicId: string;
  readonly partitionCount: number;
}

/** The partitions that an assignor gives to one member. */
interface Share<M> {
  readonly member: M;
  readonly partitions: string[];
}

type Assignor = <M extends Subscriber>(
  members: readonly M[],
  topics: readonly SubscribedTopic[],
) => Share<M>[];

const INITIAL_BUCKETS = 16;

/**
 * The range assignor, which gives each subscriber a contiguous range of each topic's partitions. Static members are
 * sorted first, by instance id, so that they keep their range after a restart.
 */
const range: Assignor = (members, topics) => {
  const placeOf = ({ id, instanceId }: Subscriber): string =>
    instanceId === null ? `1${id}` : `0${instanceId}`;
  const shares = emptyShares(members.toSorted((a, b) => (placeOf(a) < placeOf(b) ? -1 : 1)));
  for (const topic of topics) {
    const readers = readersOf(topic, shares);
    const left = keysOf(topic);
    for (const [index, { partitions }] of readers.entries()) {
      partitions.push(...left.splice(0, quotaOf(index, readers.length, topic.partitionCount)));
    }
  }
  return shares;
};

/** The uniform assignor, which gives all members about the same number of partitions and moves as few as it can. */
const uniform: Assignor = (members, topics) => {
  const shares = emptyShares(inHashOrder(members));
  const [first] = members;
  if (members.every((member) => areSame(member.topics, first?.topics ?? member.topics))) {
    fillQuotas(shares, topics.flatMap(keysOf));
  } else balance(shares, topics);
  return shares;
};

/** The server-side assignors, keyed by the name with which members request them. */
export const ASSIGNORS: Readonly<Record<AssignorName, Assignor>> = { uniform, range };

/**
 * Distributes partitions when all members have the same subscription. Each member has a quota, which is its even share
 * of the partitions. A member keeps the partitions that it had before, lowest first, until it reaches its quota. The
 * remaining partitions go to members that are below their quota.
 */
function fillQuotas(shares: readonly Share<Subscriber>[], all: readonly string[]): void {
  const taken = new Set(shares.flatMap(({ member }) => [...member.target]));
  const free = all.filter((key) => !taken.has(key));
  const quota = (index: number): number => quotaOf(index, shares.length, all.length);
  for (const [index, { member, partitions }] of shares.entries()) {
    partitions.push(...all.filter((key) => member.target.has(key)));
    free.push(...partitions.splice(quota(index)));
  }
  for (const [index, { partitions }] of shares.entries()) {
    partitions.push(...free.splice(0, quota(index) - partitions.length));
  }
}

/**
 * Distributes partitions when the members' subscriptions differ. Each partition is offered to the least loaded
 * subscriber of its topic. That subscriber takes the partition if the partition has no owner, or if the owner has at
 * least two partitions more. This repeats until nothing moves. The loop must end, because each move makes the counts
 * more even.
 */
function balance(shares: readonly Share<Subscriber>[], topics: readonly SubscribedTopic[]): void {
  const places = topics.flatMap((topic) => {
    const readers = readersOf(topic, shares);
    return keysOf(topic).map((key) => {
      const owner = readers.find(({ member }) => member.target.has(key));
      owner?.partitions.push(key);
      return { key, readers, owner };
    });
  });
  // Place the unassigned partitions first, because that may balance the group without moving any others.
  places.sort((a, b) => Number(a.owner !== undefined) - Number(b.owner !== undefined));
  for (let hasMoved = true; hasMoved;) {
    hasMoved = false;
    for (const place of places) {
      const { key, readers, owner } = place;
      const poorest = readers.reduce((a, b) => (b.partitions.length < a.partitions.length ? b : a));
      if (owner !== undefined && owner.partitions.length <= poorest.partitions.length + 1) continue;
      owner?.partitions.splice(owner.partitions.indexOf(key), 1);
      poorest.partitions.push(key);
      place.owner = poorest;
      hasMoved = true;
    }
  }
}

/**
 * Sorts members in the order in which Kafka iterates over them, which is that of a Java hash table. The order decides
 * which members get an extra partition when the partitions do not divide evenly.
 */
function inHashOrder<M extends Subscriber>(members: readonly M[]): M[] {
  const ids = new HashOrder(INITIAL_BUCKETS);
  for (const { id } of members) ids.add(id);
  const byId = new Map(members.map((member) => [member.id, member]));
  return ids.values().flatMap((id) => byId.get(id) ?? []);
}

function emptyShares<M>(members: readonly M[]): Share<M>[] {
  return members.map((member) => ({ member, partitions: [] }));
}

function readersOf<S extends Share<Subscriber>>({ name }: SubscribedTopic, shares: readonly S[]): S[] {
  return shares.filter(({ member }) => member.topics.has(name));
}

function keysOf({ topicId, partitionCount }: SubscribedTopic): string[] {
  return Array.from({ length: partitionCount }, (_, partition) => keyOf(topicId, partition));
}

/**
 * Returns how many partitions the member at `index` gets. If they do not divide evenly, the first members get one more.
 */
function quotaOf(index: number, members: number, partitions: number): number {
  return Math.floor(partitions / members) + Number(index < partitions % members);
}
