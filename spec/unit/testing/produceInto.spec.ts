import { Partitioners } from 'kafkajs';

import { EmbeddedCluster, type EmbeddedMessage, type ProduceOptions } from '../../../lib/testing';
import { keywords } from '../../support/keywords';
import { LocalMember } from '../../support/members/LocalMember';
import { waitFor } from '../../support/waitFor';

const OLD_CODECS = ['none', 'gzip', 'snappy', 'lz4'] as const;

function endOffsets(cluster: EmbeddedCluster): readonly number[] {
  return cluster.describeTopic('t').map(({ endOffset }) => endOffset);
}

describe('messages for produce', () => {
  it.each<[string, unknown, string]>([
    ['a string instead of a list', 'text', 'messages … a list … not "text"'],
    ['bytes instead of a list', Buffer.from('a'), 'messages … a list'],
    ['one message instead of a list', { value: 'a' }, 'messages … a list'],
    ['nothing', undefined, 'messages … a list'],
    ['a number', [5], 'messages[0] … string or an object … not 5'],
    ['null', ['a', null], 'messages[1] … string or an object … not null'],
    ['a Buffer', [Buffer.from('a')], 'messages[0] … string or an object'],
    ['a Uint8Array', [new Uint8Array(1)], 'messages[0] … string or an object'],
    ['a list', [['k', 'v']], 'messages[0] … string or an object'],
    [
      'a number as value',
      [{ value: 5 }],
      'messages[0].value … string, a Buffer, a Uint8Array or null … not 5',
    ],
    [
      'a number as key',
      [{ key: 5, value: 'a' }],
      'messages[0].key … string, a Buffer, a Uint8Array or null … not 5',
    ],
    ['no value', [{ key: 'k' }], 'messages[0].value is missing; use null for a tombstone'],
    ['an undefined value', [{ value: undefined }], 'messages[0].value is missing; use null for a tombstone'],
    [
      'a partition as a string',
      [{ value: 'a', partition: '0' }],
      'messages[0].partition … at least 0 … not "0"',
    ],
    ['a negative partition', [{ value: 'a', partition: -1 }], 'partition … at least 0 … not -1'],
    ['half a partition', [{ value: 'a', partition: 1.5 }], 'partition … at least 0 … not 1.5'],
    [
      'a time as a string',
      [{ value: 'a', timestampMs: 'now' }],
      'messages[0].timestampMs … whole number of milliseconds since 1970 … not "now"',
    ],
    [
      'no time',
      [{ value: 'a', timestampMs: NaN }],
      'timestampMs … whole number of milliseconds since 1970 … not NaN',
    ],
    ['a time before all times', [{ value: 'a', timestampMs: -1 }], 'not -1 (number)'],
    [
      'a Date',
      [{ value: 'a', timestampMs: new Date(0) }],
      'timestampMs must be a whole number of milliseconds since 1970',
    ],
    [
      'an unknown name',
      [{ value: 'a', timestamp: 5 }],
      'unknown … "timestamp" in messages[0] … "timestampMs"',
    ],
    ['headers by name', [{ value: 'a', headers: { h: 'x' } }], 'messages[0].headers … a list'],
    ['an invalid header', [{ value: 'a', headers: ['h'] }], 'messages[0].headers[0] … an object'],
    [
      'a header without a name',
      [{ value: 'a', headers: [{ value: 'x' }] }],
      'messages[0].headers[0].key … string … not undefined',
    ],
    [
      'a header without a value',
      [{ value: 'a', headers: [{ key: 'h' }] }],
      'messages[0].headers[0].value is missing; use null for a header without a value',
    ],
    [
      'a number in a header',
      [{ value: 'a', headers: [{ key: 'h', value: 1 }] }],
      'headers[0].value must be a string, a Buffer, a Uint8Array or null',
    ],
  ])('are refused without writing any: %s', async (_, messages, message) => {
    await using cluster = await EmbeddedCluster.start({ topics: { t: 2 } });
    const act = (): unknown => cluster.produce('t', messages as EmbeddedMessage[]);
    expect(act).toThrow(TypeError);
    expect(act).toThrow(keywords(message));
    expect(endOffsets(cluster)).toEqual([0, 0]);
  });

  it.each<[string, unknown, string]>([
    ['a string', 'gzip', 'options … an object … not "gzip"'],
    ['an unknown name', { compresion: 'gzip' }, 'unknown … "compresion" in options … "compression"'],
    ['a misspelled codec', { compression: 'gzipp' }, 'compression with Kafka 3.9 … "gzipp" … "gzip"'],
    [
      'no codec',
      { compression: true },
      'compression with Kafka 3.9 … "none", "gzip", "snappy", "lz4" or "zstd" … not true',
    ],
  ])('have options that are refused: %s', async (_, options, message) => {
    await using cluster = await EmbeddedCluster.start({ topics: { t: 1 } });
    expect(() => cluster.produce('t', ['a'], options as ProduceOptions)).toThrow(keywords(message));
    expect(endOffsets(cluster)).toEqual([0]);
  });

  it.each(['0.8', '0.9', '0.10.2', '1.1'] as const)(
    'are compressed only with the codecs that Kafka %s supports',
    async (kafka) => {
      await using cluster = await EmbeddedCluster.start({ kafka, topics: { t: 1 } });
      for (const compression of OLD_CODECS) cluster.produce('t', ['a', 'b'], { compression });
      expect(() => cluster.produce('t', ['a'], { compression: 'zstd' })).toThrow(
        keywords(`compression with Kafka ${kafka} … "none", "gzip", "snappy" or "lz4" … not "zstd"`),
      );
      expect(endOffsets(cluster)).toEqual([8]);
    },
  );

  it('can be compressed with all codecs in Kafka 3.9', async () => {
    await using cluster = await EmbeddedCluster.start({ topics: { t: 1 } });
    for (const compression of [...OLD_CODECS, 'zstd'] as const)
      cluster.produce('t', ['a', 'b'], { compression });
    expect(endOffsets(cluster)).toEqual([10]);
  });

  it('are refused with all errors, but at most 20', async () => {
    await using cluster = await EmbeddedCluster.start({ topics: { t: 1 } });
    const wrong = ['right', ...Array.from({ length: 1000 }, () => 5)] as string[];
    let text = '';
    try {
      cluster.produce('t', wrong, { compression: 'zip' as 'gzip' });
    } catch (error) {
      text = String(error);
    }
    const lines = text.split('\n');
    expect(lines).toHaveLength(21);
    expect(lines[19]).toMatch(/^produce: messages\[20\] must be /);
    expect(lines[20]).toBe('produce: and 981 more');
    expect(endOffsets(cluster)).toEqual([0]);
  });

  it('are all refused, with the reason, if one partition refuses them', async () => {
    const topics = { t: { partitions: 3, config: { 'max.message.bytes': '1000' } } };
    await using cluster = await EmbeddedCluster.start({ topics });
    expect(() => cluster.produce('t', ['a', 'x'.repeat(2000), 'c'])).toThrow(
      /^Partition t\/1 refuses the messages: MESSAGE_TOO_LARGE, \d{4} bytes, but max\.message\.bytes is 1000$/,
    );
    expect(() => cluster.produce('t', ['a', { value: 'b', partition: 3 }])).toThrow(
      new RangeError('Unknown partition 3 of topic t. Partitions: 0 to 2'),
    );
    expect(endOffsets(cluster)).toEqual([0, 0, 0]);
  });

  it.each(['0.8', '0.10.2'] as const)(
    'may exceed the limit together if each is stored alone: Kafka %s',
    async (kafka) => {
      const topics = { t: { config: { 'max.message.bytes': '1000' } } };
      await using cluster = await EmbeddedCluster.start({ kafka, topics });
      const half = 'x'.repeat(600);
      cluster.produce('t', [half, half]);
      expect(() => cluster.produce('t', ['x'.repeat(1000)])).toThrow('but max.message.bytes is 1000');
      expect(endOffsets(cluster)).toEqual([2]);
    },
  );

  it('may come from any iterable', async () => {
    await using cluster = await EmbeddedCluster.start({ topics: { t: 2 } });
    const generated = (function* () {
      yield 'a';
      yield { value: 'b' };
    })();
    expect(cluster.produce('t', generated)).toHaveLength(2);
    expect(cluster.produce('t', new Set(['c']))).toEqual([{ partition: 0, offset: 1 }]);
    expect(cluster.produce('t', [])).toEqual([]);
  });

  it('may have keys, values and headers of any byte type', async () => {
    await using cluster = await EmbeddedCluster.start({ topics: { t: 1 } });
    const view = new TextEncoder().encode('<view>').subarray(1, 5);
    cluster.produce('t', [{ key: view, value: view, headers: [{ key: 'h', value: view }] }]);
    await using member = await LocalMember.start({
      zookeeperConnect: cluster.zookeeperConnect,
      group: 'g',
      topics: { t: 1 },
      consume: false,
    });
    const value = Buffer.from('view');
    await expect(member.stream()[Symbol.asyncIterator]().next()).resolves.toMatchObject({
      value: { key: value, value, headers: [{ key: 'h', value }] },
    });
  });
});

describe.each(['0.8', '0.10.2', '1.1', '3.9'] as const)('many messages of one call, on %s', (kafka) => {
  it.each(['none', 'gzip'] as const)(
    'are split into as many sets as necessary, with compression %s',
    async (compression) => {
      await using cluster = await EmbeddedCluster.start({ kafka, topics: { t: 2 } });
      const messages = Array.from({ length: 12_000 }, (_, number) => ({
        key: String(number),
        partition: number % 2,
        value: `${number} ${'x'.repeat(200)}`,
        headers: [{ key: 'h', value: 'v' }],
      }));
      const places = cluster.produce('t', messages, { compression });
      expect(endOffsets(cluster)).toEqual([6000, 6000]);
      expect(places.slice(-2)).toEqual([
        { partition: 0, offset: 5999 },
        { partition: 1, offset: 5999 },
      ]);
      const { zookeeperConnect } = cluster;
      await using member = await LocalMember.start({ zookeeperConnect, group: 'g', topics: { t: 1 } });
      await waitFor(() => member.messages.length >= messages.length, {
        description: 'all messages',
      });
      const values = new Set(member.messages.map(({ value }) => value));
      expect(values).toEqual(new Set(messages.map(({ value }) => value)));
    },
  );
});

describe('the partition of a message', () => {
  it("follows from its key, as with kafkajs's Java-compatible partitioner", async () => {
    await using cluster = await EmbeddedCluster.start({ topics: { t: 7 } });
    const keys = Array.from({ length: 200 }, (_, n) => `${'ä'.repeat(n % 5)}${n * 7919}`);
    const partitionMetadata = Array.from({ length: 7 }, (_, partitionId) => ({
      partitionId,
      partitionErrorCode: 0,
      leader: 1,
      replicas: [1],
      isr: [1],
    }));
    const reference = Partitioners.DefaultPartitioner();
    const expected = keys.map((key) =>
      reference({ topic: 't', partitionMetadata, message: { key, value: null } }),
    );
    expect(new Set(expected).size).toBe(7);

    for (const keyOf of [(key: string) => key, (key: string) => new Uint8Array(Buffer.from(key))]) {
      const places = cluster.produce(
        't',
        keys.map((key) => ({ key: keyOf(key), value: 'v' })),
      );
      expect(places.map(({ partition }) => partition)).toEqual(expected);
    }
  });

  it('is the given one, or without a key the next in turn', async () => {
    await using cluster = await EmbeddedCluster.start({ topics: { t: 3 } });
    const places = cluster.produce('t', [
      { key: 'k', value: 'a', partition: 0 },
      { key: 'k', value: 'b', partition: 1 },
      'c',
      { key: null, value: 'd' },
    ]);
    expect(places.map(({ partition }) => partition)).toEqual([0, 1, 2, 0]);
  });
});
