import { ConnectorError } from '../../../../../lib/common/errors';
import type { TopicPartition } from '../../../../../lib/common/types';
import { GroupLeader } from '../../../../../lib/group/coordinator/classic/GroupLeader';
import type { LedGroup } from '../../../../../lib/group/coordinator/classic/joinGroup';
import type { PartitionReports } from '../../../../../lib/group/coordinator/classic/PartitionReports';
import { decodeAssignment, encodeSubscription } from '../../../../../lib/kafka/protocol/consumerProtocol';
import { contextOf } from '../../../fetch/support/parts';

const NO_DATA = Buffer.alloc(0);

/** A leader in a cluster with these topics; a number of partitions, or why they cannot be described. */
function leaderOf(topics: Record<string, number | ConnectorError>): GroupLeader {
  const describe = (topic: string): readonly number[] | ConnectorError => {
    const found = topics[topic] ?? 0;
    return typeof found === 'number' ? Array.from({ length: found }, (_, id) => id) : found;
  };
  const cluster = {
    partitionsOf: (names: Iterable<string>) =>
      Promise.resolve(new Map(Array.from(names, (name) => [name, describe(name)]))),
  };
  const reports = {
    corrections: () => Promise.resolve(new Map()),
    inherit: () => undefined,
  } as unknown as PartitionReports;
  return new GroupLeader(contextOf(), cluster, reports);
}

function joined(metadata: Record<string, Buffer>, options: Partial<LedGroup> = {}): LedGroup {
  return {
    protocolName: 'range',
    signal: new AbortController().signal,
    members: Object.entries(metadata).map(([memberId, bytes]) => ({
      memberId,
      instanceId: null,
      metadata: bytes,
    })),
    ...options,
  };
}

async function assignedBy(leader: GroupLeader, response: LedGroup): Promise<Record<string, string>> {
  const assignments = await leader.assign(response);
  const text = ({ topic, partition }: TopicPartition): string => `${topic}/${partition}`;
  return Object.fromEntries(
    Array.from(assignments, ([id, bytes]) => [id, decodeAssignment(bytes).partitions.map(text).join(' ')]),
  );
}

const subscribing = (...topics: string[]): Buffer => encodeSubscription({ topics, userData: NO_DATA });

/** The topic "t" in a subscription of this version, followed by these bytes. */
function handmade(version: number, rest: readonly number[]): Buffer {
  return Buffer.from([0, version, 0, 0, 0, 1, 0, 1, 't'.charCodeAt(0), ...rest]);
}

describe('the leader of a coordinated group', () => {
  it.each([
    ['version 1 without the partitions that it owns', handmade(1, [255, 255, 255, 255])],
    ['no user data at all', handmade(0, [])],
    ['user data that is cut off', handmade(0, [0, 0, 0, 9, 1])],
    [
      'a later version with more fields',
      handmade(3, [255, 255, 255, 255, 0, 0, 0, 0, 0, 0, 0, 7, 255, 255, 1, 2, 3]),
    ],
  ])('assigns partitions to a member that sends %s', async (_, metadata) => {
    const response = joined({ a: subscribing('t'), b: metadata });
    expect(await assignedBy(leaderOf({ t: 4 }), response)).toEqual({ a: 't/0 t/1', b: 't/2 t/3' });
  });

  it('assigns the partitions to the other members if the subscription of one is malformed', async () => {
    const response = joined({ a: subscribing('t'), b: Buffer.from([1]) });
    expect(await assignedBy(leaderOf({ t: 2 }), response)).toEqual({ a: 't/0 t/1', b: '' });
  });

  it('assigns only topics that a member has subscribed to', async () => {
    const members = { a: subscribing('t', 'u'), b: subscribing('u'), c: subscribing('absent') };
    const leader = leaderOf({ t: 2, u: 3 });
    expect(await assignedBy(leader, joined(members))).toEqual({ a: 't/0 t/1 u/0 u/1', b: 'u/2', c: '' });
    const byTurns = joined(members, { protocolName: 'roundrobin' });
    expect(await assignedBy(leader, byTurns)).toEqual({ a: 't/0 t/1 u/1', b: 'u/0 u/2', c: '' });
  });

  it('must assign again when partitions of any member are added, not when a topic cannot be described', async () => {
    const topics: Record<string, number | ConnectorError> = { t: 1, u: 1 };
    const leader = leaderOf(topics);
    expect(await leader.mustAssignAgain()).toBe(false);
    await leader.assign(joined({ a: subscribing('t'), b: subscribing('u') }));
    expect(await leader.mustAssignAgain()).toBe(false);
    topics['t'] = new ConnectorError('BROKER_UNREACHABLE', 'no leader');
    expect(await leader.mustAssignAgain()).toBe(false);
    topics['u'] = 2;
    expect(await leader.mustAssignAgain()).toBe(true);
    leader.resign();
    expect(await leader.mustAssignAgain()).toBe(false);
  });

  it('that has restarted as a static member assigns nothing, but watches the topics', async () => {
    const topics = { t: 1 };
    const leader = leaderOf(topics);
    const members = { a: subscribing('t') };
    const inherited = [...(await leaderOf(topics).assign(joined(members))).values()];
    expect(await assignedBy(leader, joined(members, { inherited }))).toEqual({});
    expect(await leader.mustAssignAgain()).toBe(false);
    topics.t = 2;
    expect(await leader.mustAssignAgain()).toBe(true);
  });
});
