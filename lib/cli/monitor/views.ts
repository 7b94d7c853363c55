import type { Finding, GroupSummary, MemberDescription, PartitionDescription } from '../../admin/types';

/*
 * What the server of `zkconsumer monitor` and its page agree on. The browser runs this file, so it imports only types.
 *
 * Each event carries a whole view. So a page that is slow, or has lost its connection, needs only the latest one.
 * Times are milliseconds since 1970 on the server's clock.
 */

/** `/` shows all groups, and `/?group=NAME` one. In a path, browsers would drop the names `.` and `..`. */
export const GROUP_PARAMETER = 'group';
/** The server-sent events of a view. It takes the same parameter. */
export const EVENTS_PATH = '/events';
/** The longest pause between two events `status`. A much longer one means that the connection is dead. */
export const STATUS_INTERVAL_MS = 5_000;

/** The data of each event, as one line of JSON. A stream starts with `status`, followed by its view once the cluster was read. */
export interface Events {
  readonly status: Status;
  readonly groups: GroupsView;
  readonly group: GroupView | MissingGroup;
}

export interface Status {
  readonly nowMs: number;
  /** When the last round that brought figures began; null before the first one. */
  readonly readAtMs: number | null;
  /** The pause between two rounds. */
  readonly intervalMs: number;
  /** The addresses of ZooKeeper and the brokers, as they were given, and the filters. */
  readonly cluster: string;
  /** Why the last round has brought nothing; null if it has brought figures. */
  readonly failure: string | null;
  /** Why some figures of the last round are missing or old. At most 20. */
  readonly errors: readonly string[];
}

/** The times of the points of curves. They span the last hour, or less if the server is younger. */
export interface TimeAxis {
  /** Of the last point. */
  readonly endMs: number;
  readonly stepMs: number;
}

/** The lag at up to 60 points, oldest first, as one character each. {@link fractionsOf} reads it. */
export type Sparkline = readonly [max: number, levels: string];

export interface GroupRow extends GroupSummary {
  readonly topics: readonly string[];
  /** Those that a running group has offsets in, but that no member subscribes to. */
  readonly unsubscribed: readonly string[];
  /** Its lag is only what arrives between two commits. Then the trend says nothing. */
  readonly isKeepingUp: boolean;
  /** When the lag will be 0 at the present trend. 0 without lag; null unless the group is catching up. */
  readonly catchUpSeconds: number | null;
  /** How many partitions have the marks `unowned` and `standing-still`, and how many findings `verify` has. */
  readonly unowned: number;
  readonly stalled: number;
  readonly findings: number;
  /** Null if the figures are those of the last round. Otherwise the group cannot be read now, and they are from this time. */
  readonly staleSinceMs: number | null;
  readonly curve: Sparkline;
}

/** Whether the page shows something of the group in red. */
export function needsHelp({ verdict, outOfRange, unowned, state }: GroupRow): boolean {
  return (
    verdict === 'stalled' ||
    verdict === 'falling-behind' ||
    outOfRange > 0 ||
    (unowned > 0 && state === 'Stable')
  );
}

export interface GroupsView {
  /** The worst first. */
  readonly groups: readonly GroupRow[];
  readonly axis: TimeAxis;
}

/** The fields of a `PartitionDescription`. A list, because a group may have thousands. */
export type PartitionRow = readonly [
  topic: string,
  partition: number,
  /** An index of `owners`. */
  owner: number | null,
  currentOffset: number | null,
  logEndOffset: number | null,
  lag: number | null,
  lagSeconds: number | null,
  stillSeconds: number | null,
  store: PartitionDescription['store'],
  marks: PartitionDescription['marks'],
  error: string | null,
  curve: Sparkline,
];

export interface Owner {
  /** A consumer thread in ZooKeeper groups, a member id in coordinator groups. */
  readonly name: string;
  /** An index of `members`; null if no live member is behind it. */
  readonly member: number | null;
}

/** What has happened between two rounds. */
export interface OwnerChange {
  readonly atMs: number;
  /** The ids of members. */
  readonly joined: readonly string[];
  readonly left: readonly string[];
  readonly moves: readonly Move[];
  /** How many more joins, leaves and moves there were than these lists have room for. */
  readonly omitted: number;
}

/** Partitions of one topic that went from one owner to another. Null is nobody. */
export interface Move {
  readonly from: string | null;
  readonly to: string | null;
  readonly topic: string;
  /** Such as `0-3, 7`. */
  readonly partitions: string;
}

export interface GroupView {
  readonly exists: true;
  readonly summary: GroupRow;
  /** The total lag at up to 360 points, oldest first; null where it was unknown. */
  readonly history: TimeAxis & { readonly lags: readonly (number | null)[] };
  readonly members: readonly MemberDescription[];
  readonly owners: readonly Owner[];
  /** Those that are unowned, stalled or out of range first, then the largest lag. If the stores differ, a partition has a row for each. */
  readonly partitions: readonly PartitionRow[];
  /** Of the sparklines. */
  readonly axis: TimeAxis;
  /** Those of the last hour, the latest first. */
  readonly changes: readonly OwnerChange[];
  readonly assignor: string | null;
  /** The first 100; `summary.findings` counts all. */
  readonly findings: readonly Finding[];
  /** Where the group's offsets are; null if it has none. */
  readonly store: PartitionDescription['store'];
  /** Why something is missing or old. At most 20. */
  readonly errors: readonly string[];
}

/** The stream stays open, and sends the group when it appears. */
export interface MissingGroup {
  readonly exists: false;
}

/** The characters from `0` to `o` stand for 64 levels from no lag to `max`. */
const LOWEST = 48;
const TOP_LEVEL = 63;
const UNKNOWN = ' ';

/** @param lags - NaN where the lag was unknown */
export function sparklineOf(lags: readonly number[]): Sparkline {
  const max = lags.reduce((largest, lag) => (lag > largest ? lag : largest), 0);
  const levelOf = (lag: number): string =>
    Number.isNaN(lag) ? UNKNOWN : String.fromCharCode(LOWEST + Math.round((TOP_LEVEL * lag) / (max || 1)));
  return [max, lags.map(levelOf).join('')];
}

/** The points of a sparkline as fractions of its `max`, from 0 to 1; null where the lag was unknown. */
export function fractionsOf([, levels]: Sparkline): (number | null)[] {
  return Array.from(levels, (level) =>
    level === UNKNOWN ? null : (level.charCodeAt(0) - LOWEST) / TOP_LEVEL,
  );
}
