import fc from 'fast-check';

import { ConnectorError } from '../../../../lib/common/errors';
import { apiVersionsRequest } from '../../../../lib/kafka/protocol/apiVersions';
import { fetchRequest } from '../../../../lib/kafka/protocol/fetch';
import { findCoordinatorRequest } from '../../../../lib/kafka/protocol/findCoordinator';
import { listOffsetsRequest } from '../../../../lib/kafka/protocol/listOffsets';
import { metadataRequest } from '../../../../lib/kafka/protocol/metadata';
import { offsetCommitRequest } from '../../../../lib/kafka/protocol/offsetCommit';
import { offsetFetchRequest } from '../../../../lib/kafka/protocol/offsetFetch';
import { responseOf, array, bodyOf, int16, int32, int64, int8, string } from '../support/bytes';

describe('apiVersionsRequest', () => {
  it('encodes an empty body and decodes the table of versions', () => {
    const request = apiVersionsRequest();

    expect(request).toMatchObject({ apiKey: 18, apiVersion: 0 });
    expect(bodyOf(request)).toHaveLength(0);
    expect(responseOf(request, [int16(0), array([[int16(1), int16(0), int16(11)]])])).toEqual({
      errorCode: 0,
      apis: [{ apiKey: 1, min: 0, max: 11 }],
    });
  });
});

describe('metadataRequest', () => {
  const partitions = [
    [int16(0), int32(0), int32(1), array([[int32(1)], [int32(2)]]), array([[int32(1)]])],
    [int16(5), int32(1), int32(-1), array([[int32(2)]]), array([])],
  ];
  const topics = [
    {
      name: 't',
      errorCode: 0,
      partitions: [
        { id: 0, errorCode: 0, leader: 1, replicas: [1, 2] },
        { id: 1, errorCode: 5, leader: -1, replicas: [2] },
      ],
    },
    { name: 'missing', errorCode: 3, partitions: [] },
  ];
  const brokers = [
    { id: 1, host: 'one', port: 9092 },
    { id: 2, host: '::1', port: 9093 },
  ];

  it('encodes topics by name, and from version 4 on forbids creating them', () => {
    const names = Buffer.concat([int32(2), string('t'), string('ü')]);

    expect(bodyOf(metadataRequest(0, ['t', 'ü']))).toEqual(names);
    expect(bodyOf(metadataRequest(1, ['t', 'ü']))).toEqual(names);
    expect(bodyOf(metadataRequest(4, ['t', 'ü']))).toEqual(Buffer.concat([names, int8(0)]));
    expect(metadataRequest(4, ['t'])).toMatchObject({ apiKey: 3, apiVersion: 4 });
  });

  it('rejects an empty list, which would mean every topic (KAFKA-1087)', () => {
    expect(() => metadataRequest(1, [])).toThrow(RangeError);
  });

  it('decodes version 0', () => {
    const response = [
      array([
        [int32(1), string('one'), int32(9092)],
        [int32(2), string('::1'), int32(9093)],
      ]),
      array([
        [int16(0), string('t'), array(partitions)],
        [int16(3), string('missing'), array([])],
      ]),
    ];

    expect(responseOf(metadataRequest(0, ['t']), response)).toEqual({ brokers, topics });
  });

  it.each([1, 4] as const)('decodes version %d', (version) => {
    const response = [
      ...(version === 4 ? [int32(0)] : []),
      array([
        [int32(1), string('one'), int32(9092), string(null)],
        [int32(2), string('::1'), int32(9093), string('rack')],
      ]),
      ...(version === 4 ? [string('cluster')] : []),
      int32(1),
      array([
        [int16(0), string('t'), int8(0), array(partitions)],
        [int16(3), string('missing'), int8(0), array([])],
      ]),
    ];

    expect(responseOf(metadataRequest(version, ['t']), response)).toEqual({ brokers, topics });
  });
});

describe('listOffsetsRequest', () => {
  const queries = [
    { topic: 't', partition: 0, time: 'smallest' },
    { topic: 'u', partition: 4, time: 'largest' },
    { topic: 't', partition: 1, time: 'largest' },
  ] as const;

  it('encodes version 0 with one offset for each partition, grouped by topic', () => {
    const expected = Buffer.concat([
      int32(-1),
      int32(2),
      string('t'),
      array([
        [int32(0), int64(-2), int32(1)],
        [int32(1), int64(-1), int32(1)],
      ]),
      string('u'),
      array([[int32(4), int64(-1), int32(1)]]),
    ]);

    expect(bodyOf(listOffsetsRequest(0, queries, 'read_committed'))).toEqual(expected);
  });

  it('encodes version 1 without a count', () => {
    const expected = Buffer.concat([int32(-1), int32(1), string('t'), array([[int32(0), int64(-2)]])]);

    expect(bodyOf(listOffsetsRequest(1, queries.slice(0, 1), 'read_committed'))).toEqual(expected);
  });

  it.each([
    ['read_uncommitted', 0],
    ['read_committed', 1],
  ] as const)('encodes version 2 with the isolation level %s', (level, code) => {
    const expected = Buffer.concat([
      int32(-1),
      int8(code),
      int32(1),
      string('t'),
      array([[int32(0), int64(-2)]]),
    ]);

    expect(bodyOf(listOffsetsRequest(2, queries.slice(0, 1), level))).toEqual(expected);
  });

  it('decodes version 0, with null for an empty list or an error', () => {
    const response = array([
      [
        string('t'),
        array([
          [int32(0), int16(0), array([[int64(2 ** 40)], [int64(0)]])],
          [int32(1), int16(0), array([])],
          [int32(2), int16(6), array([[int64(7)]])],
          [int32(3), int16(0), array([[int64(0)]])],
        ]),
      ],
    ]);

    expect(responseOf(listOffsetsRequest(0, queries, 'read_committed'), [response])).toEqual([
      { topic: 't', partition: 0, errorCode: 0, offset: 2 ** 40 },
      { topic: 't', partition: 1, errorCode: 0, offset: null },
      { topic: 't', partition: 2, errorCode: 6, offset: null },
      { topic: 't', partition: 3, errorCode: 0, offset: 0 },
    ]);
  });

  it.each([1, 2] as const)('decodes version %d', (version) => {
    const response = array([
      [
        string('t'),
        array([
          [int32(0), int16(0), int64(-1), int64(42)],
          [int32(1), int16(3), int64(-1), int64(-1)],
        ]),
      ],
    ]);
    const throttle = version === 2 ? [int32(17)] : [];

    expect(
      responseOf(listOffsetsRequest(version, queries, 'read_committed'), [...throttle, response]),
    ).toEqual([
      { topic: 't', partition: 0, errorCode: 0, offset: 42 },
      { topic: 't', partition: 1, errorCode: 3, offset: null },
    ]);
  });
});

describe('every request', () => {
  it('decodes any bytes or throws BROKER_ERROR, and terminates', () => {
    const requests = [
      apiVersionsRequest(),
      metadataRequest(0, ['t']),
      metadataRequest(4, ['t']),
      ...([0, 1, 2] as const).map((version) => listOffsetsRequest(version, [], 'read_committed')),
      ...([0, 1, 2, 3, 4, 10] as const).map((version) =>
        fetchRequest(version, {
          maxWaitMs: 0,
          minBytes: 0,
          maxBytes: 0,
          partitions: [],
          isolationLevel: 'read_committed',
        }),
      ),
      findCoordinatorRequest('g'),
      ...([1, 2] as const).flatMap((version) => [
        offsetCommitRequest(version, 'g', []),
        offsetFetchRequest(version, 'g', [{ topic: 't', partition: 0 }]),
      ]),
    ];
    const small = fc.constantFrom(0, 0, 0, 1, 2, 255);
    fc.assert(
      fc.property(fc.constantFrom(...requests), fc.array(small, { maxLength: 80 }), (request, array) => {
        let error: unknown = null;
        try {
          responseOf<unknown>(request, [Buffer.from(array)]);
        } catch (thrown) {
          error = thrown;
        }

        expect(error === null || (ConnectorError.is(error) && error.code === 'BROKER_ERROR')).toBe(true);
      }),
      { numRuns: 1000 },
    );
  });
});
