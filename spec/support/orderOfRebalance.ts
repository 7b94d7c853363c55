import type { RebalanceTrigger } from '../../lib';
import type { TestGroup } from './group/TestGroup';
import type { TracedMember } from './group/tracedMember';
import type { ZookeeperRecord } from './proxy/ZookeeperTap';

export const STEPS = [
  'stop-fetchers',
  'commit',
  'release',
  'assign',
  'claim',
  'read-offsets',
  'start-fetchers',
] as const;

/** The start and end of a rebalance, as sequence numbers from `nextInOrder`. */
export interface Span {
  readonly from: number;
  readonly to: number;
}

/** Takes a map from names to sequence numbers, and returns the names in the order of their numbers. */
export function namesInOrder(at: Readonly<Record<string, number>>): string[] {
  return Object.entries(at)
    .sort(([, a], [, b]) => a - b)
    .map(([name]) => name);
}

/**
 * Finds the first rebalance after which `member` owned exactly `partitions`. Returns its trigger, and the sequence
 * numbers of the start of its first attempt and the end of its last.
 */
export function rebalanceTo(
  member: TracedMember,
  partitions: readonly number[],
): (Span & { readonly trigger: RebalanceTrigger }) | undefined {
  let from = 0;
  let trigger: RebalanceTrigger = 'created';
  for (const one of member.events) {
    if (one.event === 'rebalance:started' && one.payload.attempt === 1) {
      from = one.at;
      trigger = one.payload.trigger;
    }
    if (one.event !== 'rebalance:finished' || !one.payload.changed) continue;
    const owned = one.payload.owned.map(({ partition }) => partition).sort((a, b) => a - b);
    if (owned.join(' ') === partitions.join(' ')) return { from, to: one.at, trigger };
  }
  return undefined;
}

/**
 * Returns the rebalance steps that `member` reported between the sequence numbers `from` and `to`. `at` is the sequence
 * number of the step.
 */
export function stepsIn(
  member: TracedMember,
  { from, to }: Span,
): { readonly step: string; readonly at: number }[] {
  return member
    .timedEventsOf('rebalance:step')
    .filter(({ at }) => at > from && at < to)
    .map(({ at, payload: { step } }) => ({ at, step }));
}

/** Returns the steps and the outcome of each rebalance attempt that the member has completed. */
export function attemptsOf(
  member: TracedMember,
): { readonly steps: readonly string[]; readonly end: 'success' | 'nothing' | 'failure' }[] {
  const attempts: ReturnType<typeof attemptsOf> = [];
  let steps: string[] = [];
  for (const { event, payload } of member.events) {
    if (event === 'rebalance:started') steps = [];
    else if (event === 'rebalance:step') steps.push(payload.step);
    else if (event === 'rebalance:failed') attempts.push({ steps, end: 'failure' });
    else if (event === 'rebalance:finished')
      attempts.push({ steps, end: payload.changed ? 'success' : 'nothing' });
  }
  return attempts;
}

/** Finds the ZooKeeper requests that a member sent for one partition during a rebalance. */
export class PartitionTrace {
  readonly #records: readonly ZookeeperRecord[];
  readonly #owner: string;
  readonly #offset: string;

  constructor(group: TestGroup, member: TracedMember, partition: number, { from, to }: Span) {
    this.#records = member.zookeeper.records.filter(({ sentAt }) => sentAt > from && sentAt < to);
    this.#owner = group.owner(partition);
    this.#offset = group.offset(partition);
  }

  /** The successful write to the partition's offset node. Throws unless there is exactly one. */
  get commit(): ZookeeperRecord {
    return this.#only(
      'commit',
      ({ op, path, error }) => (op === 'setData' || op === 'create') && path === this.#offset && error === 0,
    );
  }

  /**
   * The first request that the member sends to release the partition. This is usually the `exists` check that precedes
   * the deletion of the owner node.
   *
   * Use this request to check that the member starts to release only after its commit has been answered. The delete is
   * useless for that check: it is sent after the response to `exists`, and ZooKeeper answers in order, so it follows
   * the commit's response even if the member did not wait.
   */
  get releaseBegin(): ZookeeperRecord {
    const first = this.#records.find(
      ({ op, path }) => (op === 'exists' || op === 'delete') && path === this.#owner,
    );
    return first ?? this.release;
  }

  /** The request that deletes the owner node. Throws unless there is exactly one. */
  get release(): ZookeeperRecord {
    return this.#only('release', ({ op, path }) => op === 'delete' && path === this.#owner);
  }

  /**
   * The last request that created the owner node. Earlier rebalance attempts may also have created the node, and then
   * removed it because of a conflict on another partition.
   */
  get claim(): ZookeeperRecord {
    const claim = this.#records.findLast(
      ({ op, path, error }) => op === 'create' && path === this.#owner && error === 0,
    );
    if (claim === undefined) throw new Error(`${this.#owner} was never claimed`);
    return claim;
  }

  /** The request that reads the offset node. Throws unless there is exactly one. */
  get read(): ZookeeperRecord {
    return this.#only('read of the offset', ({ op, path }) => op === 'getData' && path === this.#offset);
  }

  #only(what: string, matches: (record: ZookeeperRecord) => boolean): ZookeeperRecord {
    const [found, ...more] = this.#records.filter(matches);
    if (found !== undefined && more.length === 0) return found;
    throw new Error(
      `Instead of one ${what} there are ${found === undefined ? 0 : 1 + more.length} for ${this.#owner}`,
    );
  }
}
