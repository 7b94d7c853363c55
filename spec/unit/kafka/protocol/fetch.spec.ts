import { FETCH, fetchRequest } from '../../../../lib/kafka/protocol/fetch';
import { clientVersionsOf, FETCH_ARGUMENTS } from '../support/clientRequests';
import { responseBytes, resultOf, sent } from '../support/exchange';

const [T, U] = [Buffer.alloc(16, 1).toString('base64url'), Buffer.alloc(16, 2).toString('base64url')];
const BY_NAME = {
  ...FETCH_ARGUMENTS,
  rack: 'zone-a',
  session: { id: 9, epoch: 2, forgotten: [{ topic: 't', topicId: T, partition: 7 }] },
  partitions: [
    { topic: 'u', topicId: U, partition: 2, offset: 2 ** 40, maxBytes: 1000, currentLeaderEpoch: 4 },
    { topic: 't', topicId: T, partition: 1, offset: 0, maxBytes: 2000 },
    { topic: 'u', topicId: U, partition: 0, offset: 5, maxBytes: 3000 },
  ],
};
const BY_ID = {
  ...BY_NAME,
  topicNames: new Map([
    [T, 't'],
    [U, 'u'],
  ]),
};
const request = fetchRequest(BY_ID);
const VERSIONS = clientVersionsOf(FETCH);
const ABORTED = [{ producerId: 2 ** 40, firstOffset: 7 }];

function response(version: number, first: object = {}): Buffer {
  const withRecords = {
    partitionIndex: 2,
    highWatermark: 90,
    lastStableOffset: 80,
    abortedTransactions: ABORTED,
    currentLeader: { leaderId: 1, leaderEpoch: 4 },
    records: Buffer.from('set'),
    ...first,
  };
  const refused = {
    partitionIndex: 1,
    errorCode: 76,
    highWatermark: -1,
    abortedTransactions: null,
    preferredReadReplica: 3,
  };
  return responseBytes(FETCH, version, {
    throttleTimeMs: 17,
    sessionId: 9,
    responses: [
      { topic: 'u', topicId: U, partitions: [withRecords] },
      { topic: 't', topicId: T, partitions: [refused] },
    ],
  });
}

describe('a fetch', () => {
  it.each([
    [12, { topic: 'u' }, { topic: 't' }],
    [13, { topicId: U }, { topicId: T }],
  ])('of version %d has its partitions in the given order, grouped by topic', (version, u, t) => {
    expect(sent(request, version)).toMatchObject({
      ...{ replicaId: -1, maxWaitMs: 100, minBytes: 1, maxBytes: 5000, isolationLevel: 1, rackId: 'zone-a' },
      ...{ sessionId: 9, sessionEpoch: 2, forgottenTopicsData: [{ ...t, partitions: [7] }] },
      topics: [
        {
          ...u,
          partitions: [
            {
              partition: 2,
              fetchOffset: 2 ** 40,
              partitionMaxBytes: 1000,
              currentLeaderEpoch: 4,
              lastFetchedEpoch: -1,
            },
            { partition: 0, fetchOffset: 5, partitionMaxBytes: 3000, currentLeaderEpoch: -1 },
          ],
        },
        { ...t, partitions: [{ partition: 1 }] },
      ],
    });
  });

  it('has no session and no rack by default', () => {
    expect(sent(fetchRequest(FETCH_ARGUMENTS), 12)).toMatchObject({
      sessionId: 0,
      sessionEpoch: -1,
      forgottenTopicsData: [],
      rackId: '',
    });
  });

  it('uses topic ids only if it can turn them into names', () => {
    const all = [BY_NAME, BY_ID, { ...BY_ID, maxVersion: 10 }];

    expect(all.map((args) => fetchRequest(args).maxVersion)).toEqual([12, Infinity, 10]);
  });
});

describe('the response to a fetch', () => {
  it.each(VERSIONS)('is read in version %d, with empty values for null', (version) => {
    const bytes = response(version);
    const result = resultOf(request, version, bytes);

    expect(result).toEqual({
      errorCode: 0,
      throttleMs: version >= 1 ? 17 : 0,
      sessionId: version >= 7 ? 9 : 0,
      isCut: false,
      partitions: [
        {
          ...{ topic: 'u', partition: 2, errorCode: 0, highWatermark: 90, preferredReplica: -1 },
          lastStableOffset: version >= 4 ? 80 : 90,
          abortedTransactions: version >= 4 ? ABORTED : [],
          records: Buffer.from('set'),
        },
        {
          ...{ topic: 't', partition: 1, errorCode: 76, highWatermark: -1, lastStableOffset: -1 },
          preferredReplica: version >= 11 ? 3 : -1,
          abortedTransactions: [],
          records: Buffer.alloc(0),
        },
      ],
    });
    expect(result.partitions[0]?.records.buffer).toBe(bytes.buffer);
  });

  it.each([
    [-1, 90],
    [0, 0],
  ])('with the last stable offset %d is stable up to offset %d', (lastStableOffset, expected) => {
    const { partitions } = resultOf(request, 8, response(8, { lastStableOffset }));

    expect(partitions[0]?.lastStableOffset).toBe(expected);
  });

  it.each(VERSIONS)('is refused in version %d if it is truncated at any byte', (version) => {
    const bytes = response(version);
    for (let length = 0; length < bytes.length; length++) {
      expect(() => resultOf(request, version, bytes.subarray(0, length))).toThrow('truncated or malformed');
    }
  });

  it.each([3, 4, 11, 12, 13])(
    'is read in version %d up to its first records if it is too long',
    (version) => {
      const bytes = response(version);
      const head = bytes.subarray(0, bytes.indexOf('set') + 2);

      expect(resultOf(request, version, head, true)).toMatchObject({
        isCut: true,
        partitions: [{ topic: 'u', partition: 2, records: Buffer.from('se') }],
      });
    },
  );

  it('is refused if it is too long and was cut off before its first records', () => {
    expect(() => resultOf(request, 4, response(4).subarray(0, 30), true)).toThrow('truncated or malformed');
  });

  it('may have a top-level error code', () => {
    expect(resultOf(request, 12, responseBytes(FETCH, 12, { errorCode: 70 }))).toMatchObject({
      errorCode: 70,
      partitions: [],
    });
  });

  it('is refused if it contains a topic id that was not requested', () => {
    const other = fetchRequest({ ...BY_NAME, topicNames: new Map([[T, 't']]) });

    expect(() => resultOf(other, 13, response(13))).toThrow('the id of a topic that was not requested');
  });

  it('may have numbers above 2^53, of which only producer ids keep their value', () => {
    const huge = 2 ** 60;
    const bytes = response(12, {
      highWatermark: huge,
      logStartOffset: huge,
      abortedTransactions: [{ producerId: huge, firstOffset: huge }],
    });

    expect(resultOf(request, 12, bytes).partitions).toMatchObject([
      { highWatermark: Infinity, abortedTransactions: [{ producerId: huge, firstOffset: Infinity }] },
      { partition: 1, errorCode: 76 },
    ]);
  });
});
