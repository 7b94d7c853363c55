import { BrokerProperties, RACK_AWARE } from '../../../../../lib/testing/kafka/cluster/BrokerProperties';
import { logOptionsOf } from '../../../../../lib/testing/kafka/cluster/Topic';

describe('the properties of a broker', () => {
  it('have the given value, or the default of the release', () => {
    const given = new BrokerProperties('0.8', { 'num.partitions': '7' });
    expect(given.get('num.partitions')).toBe('7');
    expect(given.get('delete.topic.enable')).toBe('false');
    expect(given.get('message.max.bytes')).toBe('1000012');
    const defaults = new BrokerProperties('3.9');
    expect(defaults.get('delete.topic.enable')).toBe('true');
    expect(defaults.get('message.max.bytes')).toBe('1048588');
    expect(defaults.get('unclean.leader.election.enable')).toBe('false');
  });

  it('may include names without an effect', () => {
    expect(() => new BrokerProperties('1.1', { 'num.io.threads': '4' })).not.toThrow();
  });

  it('must not include unknown names', () => {
    expect(() => new BrokerProperties('1.1', { 'num.io.threads': '4', a: '1', toString: '2' })).toThrow(
      'embedded brokers do not know a in server.properties. Valid names: advertised.host.name, ',
    );
  });

  it('can be read only if they have an effect', () => {
    expect(() => new BrokerProperties('1.1').get('num.io.threads')).toThrow(
      'Embedded brokers do not use num.io.threads',
    );
  });

  it.each([
    ['num.partitions', 'many', 'num.partitions must be a whole number, not "many"'],
    ['advertised.port', '', 'advertised.port must be a whole number, not ""'],
    ['delete.topic.enable', 'yes', 'delete.topic.enable must be true or false, not "yes"'],
    ['replica.selector.class', 'a.B', `replica.selector.class must be ${RACK_AWARE}, not "a.B"`],
    [
      'group.consumer.session.timeout.ms',
      '2000',
      'must be from group.consumer.min.session.timeout.ms (45000) to group.consumer.max.session.timeout.ms (60000), not 2000',
    ],
    [
      'group.consumer.max.heartbeat.interval.ms',
      '100',
      'group.consumer.max.heartbeat.interval.ms (100), not 5000',
    ],
    ['group.consumer.assignors', 'range,sticky', 'must be a list of uniform and range, not "range,sticky"'],
    [
      'group.consumer.migration.policy',
      'both',
      'must be one of bidirectional, upgrade, downgrade, disabled, not "both"',
    ],
    [
      'group.coordinator.rebalance.protocols',
      'consumer',
      'group.coordinator.rebalance.protocols must include classic',
    ],
  ])('are checked: %s is not %j', (name, value, message) => {
    expect(() => new BrokerProperties('1.1', { [name]: value })).toThrow(message);
  });

  it('must leave time for a heartbeat in a session', () => {
    const given = {
      'group.consumer.session.timeout.ms': '5000',
      'group.consumer.min.session.timeout.ms': '1',
    };
    expect(() => new BrokerProperties('4', given)).toThrow(
      'group.consumer.heartbeat.interval.ms must be less than group.consumer.session.timeout.ms (5000), not 5000',
    );
  });
});

describe('the log options of a topic', () => {
  it.each([
    ['0.8', '', 0],
    ['0.9', '', 0],
    ['0.10.2', '', 1],
    ['0.10.2', '0.9.0.1', 0],
    ['0.10.2', '0.10.0-IV1', 1],
    ['1.1', '', 2],
    ['1.1', '0.8.2', 0],
    ['1.1', '0.10.2', 1],
    ['1.1', '0.11.0', 2],
    ['3.9', '0.10.2', 2],
  ] as const)('in Kafka %s with message.format.version %j have format %d', (generation, version, format) => {
    const config = new Map(version === '' ? [] : [['message.format.version', version]]);
    const properties = new BrokerProperties(generation);
    expect(logOptionsOf(generation, config, (name) => properties.get(name)).format).toBe(format);
  });

  it('come from the topic first, then from the broker', () => {
    const properties = new BrokerProperties('1.1', {
      'log.message.timestamp.type': 'LogAppendTime',
      'message.max.bytes': '100',
    });
    const property = (name: string): string => properties.get(name);
    expect(logOptionsOf('1.1', new Map(), property)).toMatchObject({
      timestampType: 'LogAppendTime',
      maxMessageBytes: 100,
    });
    const config = new Map([
      ['message.timestamp.type', 'CreateTime'],
      ['max.message.bytes', '50'],
    ]);
    expect(logOptionsOf('1.1', config, property)).toMatchObject({
      timestampType: 'CreateTime',
      maxMessageBytes: 50,
    });
  });
});
