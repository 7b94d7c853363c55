import { findCoordinatorRequest } from '../../../../lib/kafka/protocol/findCoordinator';
import { offsetCommitRequest } from '../../../../lib/kafka/protocol/offsetCommit';
import { offsetFetchRequest } from '../../../../lib/kafka/protocol/offsetFetch';
import { responseOf, array, bodyOf, int16, int32, int64, string } from '../support/bytes';

/** Any int64, encoded for the wire. */
function bigInt64(value: bigint): Buffer {
  const bytes = Buffer.alloc(8);
  bytes.writeBigInt64BE(value);
  return bytes;
}

/** Checks that a response is rejected wherever it is truncated. */
function expectNoCut(request: Parameters<typeof responseOf>[0], response: readonly Buffer[]): void {
  const body = Buffer.concat(response);
  for (let length = 0; length < body.length; length += 1) {
    expect(() => responseOf(request, [body.subarray(0, length)])).toThrow('truncated or malformed');
  }
  expect(() => responseOf(request, [body, Buffer.alloc(1)])).toThrow('1 bytes more than expected');
}

describe('findCoordinatorRequest', () => {
  it('encodes version 0 with the name of the group', () => {
    expect(findCoordinatorRequest('g')).toMatchObject({ apiKey: 10, apiVersion: 0 });
    expect(bodyOf(findCoordinatorRequest('gröup'))).toEqual(string('gröup'));
  });

  it('decodes the coordinator, or the error if there is none', () => {
    const response = [int16(0), int32(2), string('two'), int32(9092)];
    expect(responseOf(findCoordinatorRequest('g'), response)).toEqual({
      errorCode: 0,
      coordinator: { id: 2, host: 'two', port: 9092 },
    });
    const none = [int16(15), int32(-1), string(''), int32(-1)];
    expect(responseOf(findCoordinatorRequest('g'), none)).toMatchObject({ errorCode: 15 });
    expectNoCut(findCoordinatorRequest('g'), response);
  });
});

describe('offsetCommitRequest', () => {
  const positions = [
    { topic: 't', partition: 0, nextOffset: 2 ** 40 },
    { topic: 'u', partition: 3, nextOffset: 0 },
    { topic: 't', partition: 1, nextOffset: 7 },
  ];

  it('encodes version 1 with a timestamp for each partition: -1, the time of the commit', () => {
    expect(offsetCommitRequest(1, 'g', positions)).toMatchObject({ apiKey: 8, apiVersion: 1 });
    expect(bodyOf(offsetCommitRequest(1, 'g', positions))).toEqual(
      Buffer.concat([
        ...[string('g'), int32(-1), string('')],
        ...[int32(2), string('t')],
        array([
          [int32(0), int64(2 ** 40), int64(-1), string('')],
          [int32(1), int64(7), int64(-1), string('')],
        ]),
        ...[string('u'), array([[int32(3), int64(0), int64(-1), string('')]])],
      ]),
    );
  });

  it('encodes version 2 with one retention time for all partitions: -1, the default of the broker', () => {
    expect(offsetCommitRequest(2, 'g', positions)).toMatchObject({ apiKey: 8, apiVersion: 2 });
    expect(bodyOf(offsetCommitRequest(2, 'g', positions.slice(1, 2)))).toEqual(
      Buffer.concat([
        ...[string('g'), int32(-1), string(''), int64(-1)],
        ...[int32(1), string('u'), array([[int32(3), int64(0), string('')]])],
      ]),
    );
  });

  it.each([1, 2] as const)(
    'decodes version %d with all partitions, including those without an error',
    (version) => {
      const response = [
        array([
          [
            string('t'),
            array([
              [int32(0), int16(0)],
              [int32(1), int16(16)],
            ]),
          ],
          [string('u'), array([[int32(3), int16(12)]])],
        ]),
      ];
      expect(responseOf(offsetCommitRequest(version, 'g', positions), response)).toEqual([
        { topic: 't', partition: 0, errorCode: 0 },
        { topic: 't', partition: 1, errorCode: 16 },
        { topic: 'u', partition: 3, errorCode: 12 },
      ]);
      expectNoCut(offsetCommitRequest(version, 'g', positions), response);
    },
  );
});

describe('offsetFetchRequest', () => {
  const partitions = [
    { topic: 't', partition: 0 },
    { topic: 'u', partition: 3 },
    { topic: 't', partition: 1 },
  ];
  const stored = array([
    [
      string('t'),
      array([
        [int32(0), bigInt64(0n), string(''), int16(0)],
        [int32(1), bigInt64(-1n), string(null), int16(0)],
      ]),
    ],
    [
      string('u'),
      array([
        [int32(3), bigInt64(2n ** 63n - 1n), string('of somebody'), int16(0)],
        [int32(4), bigInt64(-(2n ** 63n)), string(''), int16(3)],
      ]),
    ],
  ]);
  const read = [
    { topic: 't', partition: 0, offset: 0n, errorCode: 0 },
    { topic: 't', partition: 1, offset: -1n, errorCode: 0 },
    { topic: 'u', partition: 3, offset: 2n ** 63n - 1n, errorCode: 0 },
    { topic: 'u', partition: 4, offset: -(2n ** 63n), errorCode: 3 },
  ];

  it.each([1, 2] as const)('encodes version %d with partitions grouped by topic', (version) => {
    expect(offsetFetchRequest(version, 'g', partitions)).toMatchObject({ apiKey: 9, apiVersion: version });
    expect(bodyOf(offsetFetchRequest(version, 'g', partitions))).toEqual(
      Buffer.concat([
        ...[string('g'), int32(2)],
        ...[string('t'), array([[int32(0)], [int32(1)]])],
        ...[string('u'), array([[int32(3)]])],
      ]),
    );
  });

  it('rejects an empty list, which would mean all partitions', () => {
    expect(() => offsetFetchRequest(1, 'g', [])).toThrow(RangeError);
  });

  it('decodes version 1 with any int64 as an offset', () => {
    expect(responseOf(offsetFetchRequest(1, 'g', partitions), [stored])).toEqual(read);
    expectNoCut(offsetFetchRequest(1, 'g', partitions), [stored]);
  });

  it('decodes version 2 and reports an error of the group for each requested partition', () => {
    const request = offsetFetchRequest(2, 'g', partitions);
    expect(responseOf(request, [stored, int16(0)])).toEqual(read);
    expect(responseOf(request, [array([]), int16(30)])).toEqual(
      partitions.map((at) => ({ ...at, errorCode: 30, offset: -1n })),
    );
    expectNoCut(request, [stored, int16(0)]);
  });
});
