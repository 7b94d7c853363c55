/**
 * An unclean election or a recreated topic replaces the end of a log, so an offset can have had two messages. The rules
 * about offsets apply to the log that remains. A schedule rewrites each log at most once.
 */
import { isSince } from '../../../../lib/testing/kafka/protocol/Generation';
import { usesZookeeper, type Fault } from '../plan/Schedule';
import type { EntryOf, History } from './History';
import {
  firstUnprocessed,
  type Commit,
  type Delivery,
  type PartitionHistory,
  type Skip,
  type Tenure,
} from './partitionHistories';
import type { Violation } from './Violation';

/** How long a member relies on a topic id that a broker has confirmed, and the way of a commit to its proxy. */
const TRUST_MS = 1_100;
const DELAYS: readonly Fault['kind'][] = ['stall', 'slow', 'silence', 'isolate broker'];

export class RewrittenLog {
  readonly #history: History;
  readonly #partition: PartitionHistory;
  readonly #rewrite: EntryOf<'rewritten'>;
  /** The messages that the rewrite has removed, by value. */
  readonly #removed: ReadonlyMap<string, number>;
  readonly #oldDeliveries: readonly Delivery[];
  readonly #deliveries: readonly Delivery[];
  readonly #oldSkips: readonly Skip[];
  readonly #skips: readonly Skip[];

  constructor(history: History, partition: PartitionHistory, rewrite: EntryOf<'rewritten'>) {
    this.#history = history;
    this.#partition = partition;
    this.#rewrite = rewrite;
    const removed = history
      .all('produced')
      .filter(
        (one) =>
          one.partition === partition.name && one.atMs < rewrite.atMs && one.offset >= rewrite.endOffset,
      );
    this.#removed = new Map(removed.map(({ value, offset }) => [value, offset]));
    const isRemoved = ({ value, offset }: Delivery): boolean => this.#removed.get(value) === offset;
    this.#oldDeliveries = partition.deliveries.filter(isRemoved);
    this.#deliveries = partition.deliveries.filter((one) => !isRemoved(one));
    const isOld = ({ cause, from, atMs }: Skip): boolean =>
      cause === 'early commit'
        ? !this.#deliveries.some((one) => one.offset === from && one.atMs <= atMs)
        : atMs < rewrite.atMs;
    this.#oldSkips = partition.skips.filter(isOld);
    this.#skips = partition.skips.map((one) =>
      isOld(one) ? { ...one, to: Math.min(one.to, rewrite.endOffset) } : one,
    );
  }

  /** The partition without the removed messages. A position among them counts as the end of what was kept. */
  get remaining(): PartitionHistory {
    const { name, tenures, commits, produced } = this.#partition;
    const { endOffset } = this.#rewrite;
    const moved = (tenure: Tenure): Tenure =>
      this.#startsInOldLog(tenure) ? { ...tenure, position: endOffset } : tenure;
    const movedTenures = new Map<Tenure | undefined, Tenure>(tenures.map((one) => [one, moved(one)]));
    return {
      name,
      seeks: [],
      skips: [...this.#skips],
      tenures: [...movedTenures.values()],
      deliveries: this.#deliveries.map((one) => ({ ...one, tenure: movedTenures.get(one.tenure) })),
      commits: commits.map((one) =>
        this.#isOld(one.offset, firstTryOf(this.#renewedBy(one), this.#partition).sentMs)
          ? { ...one, offset: endOffset }
          : one,
      ),
      produced: new Map([...produced].filter(([, value]) => !this.#removed.has(value))),
    };
  }

  /** Whether the members could tell the old log from the new one. If not, they may skip or repeat messages. */
  get isDetectable(): boolean {
    const { kafka, membership } = this.#history.rules;
    const watchesTopics = membership !== 'migrating' && usesZookeeper(this.#history.rules);
    const { cause, atMs } = this.#rewrite;
    // Without topic ids, a fetch at the old position can be faster than the news from ZooKeeper.
    const isAnnounced = cause === 'recreation' && watchesTopics && !this.#wasFetchedEarly;
    const isSeenByOwner = isSince(kafka, '3.9') || isAnnounced;
    if (!isSeenByOwner || this.#writtenBack.some((commit) => this.#hasRaced(commit))) return false;
    return (
      this.#isSeenByNextOwner ||
      !this.#partition.tenures.some((one) => one.toMs > atMs && this.#startsInOldLog(one))
    );
  }

  get mayRepeat(): boolean {
    return !this.isDetectable || this.#hasEqualOffsets;
  }

  hasBegunBy(atMs: number): boolean {
    return this.#rewrite.atMs <= atMs;
  }

  /** Only an undetectable rewrite hides messages, and only those that took the offsets of removed ones. */
  *nothingElseIsLost(): Iterable<Violation> {
    const { name, produced } = this.#partition;
    const { endOffset } = this.#rewrite;
    const survey = this.#history.all('survey').at(-1);
    const probe = survey?.partitions.find(({ partition }) => partition === name)?.probe ?? -1;
    const log = { deliveries: this.#deliveries, skips: this.#skips };
    const kept = firstUnprocessed(log, Infinity);
    const hidesNothing = this.isDetectable || kept < endOffset;
    const offset = hidesNothing ? kept : firstUnprocessed(log, Infinity, endOffset + this.#removed.size);
    const wrong = this.#deliveries.find((one) => (produced.get(one.offset) ?? one.value) !== one.value);
    const atMs = survey?.atMs ?? 0;
    if (offset <= probe)
      yield { rule: 'nothing is lost', atMs, text: `nobody has processed ${name} at offset ${offset}` };
    if (wrong)
      yield {
        rule: 'nothing is lost',
        atMs,
        text: `${name} at offset ${wrong.offset} had the value ${wrong.value}`,
      };
  }

  *noOldOffsetIsWrittenBack(): Iterable<Violation> {
    for (const { member, partition, offset, store, atMs } of this.#writtenBack) {
      const text = `${member} committed offset ${offset} of the deleted ${partition} to ${store}`;
      yield { rule: 'no old offset is written back', atMs, text };
    }
  }

  /** Whether an owner from before the rewrite has begun to read the new log at its old position, which may be 0. */
  get #wasFetchedEarly(): boolean {
    const [first] = this.#deliveries;
    if (first?.tenure === undefined || first.tenure.fromMs >= this.#rewrite.atMs) return false;
    const hasStartedOver = this.#deliveries.filter(({ offset }) => offset === 0).length > 1;
    return first.offset > 0 || (this.#oldDeliveries.length === 0 && hasStartedOver);
  }

  /** Whether an owner has discarded an offset of the new topic that equals its own last one in the old topic. Offsets have no topic id. */
  get #hasEqualOffsets(): boolean {
    const { tenures, commits } = this.#partition;
    const { cause, atMs } = this.#rewrite;
    const stored = commits.filter(({ outcome }) => outcome === 'stored');
    return tenures.some(({ member, position, fromMs }) => {
      if (cause !== 'recreation' || position >= 0 || fromMs < atMs) return false;
      const before = stored.filter((one) => one.atMs < fromMs);
      const own = before.findLast((one) => one.member === member);
      const last = before.at(-1);
      return own !== undefined && own.atMs < atMs && last !== own && last?.offset === own.offset;
    });
  }

  /** Whether the stored offset cannot mislead a member that has never read the old log. */
  get #isSeenByNextOwner(): boolean {
    const { kafka, membership } = this.#history.rules;
    const store = membership === 'migrating' ? 'dual' : this.#history.rules.store;
    if (this.#rewrite.cause === 'election') return store === 'kafka';
    const isDroppedByKafka = isSince(kafka, '0.10.2');
    const hasTopicNode = kafka !== '4';
    return (store === 'zookeeper' || isDroppedByKafka) && (store === 'kafka' || hasTopicNode);
  }

  /** The commits of positions in a deleted topic that may have been stored for the new one. */
  get #writtenBack(): readonly EntryOf<'commit'>[] {
    if (this.#rewrite.cause !== 'recreation') return [];
    return this.#partition.commits.filter(
      ({ outcome, atMs, offset, sentMs }) =>
        outcome !== 'refused' && atMs > this.#rewrite.atMs && this.#isOld(offset, sentMs),
    );
  }

  /** A commit has no topic id. Its member may have relied on a confirmation that was recent, held up or from a stale broker. */
  #hasRaced({ member, sentMs }: EntryOf<'commit'>): boolean {
    const fromMs = this.#rewrite.atMs;
    const faults = this.#history.faultsOf(member, { fromMs, toMs: sentMs });
    return (
      sentMs < fromMs + TRUST_MS ||
      faults.some((fault) => DELAYS.includes(fault.kind) || ('isolated' in fault && fault.isolated !== null))
    );
  }

  #startsInOldLog({ position, fromMs }: Tenure): boolean {
    const stored = this.#partition.commits.findLast((one) => one.outcome === 'stored' && one.atMs < fromMs);
    const origin = stored?.offset === position ? this.#renewedBy(stored) : stored;
    return this.#isOld(position, origin === stored ? fromMs : (origin?.sentMs ?? fromMs));
  }

  /**
   * The commit that this one renews, or else itself. A renewal keeps the leader epoch, so a truncated position remains one,
   * however far its member has read in the new log.
   */
  #renewedBy(commit: Commit): Commit {
    if (this.#history.rules.commits !== 'manual' || this.#rewrite.cause !== 'election') return commit;
    const { member, partition, store, offset, sentMs } = commit;
    const before = this.#partition.commits.findLast(
      (one) => one.store === store && one.outcome === 'stored' && one.atMs < sentMs,
    );
    if (store !== 'kafka' || before?.offset !== offset) return commit;
    const isRequested = this.#history
      .all('call')
      .filter((one) => one.member === member && one.atMs > this.#rewrite.atMs && one.atMs <= sentMs)
      .some(({ request }) => request.kind === 'commit' && request.positions[partition] === offset);
    return isRequested ? commit : this.#renewedBy(before);
  }

  /** Whether only removed messages can explain this position at this time. */
  #isOld(nextOffset: number, atMs: number): boolean {
    const { endOffset } = this.#rewrite;
    const reachedBy = (deliveries: readonly Delivery[], skips: readonly Skip[]): number =>
      firstUnprocessed({ deliveries, skips }, atMs, endOffset);
    return (
      nextOffset > reachedBy(this.#deliveries, this.#skips) &&
      nextOffset <= reachedBy(this.#oldDeliveries, this.#oldSkips)
    );
  }
}

/** A commit that has failed is repeated with the same position, whatever its member has read since. */
function firstTryOf(commit: Commit, partition: PartitionHistory): Commit {
  const owner = partition.tenures.findLast(
    (one) => one.member === commit.member && one.fromMs <= commit.sentMs,
  );
  const before = partition.commits.findLast(
    ({ member, store, sentMs }) =>
      member === commit.member &&
      store === commit.store &&
      sentMs < commit.sentMs &&
      sentMs >= (owner?.fromMs ?? 0),
  );
  return before?.offset === commit.offset && before.outcome !== 'stored'
    ? firstTryOf(before, partition)
    : commit;
}
