import { setMaxListeners } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';

import PQueue from 'p-queue';

import { delay } from '../../../../lib/common/delay';
import { OFFSETS_TOPIC } from '../../../../lib/testing/kafka/cluster/Topic';
import { Draw } from '../../../support/Draw';
import { GroupOffsets } from '../../../support/GroupOffsets';
import { isLockedOut } from '../check/exceptions/settling';
import { nowMs, type EntryOf, type Rules } from '../check/History';
import { shutdownLimitMs } from '../check/memberRules';
import { partitionHistories } from '../check/partitionHistories';
import { flawsOf } from '../check/settles';
import {
  BROKERS,
  GROUP,
  RETENTION_MS,
  TOPICS,
  type Backlog,
  type Fault,
  type MemberPlan,
  type Schedule,
  type Settings,
} from '../plan/Schedule';
import { BACKLOG, BACKLOG_TOPIC } from '../plan/withBacklog';
import { EmbeddedFaults } from './EmbeddedFaults';
import { deleteOwnerNode, groupOnServers, removeMember, storeStaleOffsets } from './groupOnServers';
import type { Journal } from './Journal';
import { Load } from './Load';
import { Member } from './Member';
import { playCommand } from './playCommand';
import { playScene } from './playScene';
import { triggered } from './triggered';
import { addressesOf, type World } from './World';

/** How long `#survey`, which checks whether the group has settled, waits for its test messages to be delivered. */
const PROBE_MS = 1_000;
/**
 * If the group has not settled by its deadline, keep waiting for this long, so that the trace shows whether the group
 * ever settles.
 */
const OVERTIME_MS = 40_000;
const POLL_MS = 50;
/**
 * How many messages are written to a partition right after its creation. A member that starts at the wrong offset
 * misses these messages, which the checker then detects.
 */
const FIRST_MESSAGES = 2;

/** Plays a schedule and records what happens. */
export class Player {
  readonly #schedule: Schedule;
  readonly #world: World;
  readonly #rules: Rules;
  readonly #journal: Journal;
  /**
   * Runs server faults one at a time. Overlapping faults could make the servers lose messages that the schedule did not
   * plan to lose.
   */
  readonly #serverFaults = new PQueue({ concurrency: 1 });
  readonly #members = new Map<string, Member>();
  /** Maps the name of a replaced member to the name of its successor. */
  readonly #successors = new Map<string, string>();
  readonly #load: Load;
  readonly #embeddedFaults: EmbeddedFaults;
  readonly #healing = new AbortController();

  constructor(schedule: Schedule, world: World, journal: Journal) {
    this.#schedule = schedule;
    this.#world = world;
    this.#journal = journal;
    this.#rules = journal.rules;
    const { faults, gaps = [] } = schedule;
    // Backlog topics get no offset gaps, because all their partitions must have equal backlogs. Truncated or recreated
    // topics get no gaps either, because the same offset could then be both a message and a gap.
    const hasGaps = (topic: string): boolean =>
      TOPICS.includes(topic) && !faults.some((one) => 'refill' in one && one.topic === topic);
    this.#load = new Load(world.servers, new Draw(schedule.seed), journal.record, (topic) =>
      hasGaps(topic) ? gaps : [],
    );
    this.#embeddedFaults = new EmbeddedFaults(world.servers, this.#load, this.#journal.record);
    setMaxListeners(Infinity, this.#healing.signal);
  }

  /**
   * Plays the whole schedule. Rejects only if the schedule could not be carried out. Wrong behaviour of the members
   * does not cause a rejection, because the checker looks for that afterwards.
   */
  async play(): Promise<void> {
    const { topics, members, faults, healMs, group, historyMs, scene } = this.#schedule;
    const { servers } = this.#world;
    try {
      // 1. Start.
      for (const [topic, partitions] of Object.entries(topics)) await this.#grow(topic, partitions);
      if (historyMs !== undefined) await sleep(historyMs);
      if (group.store !== 'zookeeper' || group.membership === 'migrating')
        await new GroupOffsets(servers.cluster.brokers, GROUP).coordinator();
      if (this.#schedule.hasStaleOffsets) await storeStaleOffsets(servers, this.#schedule);
      for (const plan of members) this.#join(plan);

      // 2. Play the faults under load, then heal everything.
      await Promise.all([
        this.#load.run(this.#healing.signal, this.#schedule.hasHotKey),
        ...faults.map((fault, id) => sleep(fault.startMs).then(() => this.#playFault(fault, id))),
        sleep(healMs).then(() => this.#healing.abort()),
      ]);
      for (const member of this.#live) await member.tell('hurry');
      this.#journal.record({ type: 'healed' });

      // 3. After two session timeouts, check whether the group has settled.
      const lastMs = nowMs() + 2 * group.sessionMs + OVERTIME_MS;
      await sleep(2 * group.sessionMs - PROBE_MS - POLL_MS);
      for (let isSettled = false; !isSettled && nowMs() < lastMs;) {
        const survey = await this.#survey();
        this.#journal.record(survey, survey.atMs);
        const { history } = this.#journal;
        isSettled =
          flawsOf(history, history.all('survey').at(-1) ?? survey, partitionHistories(history)).length === 0;
      }

      // 4. Shut down.
      if (this.#schedule.hasExpiry) await this.#restartAfterLull();
      await this.#shutDown();
      if (this.#schedule.backlog) await this.#readBacklog(this.#schedule.backlog);
    } finally {
      this.#healing.abort();
      for (const member of this.#members.values()) await member.close();
      await servers.stop();
    }
    if (scene !== undefined) await playScene(scene, this.#world, this.#journal);
  }

  get #live(): Member[] {
    return [...this.#members.values()].filter(({ isLive }) => isLive);
  }

  async #shutDown(): Promise<void> {
    for (const member of this.#live) await member.tell('leave');
    await Promise.all(Array.from(this.#members.values(), (member) => this.#untilEnded(member)));
  }

  /**
   * Leaves the group idle for longer than the retention of offsets. Then stops the group, writes messages, and starts a
   * new member, which must read them.
   */
  async #restartAfterLull(): Promise<void> {
    const { sessionMs } = this.#rules;
    await sleep(RETENTION_MS + PROBE_MS);
    const model = this.#live.find(({ topics }) => topics.length > 0);
    if (model === undefined) return;
    const { plan, topics } = model;
    await this.#shutDown();
    await this.#probe(topics);
    // Wait for the sessions of stopped static members to time out. Until then, they stay in the group.
    await sleep(1.5 * sessionMs);
    const name = 'm0';
    this.#join({
      ...plan,
      name,
      topics,
      settings: { ...plan.settings, 'consumer.id': name, 'client.id': name },
    });
    await this.#member({ member: name }).tell('hurry');
    await sleep(sessionMs);
  }

  /**
   * Lets one member read a backlog. The member starts before the backlog is written, so that `auto.offset.reset` does
   * not matter.
   */
  async #readBacklog({ reader, topics }: Backlog): Promise<void> {
    const { sessionMs } = this.#rules;
    for (const [topic, partitions] of Object.entries(topics)) await this.#grow(topic, partitions);
    // Wait for the sessions of stopped static members to time out. Until then, they stay in the group.
    await sleep(1.5 * sessionMs);
    this.#join(reader);
    await sleep(sessionMs);
    for (let n = 0; n < BACKLOG.writes; n += 1) await this.#probe([BACKLOG_TOPIC], BACKLOG.messagesPerWrite);
    await sleep(BACKLOG.readMs);
    await this.#shutDown();
  }

  async #playFault(planned: Fault, id: number): Promise<void> {
    const fault = await triggered(planned, this.#journal, this.#healing.signal);
    if (fault === null) return;
    // Skip a `kill` or `leave` if the member is already gone. Faults that wait for a migration phase run at
    // unpredictable times, so two faults that end the same member can run in either order.
    if ((fault.kind === 'kill' || fault.kind === 'leave') && !this.#member(fault).isLive) return;
    const play = async (): Promise<void> => {
      this.#journal.record({ type: 'fault', id, fault });
      await this.#apply(fault, () => delay(fault.forMs, this.#healing.signal));
      if (!('member' in fault)) await this.#world.servers.untilRecovered();
    };
    // Faults that hit a member run at once, and server faults are queued. Deleting an owner node is queued too, because
    // it must not overlap with a ZooKeeper restart.
    await ('member' in fault && fault.kind !== 'delete owner node' ? play() : this.#serverFaults.add(play));
    this.#journal.record({ type: 'fault over', id });
  }

  async #apply(fault: Fault, untilOver: () => Promise<void>): Promise<void> {
    const { servers } = this.#world;
    switch (fault.kind) {
      case 'join':
        this.#join(fault.plan, fault.replaces);
        break;
      case 'leave':
        await this.#member(fault).tell('leave');
        await this.#untilEnded(this.#member(fault));
        break;
      case 'kill':
        await this.#member(fault).kill();
        break;
      case 'stall':
        await this.#member(fault).stallUntil(untilOver());
        break;
      case 'slow work':
        await this.#member(fault).tell('hold');
        await untilOver();
        await this.#member(fault).tell('continue');
        break;
      case 'expire':
        await this.#expire(fault);
        break;
      case 'switch':
      case 'back':
      case 'finish':
        await playCommand(fault, this.#addresses, this.#world, this.#journal);
        break;
      case 'add streams':
      case 'remove streams':
        await this.#member(fault).tell(fault);
        break;
      case 'delete owner node':
        await deleteOwnerNode(servers, fault, this.#journal.record);
        break;
      case 'silence':
      case 'slow':
      case 'break':
      case 'fail requests':
        this.#member(fault).gateway.add(fault);
        await untilOver();
        await this.#member(fault).gateway.remove(fault);
        break;
      case 'restart broker':
        await servers.cluster.stopBroker(fault.broker);
        await untilOver();
        await servers.cluster.startBroker(fault.broker);
        break;
      case 'restart zookeeper':
        for (const server of fault.servers) await servers.cluster.stopZookeeper(server);
        await untilOver();
        await Promise.all(fault.servers.map(async (server) => servers.cluster.startZookeeper(server)));
        break;
      case 'isolate broker':
      case 'empty metadata':
      case 'unclean election':
      case 'recreate topic':
        await this.#embeddedFaults.apply(fault, untilOver);
        break;
      case 'move leaders':
        await servers.moveLeaders(fault.topic);
        break;
      case 'move coordinator':
        await servers.moveLeaders(OFFSETS_TOPIC);
        break;
      case 'add partitions':
      case 'add topic':
        await this.#grow(fault.topic, fault.partitions);
    }
  }

  #member({ member: name }: { readonly member: string }): Member {
    const member = this.#members.get(name);
    if (member === undefined) throw new Error(`${name} has not joined`);
    return member;
  }

  get #addresses(): Settings {
    return addressesOf(this.#world.servers.cluster, this.#rules);
  }

  #join(plan: MemberPlan, replaces?: string): void {
    const settings = { ...plan.settings, ...this.#addresses };
    const before = replaces === undefined ? undefined : this.#member({ member: replaces });
    if (replaces !== undefined) this.#successors.set(replaces, plan.name);
    this.#members.set(
      plan.name,
      new Member({ ...plan, settings }, this.#world, this.#journal.record, before),
    );
  }

  async #grow(topic: string, count: number): Promise<void> {
    const { cluster } = this.#world.servers;
    const known = this.#load.topics.get(topic) ?? 0;
    const partitions = known + count;
    const added = Array.from({ length: count }, (_, n) => known + n);
    this.#journal.record({ type: 'creating', partitions: added.map((n) => `${topic}/${n}`) });
    if (known > 0) await cluster.addPartitions(topic, partitions);
    else await cluster.createTopic(topic, { partitions, replicas: BROKERS.length });
    this.#load.topics.set(topic, partitions);
    // Ignore errors, because on real brokers a write can fail while the partition has no leader.
    for (const n of added) await this.#load.write(topic, n, FIRST_MESSAGES).catch(() => undefined);
  }

  async #expire(fault: Extract<Fault, { kind: 'expire' }>): Promise<void> {
    const member = this.#member(fault);
    const { servers } = this.#world;
    const all = member.sessions(this.#rules.membership).filter(({ side }) => side === (fault.side ?? side));
    const picked = all[(fault.pick ?? 0) % (all.length + 1)];
    for (const { side, id } of picked ? [picked] : all) {
      try {
        if (side === 'zookeeper') await servers.cluster.expireSession(id);
        else await removeMember(servers, id);
      } catch (error) {
        // The session may be over already, or the server down.
        this.#journal.record({
          type: 'log',
          member: member.plan.name,
          text: `not expired: ${String(error)}`,
        });
      }
    }
  }

  /** Writes messages to each partition of these topics. */
  #probe(topics: readonly string[], count = 1): Promise<{ partition: string; probe: number }[]> {
    const read = [...this.#load.topics].filter(([topic]) => topics.includes(topic));
    return Promise.all(
      read.flatMap(([topic, length]) =>
        Array.from({ length }, async (_, n) => ({
          partition: `${topic}/${n}`,
          probe: await this.#load.write(topic, n, count),
        })),
      ),
    );
  }

  async #survey(): Promise<EntryOf<'survey'>> {
    const { history } = this.#journal;
    const lockedOut = this.#live.map(({ plan }) => plan.name).filter((name) => isLockedOut(history, name));
    const live = this.#live.filter(({ plan }) => !lockedOut.includes(plan.name));
    const probes = await this.#probe(live.flatMap(({ topics }) => topics));
    await sleep(PROBE_MS);
    const atMs = nowMs();
    const names = live.map(({ plan }) => plan.name);
    // With `membership: 'none'`, the servers have no record of the members. Assume that each member owns all partitions
    // that it subscribes to.
    const { owned, registered, ...group } =
      this.#rules.membership === 'none'
        ? { registered: names, owned: names.flatMap((member) => probes.map((at) => ({ ...at, member }))) }
        : await groupOnServers(this.#world.servers, this.#rules);
    const partitions = probes.map((at) => ({
      ...at,
      owners: owned
        .filter(({ partition }) => partition === at.partition)
        .map(({ member }) => this.#nameNow(member)),
    }));
    return {
      atMs,
      type: 'survey',
      live: names,
      lockedOut,
      registered: registered.map((name) => this.#nameNow(name)),
      ...group,
      partitions,
    };
  }

  /**
   * Returns the name of the member's latest successor, or its own name if it has none. A coordinator may still report
   * the client id of a static member that has been replaced.
   */
  #nameNow(name: string): string {
    const successor = this.#successors.get(name);
    return successor === undefined ? name : this.#nameNow(successor);
  }

  /**
   * Waits for the member's process to end. If the process still runs long after the time allowed for a shutdown,
   * records a `leftover`, which the checker reports as a leak.
   */
  async #untilEnded(member: Member): Promise<void> {
    const process = await member.process;
    const lastMs = nowMs() + shutdownLimitMs(this.#rules, true) + this.#rules.slackMs + OVERTIME_MS;
    while (!process.hasEnded && nowMs() < lastMs) await sleep(POLL_MS);
    if (!process.hasEnded)
      this.#journal.record({
        type: 'leftover',
        member: member.plan.name,
        what: 'a process that does not end',
      });
  }
}
