import {
  resolveClusterOptions,
  type EmbeddedClusterOptions,
} from '../../../lib/testing/EmbeddedClusterOptions';
import { keywords } from '../../support/keywords';

describe('the options of an embedded cluster', () => {
  it('have defaults', async () => {
    const { brokerProperties, ...resolved } = resolveClusterOptions({});
    expect(resolved).toEqual({
      kafka: '3.9',
      brokers: 1,
      zookeepers: 1,
      chroot: '',
      topics: {},
      seed: 1,
      tickTimeMs: 100,
      minSessionTimeoutMs: 200,
      maxSessionTimeoutMs: 40_000,
    });
    await expect(brokerProperties({ id: 1, host: '127.0.0.1', port: 1 })).resolves.toEqual({});
  });

  it('are used as given; numbers of zoo.cfg may be strings', () => {
    const zookeeperProperties = { tickTime: '500', minSessionTimeout: '1000', maxSessionTimeout: 5000 };
    const topics = { a: 3, b: { replicas: 2, partitions: 1 } };
    const options = { kafka: '0.8', brokers: 2, zookeepers: 3, chroot: '/a/b', seed: 7 } as const;
    expect(resolveClusterOptions({ ...options, topics, zookeeperProperties })).toMatchObject({
      ...options,
      topics: { a: { partitions: 3 }, b: { replicas: 2, partitions: 1 } },
      tickTimeMs: 500,
      minSessionTimeoutMs: 1000,
      maxSessionTimeoutMs: 5000,
    });
  });

  it('can have a function that returns the properties of each broker', async () => {
    const { brokerProperties } = resolveClusterOptions({
      brokerProperties: ({ id, port }) => Promise.resolve({ 'advertised.port': String(port + id) }),
    });
    const properties = await brokerProperties({ id: 2, host: '127.0.0.1', port: 9000 });
    expect(properties).toEqual({ 'advertised.port': '9002' });
  });

  it.each<[string, unknown, string]>([
    ['null', null, 'options … an object … not null'],
    ['a number', 5, 'options … an object'],
    ['an unknown name', { broker: 3 }, 'unknown … "broker" in options … "brokers"'],
    [
      'a release instead of a generation',
      { kafka: '0.8.2.2' },
      'kafka … "0.8", "0.9", "0.10.2", "1.1", "3.9" or "4" … not "0.8.2.2"',
    ],
    ['half a broker', { brokers: 1.5 }, 'brokers … 0 to 100 … not 1.5'],
    ['brokers as a string', { brokers: '3' }, 'brokers … 0 to 100 … not "3"'],
    ['no ZooKeeper', { zookeepers: 0 }, 'zookeepers … 1 to 100 … not 0'],
    ['a relative chroot', { chroot: 'kafka' }, `chroot … '' or a path such as "/kafka" … not "kafka"`],
    ['a chroot with an end too many', { chroot: '/kafka/' }, 'not "/kafka/" (string)'],
    ['a negative seed', { seed: -1 }, 'seed … 0 to 4294967295 … not -1'],
    ['times that are not an object', { zookeeperProperties: 10 }, 'zookeeperProperties … an object'],
    [
      'an unknown time',
      { zookeeperProperties: { ticktime: 10 } },
      'unknown … "ticktime" in zookeeperProperties … "tickTime"',
    ],
    [
      'a tick that is not a number',
      { zookeeperProperties: { tickTime: 'short' } },
      'zookeeperProperties.tickTime … 1 to 2147483647 (milliseconds) … not "short"',
    ],
    ['an empty tick', { zookeeperProperties: { tickTime: '' } }, 'tickTime … 1'],
    [
      'limits in the wrong order',
      { zookeeperProperties: { minSessionTimeout: 5, maxSessionTimeout: 4 } },
      'zookeeperProperties.maxSessionTimeout … minSessionTimeout (5) or more … not 4',
    ],
    [
      'ticks that are too long for the longest session',
      { zookeeperProperties: { tickTime: 30_000, maxSessionTimeout: 40_000 } },
      'maxSessionTimeout … minSessionTimeout (60000) or more … not 40000',
    ],
    [
      'properties that are not an object',
      { brokerProperties: 'num.partitions=4' },
      'brokerProperties … an object',
    ],
    [
      'a property that is not a string',
      { brokerProperties: { 'num.partitions': 4 } },
      'brokerProperties["num.partitions"] … string … not 4',
    ],
    ['an unknown property', { brokerProperties: { 'no.such': '1' } }, 'brokerProperties: '],
    ['topics as a string', { topics: 'a' }, 'topics … an object'],
    ['topics as a list', { topics: ['a'] }, 'topics … an object'],
    ['topics as a Map', { topics: new Map([['a', 1]]) }, 'topics … an object'],
    ['partitions as a string', { topics: { a: '4' } }, 'topics.a … an object'],
    ['no partitions', { topics: { a: 0 } }, 'topics.a.partitions … 1 to 10000 … not 0'],
    ['an invalid topic name', { topics: { 'a b': 1 } }, `"a b" … topic name … 1 to 249`],
    [
      'an unknown option of a topic',
      { topics: { a: { partition: 4 } } },
      'unknown … "partition" in topics.a … "partitions"',
    ],
    [
      'a topic without brokers',
      { brokers: 0, topics: { a: 1 } },
      'topics.a: a topic needs a broker, but the cluster has none',
    ],
  ])('are refused with the valid values: %s', (_, options, message) => {
    const act = (): unknown => resolveClusterOptions(options as EmbeddedClusterOptions);
    expect(act).toThrow(TypeError);
    expect(act).toThrow(keywords(message));
  });

  it('are refused with one line per error', () => {
    const wrong = {
      kafka: '5',
      brokers: 2,
      topics: { a: { replicas: 3, config: { x: 1 } }, b: '1' },
      seed: null,
    };
    expect(() => resolveClusterOptions(wrong as unknown as EmbeddedClusterOptions)).toThrow(
      new RegExp(
        ['kafka must be', 'seed must be', 'topics.a.replicas must be', 'unknown name "x"', 'topics.b must be']
          .map((text) => `EmbeddedCluster.start: ${text}.*`)
          .join('\n'),
      ),
    );
  });

  it('are refused if the function returns no properties', async () => {
    const { brokerProperties } = resolveClusterOptions({
      brokerProperties: (() => undefined) as unknown as () => Record<string, string>,
    });
    await expect(brokerProperties({ id: 3, host: '127.0.0.1', port: 1 })).rejects.toThrow(
      keywords('brokerProperties of broker 3 … an object … not undefined'),
    );
  });
});
