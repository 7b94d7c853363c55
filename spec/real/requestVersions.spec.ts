// Every version of every request that the client and a real broker share.
import { BrokerConnection } from '../../lib/kafka/connection/BrokerConnection';
import { consumerGroupDescribeRequest } from '../../lib/kafka/protocol/consumerGroupDescribe';
import {
  consumerGroupHeartbeatRequest,
  JOIN_EPOCH,
  LEAVE_EPOCH,
} from '../../lib/kafka/protocol/consumerGroupHeartbeat';
import { encodeAssignment, encodeSubscription } from '../../lib/kafka/protocol/consumerProtocol';
import { deleteGroupRequest } from '../../lib/kafka/protocol/deleteGroups';
import { describeConfigRequest } from '../../lib/kafka/protocol/describeConfigs';
import { describeGroupRequest } from '../../lib/kafka/protocol/describeGroups';
import {
  GROUP_ID_NOT_FOUND,
  MEMBER_ID_REQUIRED,
  NONE,
  UNKNOWN_MEMBER_ID,
  UNSUPPORTED_VERSION,
} from '../../lib/kafka/protocol/errorCodes';
import { fetchRequest } from '../../lib/kafka/protocol/fetch';
import { findCoordinatorRequest } from '../../lib/kafka/protocol/findCoordinator';
import {
  heartbeatRequest,
  joinGroupRequest,
  leaveGroupRequest,
  syncGroupRequest,
} from '../../lib/kafka/protocol/groupRequests';
import { listGroupsRequest } from '../../lib/kafka/protocol/listGroups';
import { listOffsetsRequest } from '../../lib/kafka/protocol/listOffsets';
import { metadataRequest } from '../../lib/kafka/protocol/metadata';
import { offsetCommitRequest } from '../../lib/kafka/protocol/offsetCommit';
import { offsetFetchRequest } from '../../lib/kafka/protocol/offsetFetch';
import { offsetForLeaderEpochRequest } from '../../lib/kafka/protocol/offsetForLeaderEpoch';
import type { KafkaRequest } from '../../lib/kafka/protocol/wire';
import { usesZookeeper } from '../support/cluster/kafkaJars';
import { startCluster } from '../support/cluster/startCluster';
import type { BasicCluster } from '../support/cluster/TestCluster';
import { Producer } from '../support/produce/Producer';
import { waitFor } from '../support/waitFor';
import { CLIENT_REQUESTS, clientVersionsOf } from '../unit/kafka/support/clientRequests';

const AT = { topic: 't', partition: 0 };
/** Kafka 4 has removed older versions (KIP-896). */
const OLDEST_IN_4: Readonly<Record<string, number>> = { Fetch: 4, ListOffsets: 1, OffsetCommit: 2 };
const NO_DATA = Buffer.alloc(0);
const protocols = [{ name: 'range', metadata: encodeSubscription({ topics: ['t'], userData: NO_DATA }) }];
const assignment = encodeAssignment({ partitions: [AT], userData: NO_DATA });

describe.each(['0.8.2.2', '0.9.0.1', '0.10.2.2', '1.1.1', '2.8.2', '3.9.1', '4.4.0'])('Kafka %s', (kafka) => {
  let cluster: BasicCluster;
  let connection: BrokerConnection;
  let topicId: string | null;

  beforeAll(async () => {
    cluster = await startCluster({
      on: 'real',
      kraft: !usesZookeeper(kafka),
      kafka,
      brokerProperties: { 'group.initial.rebalance.delay.ms': '0' },
    });
    await cluster.createTopic('t');
    await using producer = new Producer({ brokers: cluster.brokers, magic: kafka.startsWith('4.') ? 2 : 0 });
    await producer.send('t', 0, [{ value: 'first' }, { value: 'second' }]);
    const [broker = { host: '', port: 0 }] = cluster.brokers;
    const registrationVersion = { '0.8.2.2': 1, '0.9.0.1': 2 }[kafka] ?? 4;
    connection = await BrokerConnection.connect(
      { ...broker, registrationVersion },
      { clientId: 'spec', timeoutMs: 30_000, maxFrameBytes: 1_000_000 },
    );
    topicId = (await connection.request(metadataRequest(['t']))).topics[0]?.id ?? null;
    await waitFor(
      async () =>
        (await connection.request(findCoordinatorRequest('g'))).errorCode === NONE &&
        (await connection.request(offsetCommitRequest('g', [{ ...AT, nextOffset: 0 }])))[0]?.errorCode ===
          NONE,
      { description: 'the coordinator' },
    );
  });

  afterAll(async () => {
    connection.close();
    await cluster.stop();
  });

  function versionsOf(request: KafkaRequest<unknown>): number[] {
    const oldest = kafka.startsWith('4.') ? (OLDEST_IN_4[request.api.name] ?? 0) : 0;
    const newest = Math.min(connection.versions.of(request.api) ?? -1, request.maxVersion ?? Infinity);
    return clientVersionsOf(request.api).filter(
      (version) => version >= Math.max(oldest, request.minVersion ?? 0) && version <= newest,
    );
  }

  /** Sends the request in this version, or in the newest below it. The layout must use up the response. */
  async function send<T>(request: KafkaRequest<T>, version: number): Promise<T> {
    let leftBytes = -1;
    const result = await connection.request({
      ...request,
      maxVersion: version,
      read(reader) {
        const read = request.read(reader);
        leftBytes = reader.remainingBytes;
        return read;
      },
    });
    expect(leftBytes).toBe(0);
    return result;
  }

  async function expectInAll<T>(
    request: KafkaRequest<T>,
    expected: (version: number) => object,
  ): Promise<void> {
    for (const version of versionsOf(request)) {
      expect({ version, result: await send(request, version) }).toMatchObject({
        version,
        result: expected(version),
      });
    }
  }

  it('describes its topics and logs', async () => {
    const anyId = expect.any(String) as string;
    await expectInAll(metadataRequest(['t']), (version) => ({
      clusterId: version >= 2 ? anyId : null,
      topics: [
        {
          name: 't',
          id: version >= 10 ? topicId : null,
          partitions: [{ leader: 1, leaderEpoch: version >= 9 ? 0 : -1 }],
        },
      ],
    }));
    for (const [time, offset] of [
      ['smallest', 0],
      ['largest', 2],
      ['smallestLocal', 0],
    ] as const) {
      await expectInAll(listOffsetsRequest([{ ...AT, time }], 'read_committed'), () => [
        { ...AT, errorCode: NONE, offset },
      ]);
    }
    await expectInAll(offsetForLeaderEpochRequest([{ ...AT, currentLeaderEpoch: 0, leaderEpoch: 0 }]), () => [
      { ...AT, errorCode: NONE, leaderEpoch: 0, endOffset: 2 },
    ]);
    expect(topicId !== null).toBe(Number.parseFloat(kafka) >= 2.8);
  });

  it('returns messages', async () => {
    const request = fetchRequest({
      ...{ maxWaitMs: 0, minBytes: 0, maxBytes: 10_000, isolationLevel: 'read_committed' },
      partitions: [{ ...AT, topicId, currentLeaderEpoch: 0, offset: 0, maxBytes: 10_000 }],
      ...(topicId !== null && { topicNames: new Map([[topicId, 't']]) }),
    });
    for (const version of versionsOf(request)) {
      const { partitions } = await send(request, version);

      expect(partitions).toMatchObject([{ ...AT, errorCode: NONE, highWatermark: 2 }]);
      expect(partitions[0]?.records.includes('second')).toBe(true);
    }
  });

  it('stores offsets', async () => {
    const commit = (nextOffset: number): ReturnType<typeof offsetCommitRequest> =>
      offsetCommitRequest('g', [{ ...AT, topicId, nextOffset, leaderEpoch: 0 }]);
    await expectInAll(findCoordinatorRequest('g'), () => ({ errorCode: NONE, coordinator: { id: 1 } }));
    for (const committed of versionsOf(commit(0))) {
      expect(await send(commit(committed), committed)).toEqual([{ ...AT, errorCode: NONE }]);
      await expectInAll(offsetFetchRequest('g', [AT], { requireStable: true }), (version) => [
        { ...AT, errorCode: NONE, offset: committed, leaderEpoch: committed >= 6 && version >= 5 ? 0 : -1 },
      ]);
    }
  });

  if (kafka === '4.4.0') {
    it('has the newest version of every request of the client', () => {
      expect(CLIENT_REQUESTS.map(({ api }) => connection.versions.of(api))).toEqual(
        CLIENT_REQUESTS.map(({ api }) => api.clientVersions.max),
      );
    });

    it('coordinates groups of KIP-848', async () => {
      const heartbeat = (memberEpoch: number): ReturnType<typeof consumerGroupHeartbeatRequest> =>
        consumerGroupHeartbeatRequest({
          ...{ group: 'g', memberId: 'm', memberEpoch, instanceId: null, rackId: 'r' },
          ...{ rebalanceTimeoutMs: 30_000, topics: ['t'], assignor: 'range', owned: [] },
        });
      let last = await send(heartbeat(JOIN_EPOCH), 1);
      await waitFor(
        async () => (last = await send(heartbeat(last.memberEpoch), 1)).assignment?.length === 1,
        {
          description: 'an assignment',
        },
      );

      expect(last).toMatchObject({
        errorCode: NONE,
        heartbeatIntervalMs: 5000,
        assignment: [{ topicId, partitions: [0] }],
      });
      expect(await send(describeConfigRequest({ group: 'g' }, 'consumer.session.timeout.ms'), 4)).toEqual({
        errorCode: NONE,
        value: '45000',
        isOfGroup: false,
      });
      expect(await send(heartbeat(LEAVE_EPOCH), 1)).toMatchObject({ errorCode: NONE, assignment: null });
    });
  }

  if (kafka.startsWith('0.8.')) return;

  it('coordinates groups', async () => {
    const join = (group: string, memberId: string): ReturnType<typeof joinGroupRequest> =>
      joinGroupRequest({
        group,
        memberId,
        instanceId: null,
        sessionTimeoutMs: 30_000,
        rebalanceTimeoutMs: 30_000,
        protocols,
      });
    for (const version of versionsOf(join('', ''))) {
      const group = `group-${version}`;
      await waitFor(async () => (await connection.request(describeGroupRequest(group))).errorCode === NONE, {
        description: 'the coordinator',
      });
      let joined = await send(join(group, ''), version);
      if (joined.errorCode === MEMBER_ID_REQUIRED) joined = await send(join(group, joined.memberId), version);
      const { memberId, generationId } = joined;
      const member = { group, memberId, generationId, instanceId: null };

      expect(joined).toMatchObject({
        errorCode: NONE,
        leaderId: memberId,
        protocolName: 'range',
        members: [{ memberId }],
      });
      await expectInAll(syncGroupRequest(member, new Map([[memberId, assignment]])), () => ({
        errorCode: NONE,
        assignment,
      }));
      await expectInAll(heartbeatRequest(member), () => ({ errorCode: NONE }));
      await expectInAll(describeGroupRequest(group), () => ({
        state: 'Stable',
        members: [{ memberId, clientId: 'spec', assignment }],
      }));
      await expectInAll(listGroupsRequest(), () => ({
        groups: expect.arrayContaining([{ group, protocolType: 'consumer' }]) as unknown,
      }));
      await expectInAll(consumerGroupDescribeRequest([group]), () => [
        { group, errorCode: kafka.startsWith('4.') ? GROUP_ID_NOT_FOUND : UNSUPPORTED_VERSION },
      ]);
      await expectInAll(leaveGroupRequest({ ...member, memberId: 'other' }), () => ({
        errorCode: UNKNOWN_MEMBER_ID,
      }));
      expect(await send(leaveGroupRequest(member), version)).toEqual({ errorCode: NONE });
      if (versionsOf(deleteGroupRequest(group)).length === 0) continue;
      expect(await send(deleteGroupRequest(group), version)).toEqual({ errorCode: NONE });
    }
  });
});
