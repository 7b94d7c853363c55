import { fetchRequest, type FetchVersion } from '../../../../lib/kafka/protocol/fetch';
import { ByteReader } from '../../../../lib/kafka/protocol/wire';
import { responseOf, array, bodyOf, bytes, int16, int32, int64, int8, string } from '../support/bytes';

const FETCH_VERSIONS = [0, 1, 2, 3, 4, 10, 11] as const;

describe('fetchRequest', () => {
  const positions = [
    { topic: 'u', partition: 2, offset: 2 ** 40, maxBytes: 1000 },
    { topic: 't', partition: 1, offset: 0, maxBytes: 2000 },
    { topic: 'u', partition: 0, offset: 5, maxBytes: 3000 },
  ];
  const args = {
    maxWaitMs: 100,
    minBytes: 1,
    maxBytes: 5000,
    partitions: positions,
    isolationLevel: 'read_committed',
    rack: 'zone-a',
  } as const;
  const aborted = [
    { producerId: 2 ** 40, firstOffset: 7 },
    { producerId: 0, firstOffset: 2 ** 41 },
  ];
  /** Parts that are in a response since version `first`. */
  const sinceIn =
    (version: FetchVersion) =>
    (first: number, ...parts: Buffer[]): Buffer[] =>
      version >= first ? parts : [];
  const respond = (version: FetchVersion, errorCode = 0): Buffer[] => {
    const since = sinceIn(version);
    const lengthsOf = (transactions: Buffer, preferredReplica = -1): Buffer[] => [
      ...since(4, int64(2 ** 40 + 3)),
      ...since(5, int64(11)),
      ...since(4, transactions),
      ...since(11, int32(preferredReplica)),
    ];
    const transactions = array(
      aborted.map(({ producerId, firstOffset }) => [int64(producerId), int64(firstOffset)]),
    );
    return [
      ...since(1, int32(17)),
      ...since(7, int16(errorCode), int32(0)),
      array([
        [
          string('u'),
          array([
            [int32(2), int16(0), int64(2 ** 40 + 9), ...lengthsOf(transactions), bytes(Buffer.from('set'))],
            [int32(0), int16(1), int64(-1), ...lengthsOf(int32(-1)), bytes(Buffer.alloc(0))],
          ]),
        ],
        [string('t'), array([[int32(1), int16(76), int64(-1), ...lengthsOf(int32(0), 3), bytes(null)]])],
      ]),
    ];
  };

  it.each(FETCH_VERSIONS)(
    'encodes version %d with partitions in the given order, grouped by topic',
    (version) => {
      const since = sinceIn(version);
      const position = (partition: number, offset: number, maxBytes: number): Buffer[] => [
        int32(partition),
        ...since(9, int32(-1)),
        int64(offset),
        ...since(5, int64(-1)),
        int32(maxBytes),
      ];
      const expected = Buffer.concat([
        int32(-1),
        int32(100),
        int32(1),
        ...since(3, int32(5000)),
        ...since(4, int8(1)),
        ...since(7, int32(0), int32(-1)),
        int32(2),
        string('u'),
        array([position(2, 2 ** 40, 1000), position(0, 5, 3000)]),
        string('t'),
        array([position(1, 0, 2000)]),
        ...since(7, int32(0)),
        ...since(11, string('zone-a')),
      ]);

      expect(bodyOf(fetchRequest(version, args))).toEqual(expected);
      expect(fetchRequest(version, args)).toMatchObject({
        apiKey: 1,
        apiVersion: version,
        name: `Fetch v${version}`,
      });
    },
  );

  it('encodes the isolation level', () => {
    const [committed, all] = (['read_committed', 'read_uncommitted'] as const).map((isolationLevel) =>
      bodyOf(fetchRequest(4, { ...args, isolationLevel })),
    );

    expect([committed?.[16], all?.[16]]).toEqual([1, 0]);
  });

  it.each(FETCH_VERSIONS)('decodes version %d, with empty values for null', (version) => {
    const none = {
      lastStableOffset: version >= 4 ? 2 ** 40 + 3 : -1,
      abortedTransactions: [],
      records: Buffer.alloc(0),
    };

    expect(responseOf(fetchRequest(version, args), respond(version))).toEqual({
      errorCode: 0,
      throttleMs: version >= 1 ? 17 : 0,
      isCut: false,
      partitions: [
        {
          topic: 'u',
          partition: 2,
          errorCode: 0,
          highWatermark: 2 ** 40 + 9,
          lastStableOffset: 2 ** 40 + (version >= 4 ? 3 : 9),
          abortedTransactions: version >= 4 ? aborted : [],
          preferredReplica: -1,
          records: Buffer.from('set'),
        },
        { topic: 'u', partition: 0, errorCode: 1, highWatermark: -1, preferredReplica: -1, ...none },
        {
          topic: 't',
          partition: 1,
          errorCode: 76,
          highWatermark: -1,
          preferredReplica: version >= 11 ? 3 : -1,
          ...none,
        },
      ],
    });
  });

  it('sends an empty rack if there is none', () => {
    const { rack, ...others } = args;
    const before = bodyOf(fetchRequest(11, args)).subarray(0, -string(rack).length);

    expect(bodyOf(fetchRequest(11, others))).toEqual(Buffer.concat([before, string('')]));
  });

  it('decodes the error of a whole fetch', () => {
    const refused = [int32(0), int16(70), int32(0), array([])];

    expect(responseOf(fetchRequest(10, args), refused)).toMatchObject({ errorCode: 70, partitions: [] });
  });

  it('rejects more aborted transactions than the response can hold', () => {
    const of = (count: number): Buffer[] => [
      int32(0),
      array([
        [
          string('t'),
          array([[int32(1), int16(0), int64(0), int64(0), int32(count), int64(1), int64(1), bytes(null)]]),
        ],
      ]),
    ];

    expect(responseOf(fetchRequest(4, args), of(1)).partitions).toHaveLength(1);
    for (const count of [2, 2 ** 31 - 1, -2, -(2 ** 31)]) {
      expect(() => responseOf(fetchRequest(4, args), of(count))).toThrow(`array of ${count} entries`);
    }
  });

  it.each([3, 4, 10, 11] as const)(
    'decodes the head of a version %d response that is too long, up to the records it has',
    (version) => {
      const body = Buffer.concat(respond(version));
      const head = body.subarray(0, body.indexOf('set') + 2);
      const { partitions, isCut } = fetchRequest(version, args).read(
        new ByteReader(head, 'Fetch', 'host:9092', true),
      );

      expect(isCut).toBe(true);
      expect(partitions).toMatchObject([{ topic: 'u', partition: 2, records: Buffer.from('se') }]);
    },
  );

  it('throws BROKER_ERROR for a head that ends before the first records', () => {
    const head = Buffer.concat(respond(4)).subarray(0, 30);

    expect(() => fetchRequest(4, args).read(new ByteReader(head, 'Fetch', 'host:9092', true))).toThrow(
      'truncated or malformed',
    );
  });

  it('returns records as views into the response', () => {
    const body = Buffer.concat(respond(3));
    const { partitions } = fetchRequest(3, args).read(new ByteReader(body, 'Fetch v3'));

    expect(partitions[0]?.records.buffer).toBe(body.buffer);
  });

  it.each([2, 4, 10, 11] as const)(
    'throws BROKER_ERROR for a version %d response truncated at any byte',
    (version) => {
      const body = Buffer.concat(respond(version));
      for (let length = 0; length < body.length; length++) {
        expect(() => responseOf(fetchRequest(version, args), [body.subarray(0, length)])).toThrow(
          'truncated or malformed',
        );
      }
    },
  );

  it.each([
    [0, 1],
    [1, 0],
    [4, 3],
    [3, 4],
    [10, 4],
    [4, 10],
    [11, 10],
    [10, 11],
  ] as const)(
    'throws BROKER_ERROR if the response to version %d has the layout of version %d',
    (requested, responded) => {
      expect(() => responseOf(fetchRequest(requested, args), respond(responded))).toThrow(
        'truncated or malformed',
      );
    },
  );
});
