import {
  CONSUMER_GROUP_DESCRIBE,
  consumerGroupDescribeRequest,
} from '../../../../lib/kafka/protocol/consumerGroupDescribe';
import {
  CONSUMER_GROUP_HEARTBEAT,
  consumerGroupHeartbeatRequest,
} from '../../../../lib/kafka/protocol/consumerGroupHeartbeat';
import { DESCRIBE_CONFIGS, describeConfigRequest } from '../../../../lib/kafka/protocol/describeConfigs';
import { DESCRIBE_GROUPS, describeGroupRequest } from '../../../../lib/kafka/protocol/describeGroups';
import {
  LEAVE_GROUP,
  leaveGroupRequest,
  syncGroupRequest,
} from '../../../../lib/kafka/protocol/groupRequests';
import { LIST_OFFSETS, listOffsetsRequest } from '../../../../lib/kafka/protocol/listOffsets';
import { METADATA, metadataRequest } from '../../../../lib/kafka/protocol/metadata';
import { OFFSET_COMMIT, offsetCommitRequest } from '../../../../lib/kafka/protocol/offsetCommit';
import {
  allOffsetsRequest,
  OFFSET_FETCH,
  offsetFetchRequest,
} from '../../../../lib/kafka/protocol/offsetFetch';
import {
  OFFSET_FOR_LEADER_EPOCH,
  offsetForLeaderEpochRequest,
} from '../../../../lib/kafka/protocol/offsetForLeaderEpoch';
import { responseBytes, resultOf, sent } from '../support/exchange';

/* What the client puts into the layouts and takes out of them. The layouts themselves are checked in layouts.ci.spec.ts. */

const ID = Buffer.alloc(16, 1).toString('base64url');
const AT = { topic: 't', partition: 3 };
const MEMBER = { group: 'g', memberId: 'm', instanceId: 'i', generationId: 6 };
const HUGE = 2 ** 60;

describe('Metadata', () => {
  it('disables automatic topic creation if the version has that flag', () => {
    expect(sent(metadataRequest(['t']), 4)).toMatchObject({
      topics: [{ name: 't' }],
      allowAutoTopicCreation: false,
    });
  });

  it('asks for all topics with null, and in version 0 with an empty list', () => {
    expect([0, 1].map((version) => sent(metadataRequest('all'), version))).toMatchObject([
      { topics: [] },
      { topics: null },
    ]);
    expect(metadataRequest([]).minVersion).toBe(1);
  });

  it.each([
    [0, null, -1, null],
    [8, 'c', -1, null],
    [9, 'c', 5, null],
    [12, 'c', 5, ID],
  ])(
    'of version %d has the cluster id %p, the epoch %d and the topic id %p',
    (version, clusterId, leaderEpoch, id) => {
      const partitions = [
        { partitionIndex: 3, errorCode: 9, leaderId: 1, leaderEpoch: 5, replicaNodes: [1, 2] },
      ];
      const bytes = responseBytes(METADATA, version, {
        clusterId: 'c',
        controllerId: 99,
        brokers: [{ nodeId: 1, host: 'one', port: 9092 }],
        topics: [
          { name: 't', topicId: ID, isInternal: true, partitions },
          { name: 'u', errorCode: 3 },
        ],
      });

      expect(resultOf(metadataRequest('all'), version, bytes)).toEqual({
        clusterId,
        brokers: [{ id: 1, host: 'one', port: 9092 }],
        topics: [
          {
            name: 't',
            id,
            isInternal: version > 0,
            errorCode: 0,
            partitions: [{ id: 3, errorCode: 9, leader: 1, leaderEpoch, replicas: [1, 2] }],
          },
          { name: 'u', id: null, isInternal: false, errorCode: 3, partitions: [] },
        ],
      });
    },
  );
});

describe('ListOffsets', () => {
  it.each([
    ['largest', -1, 0],
    ['smallest', -2, 0],
    [1234, 1234, 1],
    ['newest', -3, 7],
    ['smallestLocal', -4, 8],
  ] as const)('asks for %p with %d, from version %d on', (time, timestamp, minVersion) => {
    const request = listOffsetsRequest([{ ...AT, time, currentLeaderEpoch: 4 }], 'read_committed');

    expect(request.minVersion).toBe(minVersion);
    expect(sent(request, 8)).toMatchObject({
      replicaId: -1,
      isolationLevel: 1,
      topics: [{ name: 't', partitions: [{ partitionIndex: 3, timestamp, currentLeaderEpoch: 4 }] }],
    });
  });

  it.each([0, 1, 8])(
    'of version %d returns null for a missing offset, and tolerates numbers above 2^53',
    (version) => {
      const partitions = [
        { offset: 7, oldStyleOffsets: [7], timestamp: HUGE, leaderEpoch: 2 },
        { offset: HUGE, oldStyleOffsets: [HUGE] },
        {},
        { offset: 7, oldStyleOffsets: [7], errorCode: 6 },
      ];
      const bytes = responseBytes(LIST_OFFSETS, version, { topics: [{ name: 't', partitions }] });

      expect(resultOf(listOffsetsRequest([], 'read_committed'), version, bytes)).toMatchObject([
        { topic: 't', offset: 7, leaderEpoch: version === 8 ? 2 : -1 },
        { offset: Infinity },
        { offset: null },
        { offset: null, errorCode: 6 },
      ]);
    },
  );
});

describe('OffsetForLeaderEpoch', () => {
  it('asks as a consumer where an epoch ends', () => {
    const request = offsetForLeaderEpochRequest([{ ...AT, currentLeaderEpoch: 5, leaderEpoch: 4 }]);
    const end = { partition: 3, errorCode: 0, leaderEpoch: 2, endOffset: 70 };
    const bytes = responseBytes(OFFSET_FOR_LEADER_EPOCH, 4, { topics: [{ topic: 't', partitions: [end] }] });

    expect(sent(request, 4)).toEqual({
      replicaId: -1,
      topics: [{ topic: 't', partitions: [{ partition: 3, currentLeaderEpoch: 5, leaderEpoch: 4 }] }],
    });
    expect(resultOf(request, 4, bytes)).toEqual([{ topic: 't', ...end }]);
  });
});

describe('OffsetCommit', () => {
  const position = { ...AT, nextOffset: 70, leaderEpoch: 4, topicId: ID };
  const request = offsetCommitRequest('g', [position], MEMBER);

  it("leaves the time and the retention to the broker's settings", () => {
    expect(sent(request, 1)).toMatchObject({ topics: [{ partitions: [{ commitTimestamp: -1 }] }] });
    expect(sent(request, 2)).toMatchObject({ retentionTimeMs: -1 });
  });

  it('has the member, the topic id and the epoch', () => {
    expect(sent(request, 10)).toMatchObject({
      ...{ groupId: 'g', generationIdOrMemberEpoch: 6, memberId: 'm', groupInstanceId: 'i' },
      topics: [
        {
          topicId: ID,
          partitions: [
            { partitionIndex: 3, committedOffset: 70, committedLeaderEpoch: 4, committedMetadata: '' },
          ],
        },
      ],
    });
  });

  it('uses names if a position has no topic id', () => {
    expect(request.maxVersion).toBeUndefined();
    expect(offsetCommitRequest('g', [position, { ...position, topic: 'u', topicId: null }]).maxVersion).toBe(
      9,
    );
  });

  it.each([
    [8, 22, 22],
    [9, 69, 22],
    [10, 100, 100],
  ])('of version %d reports the error %d as %d, by topic name', (version, given, errorCode) => {
    const partitions = [{ partitionIndex: 3, errorCode: given }];
    const bytes = responseBytes(OFFSET_COMMIT, version, { topics: [{ name: 't', topicId: ID, partitions }] });

    expect(resultOf(request, version, bytes)).toEqual([{ ...AT, errorCode }]);
  });
});

describe('OffsetFetch', () => {
  const request = offsetFetchRequest('g', [AT], { requireStable: true });

  it('asks for stable offsets of some partitions, or for all offsets', () => {
    expect(sent(request, 7)).toMatchObject({
      groupId: 'g',
      topics: [{ name: 't', partitionIndexes: [3] }],
      requireStable: true,
    });
    expect(sent(allOffsetsRequest('g'), 7)).toMatchObject({ topics: null, requireStable: false });
  });

  it('rejects an empty list, which would mean all partitions', () => {
    expect(() => offsetFetchRequest('g', [], { requireStable: false })).toThrow(RangeError);
  });

  it('reads an offset above 2^53 as Infinity, and still returns the others', () => {
    const partitions = [
      { partitionIndex: 3, committedOffset: 70, committedLeaderEpoch: 4, metadata: null },
      { partitionIndex: 4, committedOffset: HUGE },
    ];

    expect(
      resultOf(request, 7, responseBytes(OFFSET_FETCH, 7, { topics: [{ name: 't', partitions }] })),
    ).toEqual([
      { ...AT, errorCode: 0, offset: 70, leaderEpoch: 4 },
      { ...AT, partition: 4, errorCode: 0, offset: Infinity, leaderEpoch: -1 },
    ]);
  });

  it('reports an error of the group for each requested partition', () => {
    expect(resultOf(request, 2, responseBytes(OFFSET_FETCH, 2, { errorCode: 16 }))).toEqual([
      { ...AT, errorCode: 16, offset: -1, leaderEpoch: -1 },
    ]);
  });
});

describe('the requests about groups', () => {
  it.each([
    [2, { errorCode: 25 }],
    [5, { errorCode: 25 }],
    [5, { members: [{ memberId: 'm', errorCode: 25 }] }],
  ])('report the error of LeaveGroup v%d in %j', (version, fields) => {
    expect(resultOf(leaveGroupRequest(MEMBER), version, responseBytes(LEAVE_GROUP, version, fields))).toEqual(
      { errorCode: 25 },
    );
  });

  it('read a null assignment as an empty one', () => {
    const bytes = Buffer.from('001b' + 'ffffffff', 'hex');

    expect(resultOf(syncGroupRequest(MEMBER, new Map()), 0, bytes)).toEqual({
      errorCode: 27,
      assignment: Buffer.alloc(0),
    });
  });

  it('reject a DescribeGroups response that contains no group', () => {
    expect(() => resultOf(describeGroupRequest('g'), 5, responseBytes(DESCRIBE_GROUPS, 5, {}))).toThrow(
      'no group',
    );
  });

  it('report the current and the target assignment of a KIP-848 member separately', () => {
    const member = {
      ...{ memberId: 'm', clientId: 'c', clientHost: '/h', subscribedTopicNames: ['t'] },
      assignment: { topicPartitions: [{ topicName: 't', partitions: [3] }] },
      targetAssignment: { topicPartitions: [{ topicName: 't', partitions: [4] }] },
    };
    const groups = [{ groupId: 'g', groupState: 'Reconciling', assignorName: 'uniform', members: [member] }];

    expect(
      resultOf(consumerGroupDescribeRequest(['g']), 0, responseBytes(CONSUMER_GROUP_DESCRIBE, 0, { groups })),
    ).toEqual([
      {
        ...{
          errorCode: 0,
          group: 'g',
          state: 'Reconciling',
          assignor: 'uniform',
          groupEpoch: 0,
          assignmentEpoch: 0,
        },
        members: [
          {
            memberId: 'm',
            clientId: 'c',
            instanceId: null,
            protocol: null,
            isAway: false,
            host: '/h',
            topics: ['t'],
            partitions: [AT],
            target: [{ topicId: 'A'.repeat(22), topic: 't', partition: 4 }],
          },
        ],
      },
    ]);
  });
});

describe('ConsumerGroupHeartbeat', () => {
  const member = { memberId: 'm', memberEpoch: 3, instanceId: 'i', rackId: 'r', rebalanceTimeoutMs: 9 };
  const owned = [{ topicId: ID, partitions: [1, 2] }];
  const request = consumerGroupHeartbeatRequest({
    ...member,
    group: 'g',
    topics: ['t'],
    assignor: 'range',
    owned,
  });

  it('has all fields, but no regular expression', () => {
    expect(sent(request, 1)).toEqual({
      ...{ ...member, groupId: 'g', subscribedTopicNames: ['t'], subscribedTopicRegex: null },
      ...{ serverAssignor: 'range', topicPartitions: owned },
    });
  });

  it.each([[null], [[]], [owned]])(
    'distinguishes null, empty and non-empty assignments: %j',
    (assignment) => {
      const fields = { errorCode: 0, errorMessage: null, memberEpoch: 4, heartbeatIntervalMs: 5000 };
      const bytes = responseBytes(CONSUMER_GROUP_HEARTBEAT, 1, {
        ...fields,
        assignment: assignment && { topicPartitions: assignment },
      });

      expect(resultOf(request, 1, bytes)).toEqual({ ...fields, assignment });
    },
  );
});

describe('DescribeConfigs', () => {
  it.each([
    [[{ configs: [{ name: 'a', value: '1', configSource: 5 }] }], 0, '1', false],
    [[{ configs: [{ name: 'a', value: '1', configSource: 8 }] }], 0, '1', true],
    [[{ errorCode: 30 }], 30, null, false],
    [[], -1, null, false],
  ] as const)('reads the results %j', (results, errorCode, value, isOfGroup) => {
    expect(
      resultOf(
        describeConfigRequest({ group: 'g' }, 'a'),
        4,
        responseBytes(DESCRIBE_CONFIGS, 4, { results }),
      ),
    ).toEqual({ errorCode, value, isOfGroup });
  });
});
