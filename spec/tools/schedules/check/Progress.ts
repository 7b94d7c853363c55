import type { Entry, History } from './History';
import type { Rule, Violation } from './Violation';

/** Where the group must be in a partition. */
interface Place {
  /** The ends of the log. */
  start: number;
  end: number;
  readonly values: Map<number, string>;
  /** The offset that must be delivered next; null if the group has no position, so that `auto.offset.reset` decides. */
  next: number | null;
  /** Whether that is where the partition starts, and nothing has been delivered from there. */
  isAtStart: boolean;
  stored: number | null;
  /** The last commit of an owner that has gone without committing. The next one may go back this far. */
  repeatable: number;
}

/**
 * Follows a scene, and says where each partition must continue. A scene has no random faults, and no message arrives while a
 * start position is looked up. So the docs allow just one offset nearly always, and no exceptions are needed.
 */
export class Progress {
  readonly violations: Violation[] = [];
  readonly #history: History;
  readonly #places = new Map<string, Place>();
  /** By partition. */
  readonly #owners = new Map<string, { readonly member: string; hasPosition: boolean }>();
  /** The members that have streams. */
  readonly #readers = new Set<string>();
  #inProgress = 0;
  /** True from the replacement of the cluster until the group has arrived in the new one. */
  #isMoving = false;

  constructor(history: History) {
    this.#history = history;
    for (const entry of history.entries) this.#follow(entry);
  }

  /** Whether each partition of these topics has an owner with a position, and all its messages are processed. */
  hasCaughtUp(topics: readonly string[]): boolean {
    return (
      this.#inProgress === 0 &&
      [...this.#places]
        .filter(([name]) => topics.some((topic) => name.startsWith(`${topic}/`)))
        .every(([name, { next, end }]) => this.#owners.get(name)?.hasPosition === true && next === end)
    );
  }

  #follow(entry: Entry): void {
    const place = 'partition' in entry ? this.#places.get(entry.partition) : undefined;
    if (place !== undefined) this.#followIn(place, entry);
    if (entry.type === 'reading') this.#readers.add(entry.member);
    if (entry.type === 'left') this.#readers.delete(entry.member);
    if (entry.type === 'cluster replaced') {
      this.#isMoving = true;
      this.#owners.clear();
    }
    if (entry.type === 'creating') {
      const next = this.#readers.size > 0 && !this.#isMoving ? 0 : null;
      const empty = { start: 0, end: 0, isAtStart: true, stored: null, repeatable: Infinity };
      for (const name of entry.partitions) this.#places.set(name, { ...empty, next, values: new Map() });
    }
    if (entry.type === 'assigned')
      for (const { partition, position } of entry.partitions) this.#claim(entry.member, partition, position);
    if (entry.type === 'released' || entry.type === 'lost')
      for (const partition of entry.partitions) this.#giveUp(entry.member, partition, entry.type === 'lost');
    if (entry.type === 'call' && entry.request.kind === 'seek') {
      const sought = this.#places.get(entry.request.partition);
      if (sought !== undefined) sought.next = sought.start;
    }
  }

  #followIn(place: Place, entry: Entry): void {
    switch (entry.type) {
      case 'produced':
        place.end = entry.offset + 1;
        place.values.set(entry.offset, entry.value);
        break;
      case 'messages deleted': {
        place.start = entry.offset;
        const owner = this.#owners.get(entry.partition);
        if (owner !== undefined && this.#resetIfNeeded(place)) owner.hasPosition = false;
        break;
      }
      case 'offset deleted':
        Object.assign(place, { next: null, stored: null, repeatable: Infinity });
        break;
      case 'offset set':
        Object.assign(place, { next: entry.offset, stored: entry.offset, repeatable: Infinity });
        break;
      case 'commit':
      case 'committed elsewhere':
        if (!('outcome' in entry) || entry.outcome === 'stored') place.stored = entry.offset;
        break;
      case 'reset': {
        this.#continueAt(place, entry.to, entry);
        const owner = this.#owners.get(entry.partition);
        if (owner !== undefined) owner.hasPosition = true;
        break;
      }
      case 'delivered': {
        const { member, partition, offset, value, atMs } = entry;
        this.#continueAt(place, offset, entry);
        Object.assign(place, { next: offset + 1, isAtStart: false, repeatable: Infinity });
        this.#inProgress += 1;
        const text = `${member} delivered ${partition} at offset ${offset} with the wrong value ${value}`;
        if (place.values.get(offset) !== value) this.violations.push({ rule: 'nothing is lost', atMs, text });
        break;
      }
      case 'failed for good':
        place.next = Math.min(place.next ?? Infinity, entry.offset);
        this.#inProgress -= 1;
        break;
      case 'processed':
        this.#inProgress -= 1;
        break;
      default:
    }
  }

  #claim(member: string, partition: string, position: number): void {
    const place = this.#places.get(partition);
    if (place === undefined || this.#owners.get(partition)?.member === member) return;
    this.#isMoving = false;
    this.#owners.set(partition, { member, hasPosition: position >= place.start });
    this.#resetIfNeeded(place);
  }

  /** Applies `auto.offset.reset` if there is no position within the log, and returns whether that was so. */
  #resetIfNeeded(place: Place): boolean {
    if (place.next !== null && place.next >= place.start) return false;
    place.next = this.#history.rules.reset === 'smallest' ? place.start : place.end;
    place.isAtStart = true;
    place.repeatable = Infinity;
    return true;
  }

  #giveUp(member: string, partition: string, isLost: boolean): void {
    const place = this.#places.get(partition);
    if (place === undefined || this.#owners.get(partition)?.member !== member) return;
    this.#owners.delete(partition);
    if (isLost || this.#history.rules.commits === 'manual') place.repeatable = place.stored ?? Infinity;
  }

  #continueAt(place: Place, offset: number, at: { member: string; partition: string; atMs: number }): void {
    const { next, isAtStart, repeatable } = place;
    place.next = offset;
    if (next === null || (offset <= next && offset >= Math.min(next, repeatable))) return;
    const goingBack: Rule = isAtStart ? 'nothing is replayed' : 'nothing is repeated';
    this.violations.push({
      rule: offset > next ? 'nothing is skipped' : goingBack,
      atMs: at.atMs,
      text: `${at.member} continued ${at.partition} at offset ${offset} instead of ${next}`,
    });
  }
}
