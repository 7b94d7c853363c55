import type { MonotonicMs } from '../common/delay';

/** A stored position, with what is known about the log that it belongs to. */
export interface StoredPosition {
  readonly nextOffset: number;
  /** The epoch of the message before it; `NO_EPOCH` if that is unknown, as always in ZooKeeper. */
  readonly leaderEpoch: number;
  /** The stores do not know this. A member adds it when it reads the position. */
  readonly topic?: TopicIdentity | null;
}

/** A topic that a broker has confirmed is taken to exist for this long. */
export const CONFIRMED_MS = 1_000;

/**
 * - `current`: nothing speaks against it.
 * - `suspect`: it has shown a sign of a deletion since it was last confirmed.
 * - `unchecked`: likewise, and ZooKeeper could not be asked about it.
 * - `disputed`: the only broker that describes it reports an id that is new to us.
 * - `deleted`: nobody has listed it for a while. It may still come back.
 * - `gone`: another topic has taken its name, or its cluster was replaced. This is final.
 */
type Status = (typeof LIVING)[number] | 'gone';

const LIVING = ['current', 'suspect', 'unchecked', 'disputed', 'deleted'] as const;

/** For each piece of evidence: the states that it changes, and the next one. */
const TRANSITIONS = {
  confirmed: [LIVING, 'current'],
  missing: [['current'], 'suspect'],
  'missing for long': [['suspect', 'unchecked', 'disputed'], 'deleted'],
  listed: [['deleted'], 'suspect'],
  'ZooKeeper failed': [['suspect', 'deleted'], 'unchecked'],
  'ZooKeeper responded': [['unchecked'], 'suspect'],
  'other id': [LIVING, 'disputed'],
  'same topic': [['disputed'], 'suspect'],
  replaced: [LIVING, 'gone'],
} as const satisfies Record<string, Transition>;

type Transition = readonly [from: readonly Status[], to: Status];

/**
 * One topic in one cluster, from its creation to its replacement. Offsets and leader epochs mean something only within
 * it: a topic that is created again starts both at 0. A member hears of a replacement through its `ClusterListener`. Requests
 * that are under way by then check `isGone`.
 */
export class TopicIdentity {
  /** Null if the brokers have no topic ids (before Kafka 2.8). A topic gets one when they are upgraded. */
  id: string | null = null;
  #status: Status = 'current';
  #recreation: 'none' | 'assumed' | 'known';
  #confirmedMs: MonotonicMs = Number.NEGATIVE_INFINITY;

  constructor(isRecreated = false) {
    this.#recreation = isRecreated ? 'known' : 'none';
  }

  /** Whether it has replaced an earlier topic of this name. All its messages are then new to the group. */
  get isRecreated(): boolean {
    return this.#recreation !== 'none';
  }

  /** Whether it counts as recreated only because this client cannot rule that out. */
  get isRecreationAssumed(): boolean {
    return this.#recreation === 'assumed';
  }

  /** Its positions are never committed. */
  get isGone(): boolean {
    return this.#status === 'gone';
  }

  get isDeleted(): boolean {
    return this.#status === 'deleted';
  }

  get mayBeDeleted(): boolean {
    return this.#status !== 'current';
  }

  /** Whether it may have been replaced. Until that is settled, nothing is committed. */
  get isContested(): boolean {
    return this.#status === 'disputed' || this.#status === 'unchecked';
  }

  /** Whether a commit can rely on it without a metadata request. */
  get isConfirmed(): boolean {
    return this.#status === 'current' && performance.now() - this.#confirmedMs < CONFIRMED_MS;
  }

  report(evidence: keyof typeof TRANSITIONS): void {
    const [from, to]: Transition = TRANSITIONS[evidence];
    if (from.includes(this.#status)) this.#status = to;
    if (evidence === 'confirmed') this.#confirmedMs = performance.now();
  }

  /** There was an earlier topic of this name, which this client has not seen being replaced. */
  markRecreated(): void {
    this.#recreation = 'known';
  }

  assumeRecreated(): void {
    this.#recreation = 'assumed';
  }

  /** The application has given up the topic. If it is added again, its existing messages count as old. */
  forgetRecreation(): void {
    this.#recreation = 'none';
  }

  /** The next commit must ask. */
  expireConfirmation(): void {
    this.#confirmedMs = Number.NEGATIVE_INFINITY;
  }
}
