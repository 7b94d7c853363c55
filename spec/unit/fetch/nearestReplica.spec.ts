import type { ConnectorConfig } from '../../../lib/config/ConnectorConfig';
import {
  CORRUPT_MESSAGE,
  NOT_LEADER_OR_FOLLOWER,
  OFFSET_OUT_OF_RANGE,
  REPLICA_NOT_AVAILABLE,
} from '../../../lib/kafka/protocol/errorCodes';
import { ManagerUnderTest } from './support/ManagerUnderTest';
import { clusterOf, values } from './support/parts';
import { ScriptedBroker, type ScriptedKafka } from './support/ScriptedBroker';

const OFFSET_NOT_AVAILABLE = 78;
const NEAR = 2;

/** A leader that sends clients in rack "a" to a follower. */
class Replicas implements AsyncDisposable {
  readonly leader: ScriptedBroker;
  readonly follower: ScriptedBroker;
  /** The racks in the requests to the leader. */
  readonly racks: (string | null)[] = [];

  private constructor(leader: ScriptedBroker, follower: ScriptedBroker) {
    this.leader = leader;
    this.follower = follower;
    leader.others.add(follower);
    leader.preferredReplicaOf = (rack) => (rack === 'a' ? follower.id : null);
    leader.onFetch = ({ rack }) => this.racks.push(rack);
    follower.leaderOf = () => leader;
  }

  static async start(kafka: ScriptedKafka = '2.4'): Promise<Replicas> {
    const leader = await ScriptedBroker.start({ id: 1, kafka });
    return new Replicas(leader, await ScriptedBroker.start({ id: NEAR, kafka }));
  }

  /** Appends to the first partition. */
  produce(count: number): void {
    for (const broker of [this.follower, this.leader]) broker.produce('t12', 0, ...values(count));
  }

  manager(settings: Partial<ConnectorConfig> = { 'client.rack': 'a' }): ManagerUnderTest {
    return new ManagerUnderTest(clusterOf([this.leader]), settings);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.leader[Symbol.asyncDispose]();
    await this.follower[Symbol.asyncDispose]();
  }
}

/** Resolves with what was received when there are this many messages. */
async function received(t: ManagerUnderTest, count: number): Promise<string[]> {
  await t.until(`${count} messages`, () => t.got.length >= count);
  return t.got;
}

function offsets(count: number): string[] {
  return Array.from({ length: count }, (_, offset) => `0@${offset}`);
}

describe('client.rack', () => {
  it('reads from the replica that the leader names, and asks the leader only once', async () => {
    await using replicas = await Replicas.start();
    replicas.produce(3);
    await using t = replicas.manager();
    t.start(1);
    await received(t, 3);
    replicas.produce(3);
    expect(await received(t, 6)).toEqual(offsets(6));
    expect(replicas.racks).toEqual(['a']);
    expect(new Set(replicas.follower.fetches.map(({ rack }) => rack))).toEqual(new Set(['a']));
    expect(t.recorded).toEqual([]);
  });

  it.each([
    ['without client.rack', '2.4', {}, 11],
    ['with an empty client.rack', '2.4', { 'client.rack': '' }, 11],
    ['with brokers before 2.4', '2.1', { 'client.rack': 'a' }, 10],
    ['if the leader names no replica for the rack', '2.4', { 'client.rack': 'b' }, 11],
  ] as const)('reads from the leader %s', async (_, kafka, settings, version) => {
    await using replicas = await Replicas.start(kafka);
    replicas.produce(3);
    await using t = replicas.manager(settings);
    t.start(1);
    expect(await received(t, 3)).toEqual(offsets(3));
    expect(new Set(replicas.leader.fetches.map((fetch) => fetch.version))).toEqual(new Set([version]));
    expect(replicas.follower.fetches).toEqual([]);
  });

  it.each([
    ['OFFSET_OUT_OF_RANGE', OFFSET_OUT_OF_RANGE],
    ['OFFSET_NOT_AVAILABLE', OFFSET_NOT_AVAILABLE],
    ['NOT_LEADER_OR_FOLLOWER', NOT_LEADER_OR_FOLLOWER],
    ['REPLICA_NOT_AVAILABLE', REPLICA_NOT_AVAILABLE],
    ['CORRUPT_MESSAGE', CORRUPT_MESSAGE],
  ])('continues at the same offset with the leader if the replica responds with %s', async (_, errorCode) => {
    await using replicas = await Replicas.start();
    const { leader, follower } = replicas;
    replicas.produce(3);
    await using t = replicas.manager();
    t.start(1);
    await received(t, 3);
    follower.log('t12', 0).errorCode = errorCode;
    replicas.produce(3);
    expect(await received(t, 6)).toEqual(offsets(6));
    expect(leader.fetches[1]?.partitions).toMatchObject([{ offset: 3 }]);
    // The leader could name the same replica again.
    expect(new Set(replicas.racks.slice(1))).toEqual(new Set([null]));
    expect(t.recorded).toMatchObject([['fetch:failed', { error: { context: { brokerCode: errorCode } } }]]);
    expect(leader.listed).toEqual([]);
  });

  it.each([{}, { 'client.rack': '' }])(
    'uses a version that only leaders serve if the epoch is unknown, with %j',
    async (settings) => {
      await using replicas = await Replicas.start();
      replicas.leader.leaderEpoch = replicas.follower.leaderEpoch = -1;
      replicas.produce(3);
      await using t = replicas.manager(settings);
      t.start(1);
      await received(t, 3);
      expect(new Set(replicas.leader.fetches.map(({ version }) => version))).toEqual(new Set([10]));
    },
  );

  it('falls back to a version that only leaders serve if the epoch is unknown and the replica fails', async () => {
    await using replicas = await Replicas.start();
    replicas.leader.leaderEpoch = replicas.follower.leaderEpoch = -1;
    replicas.follower.log('t12', 0).errorCode = REPLICA_NOT_AVAILABLE;
    replicas.produce(3);
    await using t = replicas.manager();
    t.start(1);
    expect(await received(t, 3)).toEqual(offsets(3));
    expect(replicas.leader.fetches.slice(0, 2).map(({ version }) => version)).toEqual([11, 10]);
  });

  it('needs only one metadata refresh to leave a former leader if the epoch is unknown', async () => {
    await using replicas = await Replicas.start();
    const { leader, follower } = replicas;
    leader.leaderEpoch = follower.leaderEpoch = -1;
    replicas.produce(3);
    follower.produce('t12', 0, ...values(3));
    const cluster = clusterOf([leader]);
    await using t = new ManagerUnderTest(cluster, { 'client.rack': 'b', 'metadata.max.age.ms': 1000 });
    t.start(1);
    await received(t, 3);
    const findLeaders = cluster.findLeaders.bind(cluster);
    jest
      .spyOn(cluster, 'findLeaders')
      .mockImplementationOnce(findLeaders)
      .mockRejectedValue(new Error('no second refresh'));
    follower.others.add(leader);
    leader.leaderOf = follower.leaderOf = () => follower;
    expect(await received(t, 6)).toEqual(offsets(6));
    expect(new Set(replicas.racks)).toEqual(new Set(['b']));
    expect(t.recorded).toEqual([]);
  });

  it('resets the position only if it is out of range at the leader, too', async () => {
    await using replicas = await Replicas.start();
    const { leader, follower } = replicas;
    replicas.produce(9);
    for (const broker of [leader, follower]) broker.log('t12', 0).deleteBelow(4);
    await using t = replicas.manager({ 'client.rack': 'a', 'auto.offset.reset': 'smallest' });
    t.start(1);
    expect(await received(t, 5)).toEqual(offsets(9).slice(4));
    expect(t.recorded.map(([event]) => event)).toEqual(['fetch:failed', 'offset:reset']);
    expect([leader.listed, follower.listed]).toEqual([['t12/0', 't12/0'], []]);
  });

  it('returns to the leader if the replica dies, without losing or repeating a message', async () => {
    await using replicas = await Replicas.start();
    replicas.produce(3);
    await using t = replicas.manager();
    t.start(1);
    await received(t, 3);
    await replicas.follower.stop();
    replicas.produce(3);
    expect(await received(t, 6)).toEqual(offsets(6));
  });

  it.each([
    ['the cluster does not know the replica', (): number => 7, null],
    ['the replica names another one', (): number => NEAR, 1],
  ])('reads from the leader if %s', async (_, named, namedByReplica) => {
    await using replicas = await Replicas.start();
    replicas.leader.preferredReplicaOf = named;
    replicas.follower.preferredReplicaOf = () => namedByReplica;
    replicas.produce(3);
    await using t = replicas.manager();
    t.start(1);
    expect(await received(t, 3)).toEqual(offsets(3));
    expect(replicas.racks.slice(0, 2)).toEqual(['a', null]);
  });

  it('asks the leader again after metadata.max.age.ms, also if the replica had failed', async () => {
    await using replicas = await Replicas.start();
    const { follower } = replicas;
    const asked = (): number => replicas.racks.filter((rack) => rack === 'a').length;
    replicas.produce(3);
    await using t = replicas.manager({ 'client.rack': 'a', 'metadata.max.age.ms': 1000 });
    t.start(1);
    await received(t, 3);
    await t.until('a second question', () => asked() === 2);
    follower.log('t12', 0).errorCode = REPLICA_NOT_AVAILABLE;
    replicas.produce(3);
    await received(t, 6);
    follower.log('t12', 0).errorCode = 0;
    const before = follower.fetches.length;
    await t.until('the replica again', () => follower.fetches.length > before);
    replicas.produce(3);
    expect(await received(t, 9)).toEqual(offsets(9));
    expect(asked()).toBeGreaterThanOrEqual(3);
  });
});
