import { isCooperative, CONFIG_TABLE } from '../../../lib/config/configTable';
import { NOT_SUPPORTED } from '../../../lib/config/otherProperties';
import { resolveConfig, type ResolvedConfig } from '../../../lib/config/resolveConfig';
import type { Setting } from '../../../lib/config/settingTypes';
import { connectorErrorOf } from '../../support/connectorErrorOf';
import { withKeywords } from '../../support/keywords';
import { JAVA_CONSUMER_PROPERTIES } from './support/javaConsumerProperties';

const ZOOKEEPER = { 'group.id': 'g', 'zookeeper.connect': 'h1:2181' };
const COORDINATOR = { 'group.id': 'g', 'bootstrap.servers': 'h1:9092', 'group.membership': 'coordinator' };

const resolve = (settings: object): ResolvedConfig => resolveConfig({ ...COORDINATOR, ...settings }).config;
const warnings = (settings: object): readonly string[] =>
  resolveConfig({ ...COORDINATOR, ...settings }).warnings;
const problemsOf = (input: unknown): readonly string[] =>
  connectorErrorOf(() => resolveConfig(input)).context.faults ?? [];

/** The values that differ from those of a group in ZooKeeper with the same settings. */
function differences(settings: object): Record<string, unknown> {
  const { config: before } = resolveConfig({ ...ZOOKEEPER, ...settings });
  return Object.fromEntries(
    Object.entries(resolve(settings)).filter(
      ([name, value]) => JSON.stringify(value) !== JSON.stringify(before[name as keyof ResolvedConfig]),
    ),
  );
}

describe('A coordinator group', () => {
  it('has the defaults of the Java consumer', () => {
    expect(differences({})).toEqual({
      'group.membership': 'coordinator',
      'zookeeper.connect': '',
      'bootstrap.servers': 'h1:9092',
      'fetch.wait.max.ms': 500,
      'refresh.leader.backoff.ms': 100,
      'auto.commit.interval.ms': 5000,
      'offsets.storage': 'kafka',
      'offsets.channel.backoff.ms': 100,
      'offsets.commit.max.retries': 2 ** 31 - 1,
      'rebalance.max.retries': 50,
      'rebalance.backoff.ms': 100,
      'roundrobin.text.order': '1.0',
      'offsets.channel.socket.timeout.ms': 45_000,
    });
    expect(warnings({})).toEqual([]);
  });

  it('requires bootstrap.servers, and not zookeeper.connect', () => {
    expect(problemsOf({ 'group.id': 'g', 'group.membership': 'coordinator' })).toEqual([
      withKeywords('bootstrap.servers: … missing … host1:port1'),
    ]);
  });

  it('is suggested if bootstrap.servers is given without zookeeper.connect', () => {
    expect(problemsOf({ 'group.id': 'g', 'bootstrap.servers': 'h:9092' })).toEqual([
      withKeywords('zookeeper.connect: … missing … group.membership=coordinator'),
    ]);
  });

  it('is suggested in a single error if group.membership is invalid', () => {
    expect(problemsOf({ 'group.id': 'g', 'group.membership': 'kafka' })).toEqual([
      withKeywords('group.membership: … "kafka" … "zookeeper" … "coordinator"'),
    ]);
  });

  it('ignores leftover ZooKeeper settings, even invalid ones', () => {
    const leftover = {
      'zookeeper.connect': 'zk:x',
      'zookeeper.session.timeout.ms': 'long',
      'zookeeper.set.acl': 'true',
      'offsets.storage': 'kafka',
      'dual.commit.enabled': 'false',
      'roundrobin.text.order': '0.8',
    };
    const plain = resolveConfig(COORDINATOR);
    const config = { ...plain.config, ignored: new Set(Object.keys(leftover)) };
    expect(resolveConfig({ ...COORDINATOR, ...leftover })).toEqual({ ...plain, config });
  });

  it.each([
    ['offsets.storage', 'zookeeper'],
    ['dual.commit.enabled', true],
  ])('warns that no offsets are in ZooKeeper if %s is %s', (name, value) => {
    expect(warnings({ [name]: value })).toEqual([withKeywords(`${name} … no effect … coordinator group`)]);
  });

  it('can have any name, as in Java', () => {
    const name = 'orders: größe/2';
    expect(resolve({ 'group.id': name })).toMatchObject({ 'group.id': name, 'client.id': name });
    expect(problemsOf({ ...COORDINATOR, 'group.id': ' ' })).toEqual([withKeywords('group.id: … empty')]);
    expect(problemsOf({ ...COORDINATOR, 'group.id': 'a\nb' })).toEqual([
      expect.stringContaining('it contains the character U+000A'),
    ]);
    expect(problemsOf({ ...COORDINATOR, 'group.id': 'ö'.repeat(16_384) })).toEqual([
      expect.stringContaining('the limit is 32767'),
    ]);
  });

  it('requires a heartbeat interval below the session timeout, and has a suitable default', () => {
    expect(problemsOf({ ...COORDINATOR, 'heartbeat.interval.ms': 45_000 })).toEqual([
      withKeywords('heartbeat.interval.ms: … less than 45000 … session.timeout.ms'),
    ]);
    expect(resolve({ 'session.timeout.ms': 6000 })['heartbeat.interval.ms']).toBe(2000);
    expect(resolve({ 'session.timeout.ms': 45_000 })['heartbeat.interval.ms']).toBe(3000);
  });

  it('requires a drain timeout below max.poll.interval.ms, and has a suitable default', () => {
    expect(resolve({ 'max.poll.interval.ms': 6000 })['rebalance.drain.timeout.ms']).toBe(2000);
    expect(resolve({ 'rebalance.drain.timeout.ms': 60_000 })['rebalance.drain.timeout.ms']).toBe(60_000);
    expect(problemsOf({ ...COORDINATOR, 'rebalance.drain.timeout.ms': 300_000 })).toEqual([
      withKeywords('rebalance.drain.timeout.ms: … less than 300000 … max.poll.interval.ms'),
    ]);
  });
});

describe("The properties of Java's consumer", () => {
  it('take effect if they have a counterpart', () => {
    const properties = {
      'enable.auto.commit': 'false',
      'max.partition.fetch.bytes': '2000000',
      'fetch.max.wait.ms': '200',
      'request.timeout.ms': '20000',
      'receive.buffer.bytes': '32768',
      'default.api.timeout.ms': '60000',
      'retry.backoff.ms': '250',
      'metadata.max.age.ms': '10000',
      'auto.offset.reset': 'earliest',
      'session.timeout.ms': '45000',
      'max.poll.interval.ms': '2147483647',
      'partition.assignment.strategy': 'org.apache.kafka.clients.consumer.RoundRobinAssignor',
    };
    expect(resolve(properties)).toMatchObject({
      'auto.commit.enable': false,
      'fetch.message.max.bytes': 2_000_000,
      'fetch.wait.max.ms': 200,
      'socket.timeout.ms': 20_000,
      'socket.receive.buffer.bytes': 32_768,
      'offsets.channel.socket.timeout.ms': 60_000,
      'refresh.leader.backoff.ms': 250,
      'offsets.channel.backoff.ms': 250,
      'rebalance.backoff.ms': 250,
      'metadata.max.age.ms': 10_000,
      'auto.offset.reset': 'smallest',
      'session.timeout.ms': 45_000,
      'max.poll.interval.ms': 2_147_483_647,
      'partition.assignment.strategy': ['roundrobin'],
    });
    expect(warnings(properties)).toEqual([]);
  });

  it('include client.dns.lookup, which causes a warning unless it is use_all_dns_ips', () => {
    expect(warnings({ 'client.dns.lookup': 'use_all_dns_ips' })).toEqual([]);
    expect(warnings({ 'client.dns.lookup': 'resolve_canonical_bootstrap_servers_only' })).toEqual([
      expect.stringContaining('always works as with use_all_dns_ips'),
    ]);
  });

  it.each([
    [undefined, 540_000],
    ['-1', -1],
    ['9223372036854775807', 2_147_483_647],
  ])('include connections.max.idle.ms, which is a long: %s', (given, ms) => {
    expect(resolve({ 'connections.max.idle.ms': given })['connections.max.idle.ms']).toBe(ms);
  });

  it('are all recognized, and only those of unsupported features cause a warning', () => {
    const alarming = JAVA_CONSUMER_PROPERTIES.filter((name) => !(name in CONFIG_TABLE) && !isJavaName(name))
      .filter((name) => warnings({ [name]: 'x' }).length > 0)
      .sort();
    expect(alarming).toEqual([
      'client.dns.lookup',
      'interceptor.classes',
      'internal.leave.group.on.close',
      'security.providers',
    ]);
    expect(alarming.filter((name) => !NOT_SUPPORTED.has(name))).toEqual([]);
  });

  it('can have the small numbers that Java accepts', () => {
    const numbers = {
      'auto.commit.interval.ms': 0,
      'retry.backoff.ms': 0,
      'metadata.max.age.ms': 0,
      'fetch.max.bytes': 0,
      'fetch.max.wait.ms': 0,
    };
    expect(resolve(numbers)).toMatchObject({
      'auto.commit.interval.ms': 1,
      'retry.backoff.ms': 1,
      'refresh.leader.backoff.ms': 1,
      'metadata.max.age.ms': 1000,
      'fetch.max.bytes': 1,
      'fetch.message.max.bytes': 1,
      'fetch.wait.max.ms': 0,
    });
  });

  it('may name the protocol of a server, if security.protocol does not contradict it', () => {
    const servers = { 'bootstrap.servers': 'SSL://h1:9093' };
    expect(resolve({ ...servers, 'security.protocol': 'SSL' })).toMatchObject(servers);
    expect(problemsOf({ ...COORDINATOR, ...servers })).toEqual([
      withKeywords('security.protocol: … PLAINTEXT … bootstrap.servers … SASL_SSL'),
    ]);
    expect(problemsOf({ ...ZOOKEEPER, ...servers })).toHaveLength(1);
  });

  it('are named in messages as they were given', () => {
    expect(problemsOf({ ...COORDINATOR, 'enable.auto.commit': 'yes' })).toEqual([
      withKeywords('enable.auto.commit: … "yes" … true or false'),
    ]);
    expect(problemsOf({ ...COORDINATOR, 'request.timeout.ms': 400 })).toEqual([
      withKeywords('request.timeout.ms: … 400 … at least 500 … fetch.max.wait.ms'),
    ]);
    expect(problemsOf({ ...ZOOKEEPER, 'request.timeout.ms': 50 })).toEqual([
      withKeywords('request.timeout.ms: … 50 … at least 100 … fetch.wait.max.ms'),
    ]);
  });

  it('for coordinator groups have no effect in ZooKeeper, with a warning', () => {
    const { config, warnings: told } = resolveConfig({
      ...ZOOKEEPER,
      'session.timeout.ms': '45000',
      'group.instance.id': '',
      'enable.auto.commit': 'false',
    });
    expect(config['zookeeper.session.timeout.ms']).toBe(6000);
    expect(config['auto.commit.enable']).toBe(false);
    expect(told).toEqual([
      withKeywords('group.instance.id … session.timeout.ms … no effect … group.membership'),
    ]);
  });
});

describe('Two names of one setting', () => {
  it('both work in both kinds of groups', () => {
    for (const group of [ZOOKEEPER, COORDINATOR]) {
      for (const name of ['auto.commit.enable', 'enable.auto.commit']) {
        const { config, warnings: told } = resolveConfig({ ...group, [name]: false });
        expect([config['auto.commit.enable'], told]).toEqual([false, []]);
      }
    }
  });

  it('in a ZooKeeper group, the name of the JVM connector wins, with a warning', () => {
    const both = { 'auto.commit.enable': false, 'enable.auto.commit': 'true' };
    const { config, warnings: told } = resolveConfig({ ...ZOOKEEPER, ...both });
    expect(config['auto.commit.enable']).toBe(false);
    expect(told).toEqual([withKeywords('enable.auto.commit … no effect … auto.commit.enable')]);
  });

  it('in a coordinator group, the name of the Java consumer wins, with a warning', () => {
    const both = { 'auto.commit.enable': true, 'enable.auto.commit': 'false' };
    expect(resolve(both)['auto.commit.enable']).toBe(false);
    expect(warnings(both)).toEqual([withKeywords('auto.commit.enable … no effect … enable.auto.commit')]);
  });

  it('cause no warning if they have the same value', () => {
    expect(warnings({ 'fetch.wait.max.ms': 50, 'fetch.max.wait.ms': ' 50' })).toEqual([]);
  });
});

describe('auto.offset.reset', () => {
  it.each([
    ['earliest', 'smallest'],
    ['smallest', 'smallest'],
    ['latest', 'largest'],
    ['largest', 'largest'],
  ])('can be %s in both kinds of groups', (given, taken) => {
    for (const group of [ZOOKEEPER, COORDINATOR]) {
      expect(resolveConfig({ ...group, 'auto.offset.reset': given }).config['auto.offset.reset']).toBe(taken);
    }
  });
});

describe('partition.assignment.strategy', () => {
  const JAVA = 'org.apache.kafka.clients.consumer.';
  const strategies = (value: unknown): readonly string[] =>
    resolve({ 'partition.assignment.strategy': value })['partition.assignment.strategy'];

  it.each<[unknown, string[]]>([
    ['range', ['range']],
    ['roundrobin, range', ['roundrobin', 'range']],
    [
      ['roundrobin', 'range'],
      ['roundrobin', 'range'],
    ],
    [`${JAVA}RoundRobinAssignor,${JAVA}RangeAssignor`, ['roundrobin', 'range']],
    [`range,${JAVA}RangeAssignor`, ['range']],
    [`${JAVA}RangeAssignor,${JAVA}CooperativeStickyAssignor`, ['range', 'cooperative-sticky']],
    [`${JAVA}StickyAssignor`, ['sticky']],
  ])('is a list in the order of preference: %j', (given, taken) => {
    expect(strategies(given)).toEqual(taken);
    expect(warnings({ 'partition.assignment.strategy': given })).toEqual([]);
  });

  it.each([
    ['com.example.Own,range', 'com.example.Own'],
    ['range,rondrobin', 'rondrobin'],
  ])('keeps the supported strategies, and warns about the others: %s', (given, missed) => {
    expect(strategies(given)).toEqual(['range']);
    expect(warnings({ 'partition.assignment.strategy': given })).toEqual([
      withKeywords(`partition.assignment.strategy: … "${missed}" … not supported`),
    ]);
  });

  it.each([
    ['cooperative-sticky', true],
    ['cooperative-sticky,range', false],
    ['sticky', false],
  ])('makes a member cooperative only if it lists no eager strategy: %s', (given, expected) => {
    expect(isCooperative(resolve({ 'partition.assignment.strategy': given }))).toBe(expected);
  });

  it('overrides rebalance.protocol, with a warning if they disagree', () => {
    const cooperative = { 'rebalance.protocol': 'cooperative' };
    expect(isCooperative(resolve(cooperative))).toBe(false);
    expect(warnings(cooperative)).toEqual([
      withKeywords('rebalance.protocol has no effect … cooperative-sticky'),
    ]);
    expect(warnings({ ...cooperative, 'partition.assignment.strategy': 'cooperative-sticky' })).toEqual([]);
  });

  it('refuses cooperative-sticky in a ZooKeeper group, and suggests rebalance.protocol', () => {
    expect(problemsOf({ ...ZOOKEEPER, 'partition.assignment.strategy': 'cooperative-sticky' })).toEqual([
      withKeywords('group.membership=coordinator … rebalance.protocol=cooperative'),
    ]);
  });

  it.each([
    ['com.example.Own', '"sticky" or "cooperative-sticky", or a list of them'],
    ['', 'expected "range", "roundrobin"'],
    [[], 'expected "range", "roundrobin"'],
    [['range', 5], 'expected "range", "roundrobin"'],
  ])('cannot be %j, which is not a list of supported strategies', (given, why) => {
    expect(problemsOf({ ...COORDINATOR, 'partition.assignment.strategy': given })).toEqual([
      expect.stringContaining(why),
    ]);
  });

  it('must be a single strategy in a ZooKeeper group', () => {
    expect(problemsOf({ ...ZOOKEEPER, 'partition.assignment.strategy': 'range,roundrobin' })).toEqual([
      withKeywords('partition.assignment.strategy: … "range,roundrobin" … "range" or "roundrobin"'),
    ]);
  });
});

function isJavaName(name: string): boolean {
  return Object.values<Setting>(CONFIG_TABLE).some(({ javaName }) => javaName === name);
}
