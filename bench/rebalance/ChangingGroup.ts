import { setTimeout as delay } from 'node:timers/promises';

import { fourLetterWord } from '../../spec/support/fourLetterWord';
import { shareOf, type GroupProcess } from './GroupProcess';
import {
  CHANGES,
  changesOf,
  TIMING,
  usesConsumerProtocol,
  type GroupName,
  type RebalancePlan,
  type Subscription,
} from './plan';
import type { ChangeFigures } from './results';
import { hasMovesSince, silencesOf, type Silences } from './silences';
import { zookeeperOf, type Stage } from './stages';

/**
 * The maximum number of attempts to measure baseline delivery delays after a member has joined or left. An attempt is
 * discarded if a partition changes its owner during it.
 */
const MAX_PERIODS = 5;

/**
 * Member names sort in the order in which the members start, so that the `range` assignor moves the same partitions in
 * every round.
 */
const memberName = (number: number): string => `member-${String(number).padStart(3, '0')}`;

/** Makes members join and leave a group, and measures how long each rebalance pauses delivery from the partitions. */
export class ChangingGroup {
  readonly #members: GroupProcess;
  readonly #name: GroupName;
  readonly #cluster: Stage['cluster'];
  readonly #plan: RebalancePlan;
  readonly #topics: readonly string[];
  #started = 0;

  constructor(
    members: GroupProcess,
    name: GroupName,
    { cluster }: Stage,
    plan: RebalancePlan,
    topics: readonly string[],
  ) {
    this.#members = members;
    this.#name = name;
    this.#cluster = cluster;
    this.#plan = plan;
    this.#topics = topics;
  }

  /** Starts the group's permanent members, and waits until they read equal shares of the partitions. */
  async start(): Promise<void> {
    const { members, topics, partitionsPerTopic } = this.#plan;
    const names = Array.from({ length: members }, () => memberName(this.#started++));
    for (const name of names) this.#members.join(name, this.#topics);
    await this.#members.untilShared(names, topics * partitionsPerTopic);
    await this.#untilAllRead(Date.now());
  }

  /** Lets a member join and leave without measuring anything. */
  async warmUp(): Promise<void> {
    const name = memberName(this.#started++);
    await this.#join(name, this.#topics);
    await this.#leave(name);
  }

  /**
   * Lets a new member join and then leave, and returns the measured pauses in delivery. `phase` says how far into a
   * heartbeat interval each of the two steps starts: 0 is the interval's beginning, and 1 is its end.
   */
  async joinAndLeave(subscription: Subscription, phase: number): Promise<ChangeFigures[]> {
    const name = memberName(this.#started++);
    const topics = subscription === 'all topics' ? this.#topics : this.#topics.slice(0, 1);
    const steps = { join: () => this.#join(name, topics), leave: () => this.#leave(name) };
    const figures: ChangeFigures[] = [];
    for (const change of CHANGES) {
      if (changesOf(this.#name).includes(change))
        figures.push({ change, subscription, ...(await this.#watch(phase, steps[change])) });
      else await steps[change]();
    }
    return figures;
  }

  async #join(name: string, topics: readonly string[]): Promise<void> {
    const share = topics.length * Math.floor(this.#plan.partitionsPerTopic / (this.#plan.members + 1));
    this.#members.join(name, topics);
    await this.#members.until(`${name} reads its share`, (newest) => shareOf(name, newest) >= share);
    await this.#untilAllRead(Date.now());
  }

  async #leave(name: string): Promise<void> {
    this.#members.leave(name);
    await this.#members.until(`others take over from ${name}`, (newest) => shareOf(name, newest) === 0);
    await this.#untilAllRead(Date.now());
  }

  async #watch(phase: number, change: () => Promise<void>): Promise<Silences & { writes: number }> {
    const writesBefore = await this.#writes();
    await this.#untilPhase(phase);
    this.#members.forget();
    const fromMs = Date.now();
    await change();
    await delay(Math.max(0, fromMs + TIMING.watchMs - Date.now()));
    for (let period = 0; period < MAX_PERIODS; period++) {
      // Now measure the baseline ("calm") delays. This period must be as long as the one in which the join or leave was
      // observed, because a longer period tends to have a higher maximum delay.
      const calmMs = Date.now();
      const toMs = calmMs + (calmMs - fromMs);
      await delay(toMs - calmMs);
      await this.#untilAllRead(toMs);
      const { readings } = this.#members;
      if (hasMovesSince(readings, calmMs)) continue;
      return {
        ...silencesOf(readings, { fromMs, calmMs, toMs }),
        writes: (await this.#writes()) - writesBefore,
      };
    }
    throw new Error('the group does not settle');
  }

  /**
   * Waits until the members are at the point `phase` of their heartbeat interval (0 is its beginning, 1 its end). The
   * intervals are counted from the last rebalance, as both the connector and the Java client do.
   */
  async #untilPhase(phase: number): Promise<void> {
    const heartbeatMs = usesConsumerProtocol(this.#name) ? TIMING.consumerHeartbeatMs : TIMING.heartbeatMs;
    const passedMs = (Date.now() - this.#members.rebalancedMs(memberName(0))) % heartbeatMs;
    await delay((phase * heartbeatMs - passedMs + heartbeatMs) % heartbeatMs);
  }

  /**
   * Waits until each partition has delivered the messages that were sent before `timeMs`. A partition gets one message
   * every `loadIntervalMs * slices`, so the last of those messages may have been sent that much earlier.
   */
  #untilAllRead(timeMs: number): Promise<void> {
    return this.#members.untilAllDeliver(timeMs - TIMING.loadIntervalMs * TIMING.slices);
  }

  /**
   * Returns ZooKeeper's last transaction id (zxid), which serves as a count of writes. The count includes failed
   * writes, such as an attempt to claim a partition that already has an owner.
   */
  async #writes(): Promise<number> {
    const server = zookeeperOf(this.#cluster)?.zookeeperServers[0];
    if (server === undefined) return 0;
    const zxid = /^Zxid: (\w+)/m.exec(await fourLetterWord(server, 'srvr'))?.[1];
    if (zxid === undefined) throw new Error('ZooKeeper has not told its last transaction');
    return Number(zxid);
  }
}
