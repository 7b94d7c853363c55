import type { Fact } from '../check/History';
import type { Command } from '../member/Application';
import { Gateway } from '../network/Gateway';
import { topicsAfter, type GroupPlan, type MemberPlan, type Side } from '../plan/Schedule';
import type { Addresses, MemberProcess, World } from './World';

/** Controls one group member: its process, and the proxies through which it reaches the servers. */
export class Member {
  readonly plan: MemberPlan;
  readonly gateway: Gateway;
  readonly process: Promise<MemberProcess>;
  topics: readonly string[];
  /** False once the member was told to leave, or was killed or fenced. */
  isLive = true;
  readonly #record: (fact: Fact) => void;
  /** The ZooKeeper session id or member id that the member has reported last. */
  #sessionId: string | null = null;
  #stalls = 0;

  /** @param before - a member that must have ended before this one starts */
  constructor(
    plan: MemberPlan,
    world: Pick<World, 'startMember'> & { readonly servers: { readonly cluster: Addresses } },
    record: (fact: Fact, atMs?: number) => void,
    before?: Member,
  ) {
    const { name: member } = plan;
    const { zookeeperServers, brokers } = world.servers.cluster;
    this.plan = plan;
    this.topics = plan.topics;
    this.#record = record;
    this.gateway = new Gateway(plan, (fact) => record({ member, ...fact }));
    this.process = this.gateway.open([...zookeeperServers, ...brokers]).then(async (routes) => {
      if (before !== undefined && !(await before.process).hasEnded) await before.kill();
      return world.startMember(plan, routes, (fact, atMs) => {
        if (fact.type === 'session') this.#sessionId = fact.id;
        if (fact.type === 'fenced') this.isLive = false;
        record({ member, ...fact }, atMs);
      });
    });
  }

  sessions(membership: GroupPlan['membership']): { side: Side; id: string }[] {
    if (membership !== 'migrating') {
      const side = membership === 'none' ? 'zookeeper' : membership;
      return this.#sessionId === null ? [] : [{ side, id: this.#sessionId }];
    }
    // A migrating member has several sessions, but reports only the one that it uses for consuming. So get the session
    // ids from the member's proxies, which see them all.
    const sides = ['zookeeper', 'coordinator'] as const;
    return sides.flatMap((side) => this.gateway.sessions(side).map((id) => ({ side, id })));
  }

  async tell(command: Command): Promise<void> {
    if (command === 'leave') this.isLive = false;
    if (typeof command === 'object' && 'member' in command) this.topics = topicsAfter(command, this.topics);
    if (command === 'hurry') this.gateway.hurry();
    (await this.process).tell(command);
  }

  async kill(): Promise<void> {
    this.isLive = false;
    await (await this.process).kill();
    this.#record({ type: 'killed', member: this.plan.name });
  }

  /** Suspends the process until `end` resolves. If stalls overlap, the process resumes when the last one ends. */
  async stallUntil(end: Promise<void>): Promise<void> {
    const process = await this.process;
    this.#stalls += 1;
    process.stall();
    await end;
    this.#stalls -= 1;
    if (this.#stalls === 0) process.resume();
  }

  async close(): Promise<void> {
    await (await this.process).kill();
    await this.gateway.close();
  }
}
