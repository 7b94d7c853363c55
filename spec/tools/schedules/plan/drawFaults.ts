import type { ClusterKind } from '../../../support/cluster/clusterKinds';
import type { Draw } from '../../../support/Draw';
import {
  BROKERS,
  TOPICS,
  topicsAfter,
  usesZookeeper,
  type Action,
  type CommandPlan,
  type Fault,
  type MemberPlan,
  type Schedule,
  type Target,
} from './Schedule';

const MIN_MEMBERS = 3;
const MAX_MEMBERS = 8;

type Kind = Exclude<Action, CommandPlan>['kind'];

const WEIGHTS: Readonly<Record<Kind, number>> = {
  join: 5,
  leave: 3,
  kill: 1,
  stall: 2,
  'slow work': 2,
  expire: 2,
  'add streams': 2,
  'remove streams': 2,
  'delete owner node': 3,
  silence: 3,
  slow: 2,
  break: 2,
  'fail requests': 2,
  'restart broker': 1,
  'restart zookeeper': 1,
  'move leaders': 1,
  'move coordinator': 1,
  'isolate broker': 1,
  'empty metadata': 1,
  'unclean election': 1,
  'recreate topic': 1,
  'add partitions': 1,
  'add topic': 1,
};

/** The faults that can be injected only into embedded servers, and not into real ones. */
const ONLY_EMBEDDED: readonly Kind[] = [
  'isolate broker',
  'empty metadata',
  'unclean election',
  'recreate topic',
];

interface Start extends Pick<Schedule, 'group' | 'zookeepers' | 'topics' | 'members'> {
  /** The number of faults after which all members are stopped for a while. Null if no such stop is planned. */
  readonly stopsAfter: number | null;
}

/** Generates 10 to 30 random faults, ordered by start time. */
export function drawFaults(
  draw: Draw,
  start: Start,
  nextMember: () => MemberPlan,
  cluster: ClusterKind,
): Fault[] {
  const { membership, store, sessionMs, drainMs, hasConsumerProtocol, reset } = start.group;
  const isAlone = membership === 'none';
  const live = new Map(start.members.map((plan) => [plan.name, plan]));
  const topics = new Set(Object.keys(start.topics));
  const rewritten = new Set<string>();
  /**
   * The members that have left or were killed, and that no new member has replaced yet. Only static members and members
   * without a group are replaced.
   */
  let vacant: MemberPlan[] = [];
  const faults: Fault[] = [];
  const targets: Target[] = ['all', 'all', ...BROKERS];
  if (usesZookeeper(start.group)) targets.push('zookeeper', 'zookeeper', 'zookeeper', 'brokers');

  const join = (): Extract<Action, { kind: 'join' }> => {
    const drawn = nextMember();
    const before = vacant.findLast((one) => isClassic(one) === isClassic(drawn));
    vacant = vacant.filter((one) => one !== before);
    const id = before?.settings['group.instance.id'];
    const plan = {
      ...drawn,
      settings: { ...drawn.settings, ...(id !== undefined && { 'group.instance.id': id }) },
    };
    live.set(plan.name, plan);
    // The new member may take the place of one that has left or was killed. If the old member used the classic
    // protocol, set `replaces`, which ensures that its process has ended before the new one starts. With
    // `group.protocol=consumer`, the coordinator itself makes the new member wait.
    return {
      kind: 'join',
      member: plan.name,
      plan,
      ...(before && isClassic(before) && { replaces: before.name }),
    };
  };

  const end = (kind: 'leave' | 'kill', member: string): Action => {
    const plan = live.get(member);
    live.delete(member);
    if (plan !== undefined && (isAlone || 'group.instance.id' in plan.settings)) vacant.push(plan);
    return { kind, member };
  };

  const grow = (kind: 'add partitions' | 'add topic', topic: string): Action => {
    topics.add(topic);
    return { kind, topic, partitions: draw.between(1, 3) };
  };

  /** Draws an action of this kind. Returns null if the kind is not possible at the moment. */
  const actionOf = (kind: Kind): Action | null => {
    // Often pick the member that the previous fault hit, so that faults combine: a member leaves while it is cut off,
    // for example.
    const last = faults.at(-1);
    const member =
      last && 'member' in last && live.has(last.member) && draw.chance(0.4)
        ? last.member
        : draw.one([...live.keys()]);
    const plan = live.get(member);
    const target = draw.one(targets);
    const topic = draw.one([...topics]);
    switch (kind) {
      case 'join':
        return isAlone || live.size === MAX_MEMBERS ? null : join();
      case 'leave':
      case 'kill':
        return live.size <= MIN_MEMBERS ? null : end(kind, member);
      case 'stall':
      case 'slow work':
        return { kind, member };
      case 'expire':
        return { kind, member, ...(membership === 'migrating' && { pick: draw.number(100) }) };
      case 'add streams':
      case 'remove streams': {
        if (plan?.subscription !== 'names') return null;
        const isAdded = kind === 'add streams';
        // The choices include one topic that does not exist yet.
        const choices = TOPICS.slice(0, topics.size + 1).filter(
          (one) => plan.topics.includes(one) !== isAdded,
        );
        if (choices.length === 0) return null;
        const change = { kind, member, topic: draw.one(choices) };
        live.set(member, { ...plan, topics: topicsAfter(change, plan.topics) });
        return change;
      }
      case 'delete owner node':
        if (membership === 'coordinator' || isAlone || plan?.isCooperative !== true) return null;
        return { kind, member, pick: draw.number(100) };
      case 'silence':
        return {
          kind,
          member,
          target,
          directions: draw.one([['requests'], ['responses'], ['requests', 'responses']]),
          sparesNew: draw.chance(0.3),
        };
      case 'slow':
        return { kind, member, target, delayMs: draw.one([100, 500, 2000]) };
      case 'break':
      case 'fail requests':
        return { kind, member, target, share: draw.one([0.03, 0.2, 1]) };
      case 'restart broker':
      case 'isolate broker':
        return { kind, broker: draw.one(BROKERS) };
      case 'empty metadata':
        return {
          kind,
          broker: draw.one(BROKERS),
          keepBrokers: draw.chance(0.5),
          isRestarted: draw.chance(0.5),
        };
      case 'unclean election':
      case 'recreate topic': {
        // With `auto.offset.reset=none`, the application would have to seek in the rewritten log. The test application
        // does not do that, so skip this fault.
        if (rewritten.has(topic) || reset === 'none') return null;
        rewritten.add(topic);
        const rewrite = {
          topic,
          refill: draw.one([0, 5, 200]),
          isolated: draw.chance(0.3) ? draw.one(BROKERS) : null,
        };
        if (kind === 'recreate topic') return { kind, ...rewrite, isAtOnce: draw.chance(0.5) };
        return { kind, ...rewrite, lostWrites: draw.one([1, 3, 10]) };
      }
      case 'restart zookeeper':
        if (hasConsumerProtocol === true) return null;
        return { kind, servers: start.zookeepers === 1 ? [1] : draw.one([[1], [2], [3], [2, 3]]) };
      case 'move leaders':
        return { kind, topic };
      case 'move coordinator':
        return membership !== 'migrating' && store === 'zookeeper' ? null : { kind };
      case 'add partitions':
      case 'add topic': {
        const name = kind === 'add topic' ? TOPICS[topics.size] : topic;
        return name === undefined ? null : grow(kind, name);
      }
    }
  };

  // Most seeds leave out some kinds of fault. Otherwise the harshest kinds would always hide the effects of the others.
  const share = draw.one([0.3, 0.6, 1]);
  const kinds = (Object.keys(WEIGHTS) as Kind[])
    .filter((kind) => cluster === 'embedded' || !ONLY_EMBEDDED.includes(kind))
    .filter((kind) => kind === 'join' || kind === 'leave' || draw.chance(share))
    .flatMap((kind) => Array<Kind>(WEIGHTS[kind]).fill(kind));
  const total = draw.between(10, 30);
  let startMs = draw.number(sessionMs);

  /** Stops all members, adds partitions to a topic, and then starts new members. */
  const stopAWhile = (): void => {
    const add = (action: Action, gapMs: number): void => {
      startMs += draw.number(gapMs);
      faults.push({ ...action, startMs, forMs: 0 });
    };
    for (const member of [...live.keys()]) add(end(draw.chance(0.2) ? 'kill' : 'leave', member), 300);
    add(grow('add partitions', draw.one([...topics])), sessionMs / 2);
    startMs += draw.between(1000, sessionMs / 2);
    while (live.size < (isAlone ? 1 : MIN_MEMBERS)) add(join(), 300);
  };

  while (faults.length < total) {
    if (faults.length === start.stopsAfter) stopAWhile();
    const kind = draw.one(kinds);
    if (isAlone && kind === 'leave') stopAWhile();
    const action = actionOf(kind);
    if (action === null) continue;
    // Some gaps between faults are short, so that a fault hits the rebalance that the previous fault has caused.
    startMs += draw.number(draw.one([30, 300, sessionMs / 3, sessionMs / 3, sessionMs]));
    // The fault's maximum duration is one of these multiples of the session timeout. Stalls get larger multiples, so
    // that most stalls last until another member has taken over the stalled member's partitions.
    const sessions = action.kind === 'stall' ? [0.3, 2.5, 4] : [0.3, 1, 2.5];
    const longestMs =
      action.kind === 'slow work' ? sessionMs / 2 + 2 * drainMs : draw.one(sessions) * sessionMs;
    faults.push({ ...action, startMs, forMs: draw.between(longestMs / 4, longestMs) });
  }
  return faults;
}

function isClassic({ settings }: MemberPlan): boolean {
  return !('group.protocol' in settings);
}
