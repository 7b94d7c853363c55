import type { MigrationPhase } from '../../../../lib';
import type { Generation } from '../../../../lib/testing/kafka/protocol/Generation';
import type { Direction } from '../../../support/proxy/Link';

export const GROUP = 'scheduled';
export const BROKERS = [1, 2, 3];
export const LARGEST_BATCH = 4;
export const RESET_DURATION_MS = 2_000;
/** In seeds with expiry: the shortest retention of offsets that Kafka allows, and `auto.commit.interval.ms`. */
export const RETENTION_MS = 60_000;
export const RENEWAL_MS = 5_000;
export const HOUR_MS = 3_600_000;
/** In seeds with a hot key, half of the messages have this one. */
export const HOT_KEY = 'hot';
/** The work on a message with this key fails until its loop has rejected. */
export const POISON_KEY = 'poison';
/** `notBefore` delays a message with this key by `LONG_DELAY_MS`. */
export const LATE_KEY = 'late';
export const LONG_DELAY_MS = 60_000;

export type Side = 'zookeeper' | 'coordinator';
export type Settings = Readonly<Record<string, string | number | boolean>>;

/** What all members of a group have in common, and what the checker needs to know about it. */
export interface GroupPlan {
  readonly membership: Side | 'migrating' | 'none';
  /**
   * For a migrating group, the store while it is in ZooKeeper, and the longer of its two session timeouts. Members without a
   * group use ZooKeeper unless the store is `kafka`.
   */
  readonly store: 'zookeeper' | 'kafka' | 'dual';
  readonly sessionMs: number;
  readonly drainMs: number;
  /** Whether some or all members of a coordinator group have `group.protocol=consumer`. */
  readonly hasConsumerProtocol?: boolean;
  /** `by_duration` goes back by `RESET_DURATION_MS`. */
  readonly reset: 'largest' | 'smallest' | 'by_duration' | 'none';
  /** `never`: there is no `group.id`. */
  readonly commits: 'automatic' | 'manual' | 'never';
  /** A short `max.poll.interval.ms`. */
  readonly maxPollMs?: number;
  /** Whether the members leave all settings at their defaults. */
  readonly hasDefaults?: boolean;
}

/** What the default settings amount to. */
export const DEFAULT_GROUP: GroupPlan = {
  membership: 'zookeeper',
  store: 'zookeeper',
  sessionMs: 6000,
  drainMs: 2000,
  reset: 'largest',
  commits: 'automatic',
  hasDefaults: true,
};

/** What an application does beyond reading, until all is healed. */
export interface Habits {
  /** It makes these from its work, its timers and its listener. */
  readonly calls: readonly ('seek' | 'pause' | 'commit')[];
  readonly seeksByTime: boolean;
  readonly listener: { readonly slowMs: number; readonly throwShare: number } | null;
  /** Whether it finishes only a part of each batch, with `markProcessed`. */
  readonly marks: boolean;
  /** How long a batch waits for `minMessages`; 0 without that option. */
  readonly fillMs: number;
  /** The longest wait of its decoder; 0 if that is not awaited. */
  readonly decodeMs: number;
  /** Whether its loops end and start again, some with `until: 'end'`. */
  readonly endsLoops: boolean;
  /** Whether those loops get a list of offsets instead of `'end'`. */
  readonly listsEnds?: boolean;
  /** The share of its work that fails, and is retried. */
  readonly failShare?: number;
  /** Without this, retries never end. */
  readonly retries?: number;
  readonly onFailure?: 'resolves' | 'throws';
  /** The share of its messages that `notBefore` delays. */
  readonly delayShare?: number;
}

/** The longest delays of a member without a fault. They widen the gaps between its steps, until all is healed. */
export interface Latency {
  readonly frameMs: number;
  /** Added for requests that write. */
  readonly writeMs: number;
}

export interface MemberPlan {
  /** Also its `consumer.id` and `client.id`. */
  readonly name: string;
  /** For the durations of its work. */
  readonly seed: number;
  /** Whether it keeps the partitions that stay through a rebalance. */
  readonly isCooperative: boolean;
  readonly subscription: 'names' | 'whitelist' | 'blacklist';
  /** The topics that it reads at first. Some may not exist yet. */
  readonly topics: readonly string[];
  readonly threads: number;
  readonly loop: 'for await' | 'batches' | 'forEach' | 'forEachBatch';
  readonly concurrency: number;
  readonly order: 'partition' | 'key' | 'none';
  /** The longest ordinary work for a message or batch. */
  readonly workMs: number;
  /** Whether its loops sometimes call `commitOffsets` after their work, without waiting for it. */
  readonly commits: boolean;
  readonly habits: Habits;
  /** It does not seek in these, because an offset can mean two messages there. */
  readonly rewrittenTopics: readonly string[];
  readonly latency: Latency;
  /** Whether its brokers store timestamps. They remove them for clients that use old requests. */
  readonly expectsTimestamps: boolean;
  readonly settings: Settings;
}

/** A command of the migration. */
export interface CommandPlan extends Pick<MemberPlan, 'seed' | 'latency'> {
  readonly kind: 'switch' | 'back' | 'finish';
  /** The name of its process. */
  readonly member: string;
  /** How long it waits for the group to follow. */
  readonly waitMs: number | null;
  /** After `forMs`. */
  readonly isKilled: boolean;
}

export type ProcessPlan = MemberPlan | (CommandPlan & { readonly settings: Settings });

/**
 * Selects connections of a member: all, those to one kind of server, those on which it follows the phase of a migration, or
 * those to the broker with this id.
 */
export type Target = 'all' | 'zookeeper' | 'brokers' | 'phase watch' | number;

export type NetworkFault = { readonly member: string; readonly target: Target } &
  /** With `sparesNew`, only open connections fall silent, as when a firewall forgets them. */
  (
    | { readonly kind: 'silence'; readonly directions: readonly Direction[]; readonly sparesNew: boolean }
    | { readonly kind: 'slow'; readonly delayMs: number }
    /** Resets a connection at this share of its frames: before, within or after the frame. */
    | { readonly kind: 'break'; readonly share: number }
    /** Responds to this share of the requests with an error. The server does not see them. */
    | { readonly kind: 'fail requests'; readonly share: number }
  );

/** Replaces messages of each partition of a topic. */
export type Rewrite = {
  readonly topic: string;
  /** How many new messages each partition gets before any member can notice. */
  readonly refill: number;
  /** A broker that goes on serving the old logs. */
  readonly isolated: number | null;
} & (
  | { readonly kind: 'unclean election'; readonly lostWrites: number }
  | { readonly kind: 'recreate topic'; readonly isAtOnce: boolean }
);

export interface StreamChange {
  readonly kind: 'add streams' | 'remove streams';
  readonly member: string;
  readonly topic: string;
}

export type Action =
  | NetworkFault
  /** The process of the member that it `replaces` is killed first, if it still runs. */
  | { readonly kind: 'join'; readonly member: string; readonly plan: MemberPlan; readonly replaces?: string }
  | { readonly kind: 'leave' | 'kill' | 'stall' | 'slow work'; readonly member: string }
  /** A migrating member has several sessions. `pick` selects one of them, or all; `side` leaves out the others. */
  | { readonly kind: 'expire'; readonly member: string; readonly pick?: number; readonly side?: Side }
  | CommandPlan
  | StreamChange
  /** As a Scala member can. `pick` selects one of the nodes that the member has at that time. */
  | { readonly kind: 'delete owner node'; readonly member: string; readonly pick: number }
  | { readonly kind: 'restart broker'; readonly broker: number }
  | { readonly kind: 'isolate broker'; readonly broker: number }
  | {
      readonly kind: 'empty metadata';
      readonly broker: number;
      readonly keepBrokers: boolean;
      readonly isRestarted: boolean;
    }
  | Rewrite
  | { readonly kind: 'restart zookeeper'; readonly servers: readonly number[] }
  | { readonly kind: 'move leaders'; readonly topic: string }
  | { readonly kind: 'move coordinator' }
  /** `partitions` counts the new ones. */
  | { readonly kind: 'add partitions' | 'add topic'; readonly topic: string; readonly partitions: number };

/** Delays a fault until a steward next moves the group into this phase. */
export interface Trigger {
  readonly phase: MigrationPhase;
  /** How many commits and other writes of the members come first. Unlike a time, this fits both fast and slow steps. */
  readonly afterWrites: number;
  /** Whether that steward takes the place of the fault's own member. */
  readonly hitsSteward?: boolean;
}

/** `forMs` matters only for actions that last. */
export type Fault = Action & { readonly startMs: number; readonly forMs: number; readonly trigger?: Trigger };

/** The last part of some seeds, in which one member has the group to itself, and is slower than its brokers. */
export interface Backlog {
  readonly reader: MemberPlan;
  /** Its topics, with their numbers of partitions. */
  readonly topics: Readonly<Record<string, number>>;
}

/** Offsets without a message for the consumer. */
export type GapKind = 'marker' | 'aborted' | 'compacted';

/** A short run after the faults, with a cluster and a group of its own. See play/playScene.ts. */
export interface Scene {
  readonly kind:
    | 'replay'
    | 'topic returns'
    | 'offsets deleted in a stop'
    | 'offsets deleted in a run'
    | 'offsets reset'
    | 'retention'
    | 'other client'
    | 'empty ZooKeeper'
    | 'cluster replaced'
    | 'long delay'
    | 'loop rejects';
  /** For the choices that are made while it is played. */
  readonly seed: number;
  readonly kafka: Generation;
  readonly group: GroupPlan;
  /** The model for all members, and how many run together. */
  readonly member: MemberPlan;
  readonly size: number;
  /** Whether it has a long quiet spell, and the slow timings that make that cheap. */
  readonly isQuiet: boolean;
  /** Whether the brokers exchange their addresses afterwards. */
  readonly swapsAddresses: boolean;
  /** Whether the coordinator is replaced at the end, without knowing. */
  readonly deposesCoordinator: boolean;
}

export const SCENE_TOPICS: readonly string[] = ['x', 'y'];

export interface Schedule {
  readonly seed: number;
  readonly kafka: Generation;
  readonly zookeepers: number;
  readonly group: GroupPlan;
  /** The topics at the start, with their numbers of partitions. */
  readonly topics: Readonly<Record<string, number>>;
  /** Whether the store that the group does not use has offsets from an earlier life, which are too large. */
  readonly hasStaleOffsets: boolean;
  /** Whether offsets in Kafka expire after `RETENTION_MS`, and the run ends with a lull and a restart. */
  readonly hasExpiry: boolean;
  readonly backlog?: Backlog;
  /** The members at the start. */
  readonly members: readonly MemberPlan[];
  readonly faults: readonly Fault[];
  /** When the faults end that have not ended by themselves. */
  readonly healMs: number;
  /** What may lie between the messages of topics that are not rewritten. */
  readonly gaps?: readonly GapKind[];
  /** How long the first messages are there before the first member starts. */
  readonly historyMs?: number;
  /** Whether the servers have names with bad addresses and slow look-ups. See simulated/SimulatedNames.ts. */
  readonly hasNames?: boolean;
  readonly hasHotKey?: boolean;
  readonly scene?: Scene;
}

/** All topics that a schedule can have. */
export const TOPICS = ['a', 'b', 'c', 'd', 'e', 'f'];

/** The processes are named m1, m2 and so on for members, s1, s2 and so on in a scene, and c1, c2 and so on for commands. */
export function isCommand(name: string): boolean {
  return name.startsWith('c');
}

export function isInScene(name: string): boolean {
  return name.startsWith('s');
}

export function usesZookeeper({ membership, store }: Pick<GroupPlan, 'membership' | 'store'>): boolean {
  return membership === 'none' ? store !== 'kafka' : membership !== 'coordinator';
}

export function topicsAfter({ kind, topic }: StreamChange, topics: readonly string[]): string[] {
  return kind === 'add streams' ? [...topics, topic] : topics.filter((one) => one !== topic);
}
