import { createContext, runInContext } from 'node:vm';

import { CONFIG_SUBJECTS, CONFIG_TABLE } from '../../../lib/config/configTable';
import type { ConnectorConfig } from '../../../lib/config/ConnectorConfig';
import { resolveConfig, type ResolvedConfig } from '../../../lib/config/resolveConfig';
import { connectorErrorOf } from '../../support/connectorErrorOf';
import { keywords, withKeywords } from '../../support/keywords';

const REQUIRED: ConnectorConfig = { 'group.id': 'g', 'zookeeper.connect': 'h1:2181/kafka' };
const resolve = (settings: object): ResolvedConfig => resolveConfig({ ...REQUIRED, ...settings }).config;
const warnings = (settings: object): string[] => resolveConfig({ ...REQUIRED, ...settings }).warnings;
const problemsOf = (input: unknown): readonly string[] =>
  connectorErrorOf(() => resolveConfig(input)).context.faults ?? [];

describe('resolveConfig', () => {
  it('fills in the defaults', () => {
    const { config, ...rest } = resolveConfig(REQUIRED);
    expect(rest).toEqual({ security: { protocol: 'PLAINTEXT' }, zookeeper: {}, warnings: [] });
    // Settings without a default would clutter the diff of a failure.
    const defined = Object.entries(config).filter(([, value]) => value !== undefined);
    expect(Object.fromEntries(defined)).toEqual({
      given: new Set(Object.keys(REQUIRED)),
      ignored: new Set(),
      'group.id': 'g',
      'group.membership': 'zookeeper',
      'group.protocol': 'classic',
      'session.timeout.ms': 45_000,
      'heartbeat.interval.ms': 3000,
      'max.poll.interval.ms': 300_000,
      'max.poll.records': 1000,
      'client.id': 'g',
      'exclude.internal.topics': true,
      'zookeeper.connect': 'h1:2181/kafka',
      'zookeeper.session.timeout.ms': 6000,
      'zookeeper.connection.timeout.ms': 6000,
      'zookeeper.sync.time.ms': 2000,
      'zookeeper.set.acl': false,
      'zookeeper.ssl.client.enable': false,
      'zookeeper.ssl.enabled.protocols': 'TLSv1.2,TLSv1.3',
      'zookeeper.ssl.endpoint.identification.algorithm': 'https',
      'zookeeper.sasl.client': true,
      'zookeeper.sasl.clientconfig': 'Client',
      'zookeeper.sasl.client.username': 'zookeeper',
      'socket.timeout.ms': 30_000,
      'socket.receive.buffer.bytes': 65_536,
      'fetch.message.max.bytes': 1_048_576,
      'fetch.max.bytes': 52_428_800,
      'num.consumer.fetchers': 1,
      'fetch.min.bytes': 1,
      'fetch.wait.max.ms': 100,
      'isolation.level': 'read_committed',
      'queued.max.message.chunks': 2,
      'queued.max.bytes': 268_435_456,
      'retry.backoff.ms': 100,
      'refresh.leader.backoff.ms': 200,
      'consumer.timeout.ms': -1,
      'connections.max.idle.ms': 540_000,
      'auto.commit.enable': true,
      'auto.commit.interval.ms': 60_000,
      'auto.offset.reset': 'smallest',
      'offsets.storage': 'zookeeper',
      'dual.commit.enabled': false,
      'offsets.channel.backoff.ms': 1000,
      'offsets.channel.socket.timeout.ms': 10_000,
      'offsets.commit.max.retries': 5,
      'rebalance.max.retries': 4,
      'rebalance.backoff.ms': 2000,
      'metadata.max.age.ms': 30_000,
      'partition.assignment.strategy': ['range'],
      'rebalance.protocol': 'eager',
      'roundrobin.text.order': '0.8',
      'rebalance.drain.timeout.ms': 25_000,
      'security.protocol': 'PLAINTEXT',
      'sasl.oauthbearer.header.urlencode': false,
      'ssl.enabled.protocols': 'TLSv1.2,TLSv1.3',
      'ssl.endpoint.identification.algorithm': 'https',
    });
  });

  it('returns every setting of CONFIG_TABLE', () => {
    expect(Object.keys(resolve({})).sort()).toEqual(
      [...Object.keys(CONFIG_TABLE), 'given', 'ignored'].sort(),
    );
    expect(CONFIG_SUBJECTS.flatMap(({ settings }) => Object.keys(settings))).toEqual(
      Object.keys(CONFIG_TABLE),
    );
    expect(Object.isFrozen(resolve({}))).toBe(true);
  });

  it('accepts typed values and the text from a properties file', () => {
    const typed = { 'auto.commit.enable': false, 'fetch.wait.max.ms': 50, 'consumer.timeout.ms': -1 };
    const text = { 'auto.commit.enable': 'false', 'fetch.wait.max.ms': ' 50\t', 'consumer.timeout.ms': '-1' };
    expect(resolve(text)).toEqual(resolve(typed));
    expect(resolve({ 'consumer.timeout.ms': '+5' })['consumer.timeout.ms']).toBe(5);
    expect(Object.is(resolve({ 'fetch.min.bytes': '-0' })['fetch.min.bytes'], 0)).toBe(true);
    expect(resolve({ 'offsets.storage': 'ZooKeeper' })['offsets.storage']).toBe('zookeeper');
    expect(resolve({ 'security.protocol': 'plaintext' })['security.protocol']).toBe('PLAINTEXT');
  });

  it('can take a default from another setting', () => {
    const config = resolve({ 'zookeeper.session.timeout.ms': 9000, 'zookeeper.sync.time.ms': '2500' });
    expect(config['zookeeper.connection.timeout.ms']).toBe(9000);
    expect(config['rebalance.backoff.ms']).toBe(2500);
    expect(resolve({ 'zookeeper.sync.time.ms': 0 })['rebalance.backoff.ms']).toBe(1);
    expect(resolve({ 'client.id': '' })['client.id']).toBe('');
  });

  it('commits to both storages by default if offsets are stored in Kafka', () => {
    const kafka = { 'offsets.storage': 'KAFKA' };
    expect(resolve(kafka)['offsets.storage']).toBe('kafka');
    expect(resolve(kafka)['dual.commit.enabled']).toBe(true);
    expect(resolve({ ...kafka, 'dual.commit.enabled': 'false' })['dual.commit.enabled']).toBe(false);
  });

  it('raises the default of fetch.max.bytes with fetch.message.max.bytes', () => {
    expect(resolve({ 'fetch.message.max.bytes': 60_000_000 })['fetch.max.bytes']).toBe(60_000_000);
    expect(resolve({ 'fetch.message.max.bytes': 1000 })['fetch.max.bytes']).toBe(52_428_800);
    expect(problemsOf({ ...REQUIRED, 'fetch.max.bytes': 1000 })).toEqual([
      withKeywords('fetch.max.bytes: … 1000 … at least 1048576 … fetch.message.max.bytes'),
    ]);
  });

  it('refuses a given or default socket.timeout.ms below fetch.wait.max.ms', () => {
    expect(problemsOf({ ...REQUIRED, 'socket.timeout.ms': '99' })).toEqual([
      withKeywords('socket.timeout.ms: … "99" … at least 100 … fetch.wait.max.ms'),
    ]);
    expect(problemsOf({ ...REQUIRED, 'fetch.wait.max.ms': 30_001 })).toEqual([
      withKeywords('socket.timeout.ms: … default … at least 30001 … fetch.wait.max.ms'),
    ]);
    expect(resolve({ 'socket.timeout.ms': 100 })['socket.timeout.ms']).toBe(100);
  });

  it('treats undefined as not given', () => {
    expect(resolve({ 'consumer.id': undefined, 'socket.timeout.ms': undefined })['socket.timeout.ms']).toBe(
      30_000,
    );
    expect(problemsOf({ ...REQUIRED, 'group.id': undefined })).toEqual([
      expect.stringContaining('group.id: is missing'),
    ]);
  });

  it('reports all problems at once, each on a separate line', () => {
    const error = connectorErrorOf(() =>
      resolveConfig({
        'group.id': 'a b',
        'zookeeper.connect': 'h1:1/a,h2:1/a',
        'num.consumer.fetchers': 0,
        'auto.offset.reset': 'error',
      }),
    );
    expect(error.code).toBe('CONFIG_INVALID');
    expect(error.retriable).toBe(false);
    expect(error.message.split('\n')).toEqual([
      withKeywords('invalid'),
      ...(error.context.faults ?? []).map((problem) => `- ${problem}`),
    ]);
    expect(error.context.faults?.map((problem) => problem.split(':', 1)[0])).toEqual([
      'group.id',
      'zookeeper.connect',
      'num.consumer.fetchers',
      'auto.offset.reset',
    ]);
  });

  it('shows the correct form of a connect string with a repeated chroot', () => {
    expect(problemsOf({ ...REQUIRED, 'zookeeper.connect': 'h1:1/a,h2:1/a' })[0]).toContain('"h1:1,h2:1/a"');
  });

  it('points to a misspelt name if a required setting is missing', () => {
    expect(problemsOf({ groupId: 'g', 'zookeeper.conect': 'h' })).toEqual([
      expect.stringContaining('group.id: is missing (found "groupId" instead)'),
      expect.stringContaining('zookeeper.connect: is missing (found "zookeeper.conect" instead)'),
    ]);
  });
});

describe('An input that is not a plain object', () => {
  it('is named if it is a Map', () => {
    expect(() => resolveConfig(new Map(Object.entries(REQUIRED)))).toThrow(/a Map.*Object\.fromEntries/);
  });

  it.each([
    ['undefined', undefined],
    ['null', null],
    ['an array', [REQUIRED]],
    ['a text', 'group.id=g'],
    ['a number', 5],
    ['a symbol', Symbol('x')],
    ['a bigint', 5n],
    ['a function', () => REQUIRED],
    ['a map', new Map(Object.entries(REQUIRED))],
    ['an instance of a class', new Date(0)],
    ['a circular array', [[]].map((_, __, all) => all)],
    [
      'a proxy that throws',
      new Proxy(
        {},
        {
          ownKeys: () => {
            throw new TypeError('no');
          },
        },
      ),
    ],
    [
      'a getter that throws',
      {
        get 'group.id'(): string {
          throw new TypeError('no');
        },
      },
    ],
  ])('is refused: %s', (_what, input) => {
    expect(problemsOf(input)).toEqual([expect.stringMatching(/^The settings(: got | cannot be read: )/)]);
  });

  it.each([
    ['a text', 'sasl.jaas.config=secret'],
    ['an array', [{ 'sasl.jaas.config': 'secret' }]],
    ['an instance of a class', new Map(Object.entries({ 'sasl.jaas.config': 'secret' }))],
    ['an instance with fields', Object.assign(new Date(0), { password: 'secret', toJSON: undefined })],
  ])('is not shown, because it may contain passwords: %s', (_what, input) => {
    expect(problemsOf(input).join()).not.toContain('secret');
  });

  it('can have no prototype, or one from another realm', () => {
    const bare = Object.assign(Object.create(null) as object, REQUIRED);
    const foreign: unknown = runInContext(`(${JSON.stringify(REQUIRED)})`, createContext());
    expect(resolveConfig(bare).config['group.id']).toBe('g');
    expect(resolveConfig(foreign).config['group.id']).toBe('g');
  });

  it('does not provide settings through its prototype', () => {
    const parsed: unknown = JSON.parse('{"__proto__":{"group.id":"g"},"zookeeper.connect":"h"}');
    expect(problemsOf(parsed)).toEqual([expect.stringContaining('group.id: is missing')]);
  });
});

describe('zookeeper.set.acl', () => {
  it('requires zookeeper.auth', () => {
    expect(problemsOf({ ...REQUIRED, 'zookeeper.set.acl': 'true' })).toEqual([
      expect.stringMatching(/^zookeeper\.set\.acl: is true, but zookeeper\.auth is missing/),
    ]);
    const config = resolve({ 'zookeeper.set.acl': true, 'zookeeper.auth': 'digest:u:p:q' });
    expect(config['zookeeper.set.acl']).toBe(true);
    expect(config['zookeeper.auth']).toBe('digest:u:p:q');
  });

  it('causes no second problem if zookeeper.auth is wrong', () => {
    expect(problemsOf({ ...REQUIRED, 'zookeeper.set.acl': true, 'zookeeper.auth': 'u:p' })).toEqual([
      withKeywords('zookeeper.auth: … (hidden) … "digest:"'),
    ]);
  });
});

describe('Warnings', () => {
  it.each(['mirror.topics.whitelist', 'mirror.consumer.numthreads', 'ssl.protocol', 'sasl.login.class'])(
    'report that %s is not supported',
    (name) => {
      expect(warnings({ [name]: 'x' })).toEqual([withKeywords(`"${name}" … not supported`)]);
    },
  );

  it.each([
    ['auto.comit.enable', 'auto.commit.enable'],
    ['auto.commit.enabled', 'auto.commit.enable'],
    ['enable.auto.comit', 'enable.auto.commit'],
    ['fetch.maxwait.ms', 'fetch.max.wait.ms'],
    ['ssl.trustore.location', 'ssl.truststore.location'],
    ['sasl.mechanisms', 'sasl.mechanism'],
    ['bootstrapServers', 'bootstrap.servers'],
    ['clientId', 'client.id'],
    ['client_id', 'client.id'],
    ['ZOOKEEPER.SESSION.TIMEOUT.MS', 'zookeeper.session.timeout.ms'],
  ])('suggest a setting for an unknown name: %s, %s', (name, meant) => {
    const warning = `"${name}" … unknown … "${meant}"`;
    expect(warnings({ [name]: 'x' })).toEqual([withKeywords(warning)]);
  });

  it("name the replacements for kafka-node's options, and the values that they take", () => {
    const options = {
      host: 'h',
      autoCommit: true,
      fromOffset: 'earliest',
      outOfRangeOffset: 'earliest',
      sessionTimeout: 9000,
      encoding: 'utf8',
    };
    expect(warnings(options)).toEqual([
      withKeywords('"zookeeper.connect" … host1:port1'),
      withKeywords('"auto.commit.enable" … true or false'),
      withKeywords('"auto.offset.reset" … "smallest" … "earliest"'),
      withKeywords('"outOfRangeOffset" … Did you mean "auto.offset.reset"'),
      withKeywords('session.timeout.ms … zookeeper.session.timeout.ms'),
      expect.stringContaining('valueDecoder: decoders.utf8'),
    ]);
    expect(problemsOf({ host: 'h', groupId: 'g' })).toEqual([
      expect.stringContaining('group.id: is missing (found "groupId" instead)'),
      expect.stringContaining('zookeeper.connect: is missing (found "host" instead)'),
    ]);
  });

  it('list at most 100 unknown names, and count the rest', () => {
    const input = Object.fromEntries(Array.from({ length: 103 }, (_, n) => [`no.such.property.${n}`, 'x']));
    const all = warnings(input);
    expect(all).toHaveLength(101);
    expect(all.at(-1)).toMatch(keywords('3 more'));
  });

  it.each(['x', '', 'constructor', '__proto__', 'toString', 'acks'])('suggest nothing for %j', (name) => {
    const input: unknown = JSON.parse(`{"${name}":1,"group.id":"g","zookeeper.connect":"h"}`);
    const all = resolveConfig(input).warnings;
    expect(all).toEqual([withKeywords(`${JSON.stringify(name)} … unknown`)]);
    expect(all.join()).not.toContain('Did you mean');
  });

  it('ignore names that start with external, and show no values of unknown properties', () => {
    expect(warnings({ 'external.x': 1, externals: 2 })).toEqual([]);
    expect(warnings({ 'sasl.passphrase': 'secret' }).join()).not.toContain('secret');
  });

  it('report that dual.commit.enabled has no effect if offsets.storage is zookeeper', () => {
    const both = { 'dual.commit.enabled': 'true' };
    expect(warnings(both)).toEqual([
      expect.stringMatching(/^dual\.commit\.enabled has no effect: offsets\.storage is zookeeper/),
    ]);
    expect(warnings({ ...both, 'offsets.storage': 'kafka' })).toEqual([]);
    expect(warnings({ 'dual.commit.enabled': false })).toEqual([]);
    expect(warnings({ 'offsets.storage': 'kafka' })).toEqual([]);
  });

  it('report that roundrobin.text.order has no effect with range', () => {
    const order = { 'roundrobin.text.order': '0.8' };
    expect(warnings(order)).toEqual([
      expect.stringMatching(
        /^roundrobin\.text\.order has no effect: partition\.assignment\.strategy is range/,
      ),
    ]);
    expect(warnings({ ...order, 'partition.assignment.strategy': 'roundrobin' })).toEqual([]);
    expect(warnings({ 'partition.assignment.strategy': 'roundrobin' })).toEqual([]);
  });
});

it.each([
  ['beginning', 'earliest'],
  ['end', 'latest'],
  ['error', 'none'],
])("librdkafka's auto.offset.reset=%s is refused with the advice to write %s", (word, ours) => {
  expect(() => resolveConfig({ ...REQUIRED, 'auto.offset.reset': word })).toThrow(
    `got "${word}" (string): write "${ours}"`,
  );
});
