import { validateTopic } from '../../../lib/testing/topicArguments';
import { keywords } from '../../support/keywords';

const BROKERS = 3;

describe('a new topic', () => {
  it.each<[string, object]>([
    ['nothing but its name', {}],
    ['numbers', { partitions: 10_000, replicas: 3 }],
    ['an assignment', { assignment: [[1, 2], [3]] }],
    ['an assignment and its number of partitions', { partitions: 2, replicas: 1, assignment: [[1], [2]] }],
    [
      'a configuration that has an effect here',
      {
        config: {
          'max.message.bytes': '2000',
          'min.insync.replicas': '2',
          'message.timestamp.type': 'LogAppendTime',
          'message.format.version': '0.10.0-IV1',
          'unclean.leader.election.enable': 'true',
        },
      },
    ],
    [
      'a configuration without effect',
      {
        config: {
          'cleanup.policy': 'compact,delete',
          'retention.ms': '-1',
          'min.cleanable.dirty.ratio': '0.01',
        },
      },
    ],
  ])('may have %s', (_, options) => {
    expect(() => validateTopic('a.B_c-1', options, { kafka: '3.9', brokers: BROKERS })).not.toThrow();
  });

  it.each<[string, unknown, string]>([
    ['a number', 3, 'options … an object … not 3'],
    ['null', null, 'options … an object … not null'],
    ['no partitions', { partitions: 0 }, 'partitions … 1 to 10000 … not 0'],
    ['half a partition', { partitions: 1.5 }, 'partitions … 1 to 10000 … not 1.5'],
    ['partitions as a string', { partitions: '2' }, 'partitions … 1 to 10000 … not "2"'],
    ['more partitions than memory', { partitions: 1e9 }, 'partitions … 1 to 10000'],
    ['no replicas', { replicas: 0 }, 'replicas … 1 to 3, the number of brokers … not 0'],
    ['more replicas than brokers', { replicas: 4 }, 'replicas … 1 to 3, the number of brokers'],
    [
      'partitions that do not fit the assignment',
      { partitions: 3, assignment: [[1], [2]] },
      'partitions … 2, as in assignment, or left out … not 3',
    ],
    [
      'replicas that do not fit the assignment',
      { replicas: 2, assignment: [[1, 2], [2]] },
      'replicas … 1, as in assignment, or left out … not 2',
    ],
    [
      'a flat assignment',
      { assignment: [1, 2] },
      'assignment must be a list with the broker ids of each partition',
    ],
    [
      'an assignment by partition',
      { assignment: { 0: [1] } },
      'assignment must be a list with the broker ids',
    ],
    ['an empty assignment', { assignment: [] }, 'assignment must be a list with the broker ids'],
    [
      'a partition without a replica',
      { assignment: [[1], []] },
      'assignment must be a list with the broker ids',
    ],
    ['an unknown broker', { assignment: [[4]] }, '(ids 1 to 3, each once per partition) … not [[4]]'],
    ['a broker twice', { assignment: [[1, 1]] }, '(ids 1 to 3, each once per partition) … not [[1,1]]'],
    ['a broker as a string', { assignment: [['1']] }, 'not [["1"]] (array)'],
    ['a list for a configuration', { config: [] }, 'config … an object'],
    [
      'a misspelled property',
      { config: { 'max.mesage.bytes': '5' } },
      'unknown … "max.mesage.bytes" in config … "max.message.bytes"',
    ],
    [
      'a property of brokers',
      { config: { 'num.partitions': '5' } },
      'unknown name "num.partitions" in config. Valid names: cleanup.policy, ',
    ],
    [
      'a number that is not a string',
      { config: { 'max.message.bytes': 2000 } },
      'config["max.message.bytes"] … whole number as a string, such as "1000" … not 2000',
    ],
    [
      'no number',
      { config: { 'max.message.bytes': '1MB' } },
      'config["max.message.bytes"] … whole number as a string, such as "1000" … not "1MB"',
    ],
    [
      'no time',
      { config: { 'retention.ms': '' } },
      'config["retention.ms"] must be a whole number as a string',
    ],
    [
      'no replica in sync',
      { config: { 'min.insync.replicas': '0' } },
      'must be a whole number of at least 1 as a string',
    ],
    [
      'no ratio',
      { config: { 'min.cleanable.dirty.ratio': '2' } },
      'must be a number from 0 to 1 as a string',
    ],
    [
      'neither true nor false',
      { config: { preallocate: 'yes' } },
      'config["preallocate"] must be "true" or "false"',
    ],
    [
      'an unknown type of timestamp',
      { config: { 'message.timestamp.type': 'now' } },
      'must be "CreateTime" or "LogAppendTime"',
    ],
    [
      'no policy',
      { config: { 'cleanup.policy': 'keep' } },
      'must be "delete", "compact" or "compact,delete"',
    ],
    [
      'no version',
      { config: { 'message.format.version': 'old' } },
      'must be a Kafka version, such as "0.10.2"',
    ],
  ])('is refused with the valid values: %s', (_, options, message) => {
    const act = (): void => validateTopic('t', options, { kafka: '3.9', brokers: BROKERS });
    expect(act).toThrow(TypeError);
    expect(act).toThrow(keywords(message));
  });

  it.each([
    ['message.timestamp.type', '0.9', 'CreateTime'],
    ['compression.type', '0.8', 'gzip'],
    ['message.downconversion.enable', '1.1', 'true'],
  ] as const)('may have %s only from the release on that introduced it: %s', (property, kafka, value) => {
    const act = (): void => validateTopic('t', { config: { [property]: value } }, { kafka, brokers: 1 });
    expect(act).toThrow(`unknown name "${property}" in config. Valid names: cleanup.policy, `);
  });

  it.each<[string, unknown, string]>([
    ['a number', 5, 'createTopic: name … string … not 5'],
    ['the empty one', '', `"" is not a valid topic name`],
    ['one with a slash', 'a/b', `"a/b" is not a valid topic name`],
    ['a path', '..', `".." is not a valid topic name`],
  ])('cannot have the name %s', (_, name, message) => {
    expect(() => validateTopic(name, {}, { kafka: '1.1', brokers: 1 })).toThrow(keywords(message));
  });

  it('is refused with one line per error', () => {
    const act = (): void => validateTopic('', { partitions: 0, replica: 1 }, { kafka: '1.1', brokers: 1 });
    expect(act).toThrow(
      /^createTopic: "" is not .*\ncreateTopic: unknown name "replica" .* "replicas"\?\ncreateTopic: partitions must be .*$/,
    );
  });

  it('needs a broker', () => {
    const act = (): void => validateTopic('t', { replicas: 1 }, { kafka: '1.1', brokers: 0 });
    expect(act).toThrow('createTopic: options: a topic needs a broker, but the cluster has none');
  });
});
