import { MAX_INT } from '../../../lib/common/delay';
import { CONFIG_TABLE } from '../../../lib/config/configTable';
import { resolveConfig } from '../../../lib/config/resolveConfig';
import type { Setting } from '../../../lib/config/settingTypes';
import { connectorErrorOf } from '../../support/connectorErrorOf';
import { keywords } from '../../support/keywords';

const REQUIRED = { 'group.id': 'g', 'zookeeper.connect': 'h1:2181' };
const TABLE = Object.entries<Setting>(CONFIG_TABLE);

/** Settings for coordinator groups are not checked in others. */
function requiredFor(name: string): object {
  const isForCoordinator = TABLE.some(
    ([other, { kinds }]) => other === name && kinds?.includes('zookeeper') === false,
  );
  const needs = TABLE.find(([other]) => other === name)?.[1].needs;
  if (needs !== undefined) return { ...REQUIRED, [needs]: true };
  return isForCoordinator
    ? { 'group.id': 'g', 'group.membership': 'coordinator', 'bootstrap.servers': 'h1:9092' }
    : REQUIRED;
}

function onlyProblemOf(name: string, value: unknown, others: object = {}): string {
  const error = connectorErrorOf(() => resolveConfig({ ...requiredFor(name), ...others, [name]: value }));
  // A password without its store, or a key without its certificate, is a second problem, which is not about the value.
  const problems = error.context.faults?.filter(
    (problem) => !/is given without|is missing, but ssl/.test(problem),
  );
  expect(problems).toHaveLength(1);
  return problems?.[0] ?? '';
}

const circular: unknown[] = [];
circular.push(circular);

/** Wrong for every setting, with the text that the message must show. */
const ALWAYS_WRONG: [got: string, value: unknown][] = [
  ['Symbol(x) (symbol)', Symbol('x')],
  ['NaN (number)', Number.NaN],
  ['1.5 (number)', 1.5],
  ['5n (bigint)', 5n],
  ['{"a":1} (object)', { a: 1 }],
  ['[1] (array)', [1]],
  ['an object', circular],
  ['an object', { toJSON: (): undefined => undefined }],
  ['a function', (): number => 5],
];

const SECRETS = TABLE.filter(
  ([name, setting]) => 'secret' in setting || /\b(security|ssl|sasl|https)\./.test(name),
).map(([name]) => name);

const values = TABLE.filter(([name]) => !SECRETS.includes(name)).flatMap(([name]) =>
  ALWAYS_WRONG.map(([got, value]) => ({ name, got, value })),
);

describe('A value of the wrong type', () => {
  it.each(values)('is refused for $name: $got', ({ name, got, value }) => {
    const problem = onlyProblemOf(name, value);
    expect(problem.startsWith(`${name}: got ${got}`)).toBe(true);
    expect(problem).toContain('expected ');
  });

  it.each(SECRETS)('is not shown for %s', (name) => {
    const isLenient = new Map(TABLE).get(name)?.isLenient;
    const complaintOf = (value: unknown): string | undefined =>
      isLenient ? resolveConfig({ ...REQUIRED, [name]: value }).warnings.at(-1) : onlyProblemOf(name, value);
    const got = ALWAYS_WRONG.map(([, value]) => complaintOf(value)?.split(/: it is not|; expected/)[0]);
    expect(got).toEqual(
      [
        'a symbol (hidden)',
        'a number (hidden)',
        'a number (hidden)',
        'a bigint (hidden)',
        'an object (hidden)',
        'an array (hidden)',
        'an array (hidden)',
        'an object (hidden)',
        'a function (hidden)',
      ].map((kind) => `${name}: got ${kind}`),
    );
  });
});

describe('null', () => {
  const names = TABLE.map(([name]) => name);
  const optional = names.filter((name) =>
    /^(zookeeper\.(ssl|sasl|client)|java\.|https\.|sasl\.(kerberos|oauth|username|password)|ssl\.(\w+\.type|enabled|cipher)|group\.(protocol|remote)|max\.poll\.records)/.test(
      name,
    ),
  );

  it.each(optional)('counts as not given for %s', (name) => {
    const configWith = (value: unknown): object =>
      resolveConfig({ ...requiredFor(name), [name]: value }).config;
    expect(configWith(null)).toEqual(configWith(undefined));
  });

  it.each(names.filter((name) => !optional.includes(name)))('is refused for %s', (name) => {
    expect(onlyProblemOf(name, null)).toContain(`${name}: got null`);
  });
});

const ints = TABLE.flatMap(([name, setting]) => {
  if (setting.type !== 'int') return [];
  return [
    {
      name,
      min: setting.min,
      raisedTo: setting.raisedTo,
      isLong: setting.isLong === true,
      mayBeBlank: setting.emptyIsUnset === true,
      isLimited: setting.below !== undefined,
      unit: setting.unit === undefined ? '' : ` (${setting.unit})`,
    },
  ];
});

const wrongInts = ints.flatMap(({ name, min, unit, isLong, mayBeBlank }) =>
  [
    min - 1,
    String(min - 1),
    ...(isLong ? [] : [MAX_INT + 1, String(MAX_INT + 1), '99999999999999999999']),
    Infinity,
    'abc',
    ...(mayBeBlank ? [] : ['', ' ']),
    '1.0',
    '1e3',
    '0x10',
    '1_000',
    '5 6',
    '10s',
    '٣',
    '--5',
    true,
  ].map((value) => ({ name, value, min, unit })),
);

describe('A number', () => {
  it.each(wrongInts)('of $name cannot be $value', ({ name, value, min, unit }) => {
    const shown = typeof value === 'string' ? JSON.stringify(value) : String(value);
    expect(onlyProblemOf(name, value)).toMatch(
      keywords(`${name}: … ${shown} (${typeof value}) … ${min} to 2147483647${unit}`),
    );
  });

  it.each(ints)('of $name can be as small as $min', ({ name, min, raisedTo }) => {
    const others = { 'fetch.wait.max.ms': 0, 'fetch.message.max.bytes': 1, 'fetch.max.bytes': 1 };
    const { config } = resolveConfig({ ...requiredFor(name), ...others, [name]: String(min) });
    expect(Object.entries(config)).toContainEqual([name, raisedTo ?? min]);
  });

  it.each(ints.filter(({ isLimited }) => !isLimited))('of $name can be as large as an int', ({ name }) => {
    const others = { 'socket.timeout.ms': MAX_INT };
    const { config } = resolveConfig({ ...requiredFor(name), ...others, [name]: MAX_INT });
    expect(Object.entries(config)).toContainEqual([name, MAX_INT]);
  });
});

describe('A boolean', () => {
  it.each(['yes', 'on', '1', '', ' ', '\u00a0true'])('cannot be the text %j', (value) => {
    expect(onlyProblemOf('auto.commit.enable', value)).toMatch(
      keywords(`auto.commit.enable: … ${JSON.stringify(value)} … true or false`),
    );
  });

  it.each(['TRUE', 'True', ' true '])('can be %j', (value) => {
    expect(
      resolveConfig({ ...REQUIRED, 'zookeeper.set.acl': 'FALSE', 'dual.commit.enabled': value }).config,
    ).toMatchObject({
      'zookeeper.set.acl': false,
      'dual.commit.enabled': true,
    });
  });

  it.each([0, 1])('cannot be the number %d', (value) => {
    expect(onlyProblemOf('auto.commit.enable', value)).toContain(
      `got ${value} (number); expected true or false`,
    );
  });
});

describe('A choice', () => {
  it.each([
    ['auto.offset.reset', 'by_duration', 'with a duration, as in "by_duration:PT1H"'],
    ['auto.offset.reset', 'BY_DURATION:P1D', 'write it in lower case'],
    ['auto.offset.reset', 'by_duration:1h', 'or "by_duration:" with an ISO 8601 duration such as'],
    ['auto.offset.reset', 'by_duration:P1W', 'a duration has only days, and after a T hours'],
    ['auto.offset.reset', 'by_duration:-PT1H', 'the duration is negative'],
    ['auto.offset.reset', 'Earliest', 'write "earliest", because'],
    ['auto.offset.reset', 'Largest', 'write "largest", because'],
    ['auto.offset.reset', 'Largest', 'expected "smallest", "largest" or "none"'],
    ['auto.offset.reset', 'largest\u00a0', 'expected "smallest", "largest" or "none"'],
    ['auto.offset.reset', '', 'expected "smallest", "largest" or "none"'],
    ['auto.offset.reset', 'constructor', 'expected "smallest", "largest" or "none"'],
    ['auto.offset.reset', true, 'got true (boolean); expected "smallest", "largest" or "none"'],
    ['partition.assignment.strategy', 'RoundRobin', 'write "roundrobin", because'],
    ['partition.assignment.strategy', 'Range', 'write "range", because'],
    ['partition.assignment.strategy', 'sticky', 'expected "range" or "roundrobin"'],
    ['partition.assignment.strategy', 5, 'expected "range" or "roundrobin"'],
    ['roundrobin.text.order', '0.10', 'expected "0.8" or "1.0"'],
    ['roundrobin.text.order', '1', 'expected "0.8" or "1.0"'],
    ['roundrobin.text.order', 0.8, 'got 0.8 (number); expected "0.8" or "1.0"'],
    ['offsets.storage', 'file', 'expected "zookeeper" or "kafka"'],
    ['offsets.storage', '', 'expected "zookeeper" or "kafka"'],
    ['offsets.storage', false, 'expected "zookeeper" or "kafka"'],
    ['security.protocol', 'TLS', 'expected "PLAINTEXT", "SSL", "SASL_PLAINTEXT" or "SASL_SSL"'],
    ['ssl.truststore.type', 'JCEKS', 'expected "JKS", "PKCS12" or "PEM"'],
    ['ssl.keystore.type', 'BCFKS', 'expected "JKS", "PKCS12" or "PEM"'],
    ['ssl.endpoint.identification.algorithm', 'LDAPS', 'expected "https" or ""'],
    ['sasl.mechanism', 'Kerberos', 'its mechanism is called GSSAPI'],
    ['sasl.mechanism', 'AWS_MSK_IAM', 'with OAUTHBEARER and the option sasl'],
    ['sasl.mechanism', 'plain', 'write "PLAIN"'],
    ['sasl.mechanism', 'Scram-Sha-256', 'write "SCRAM-SHA-256", because'],
    ['sasl.mechanism', 'SCRAM', 'got "SCRAM" (string); expected "PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512"'],
  ])('of %s cannot be %j', (name, value, why) => {
    expect(onlyProblemOf(name, value)).toContain(why);
  });
});

describe('A list of servers', () => {
  it.each([
    ['bootstrap.servers', 'sasl.jaas.config', 'user:SECRET@host:9092'],
    ['bootstrap.servers', 'sasl.jaas.config', 'h1:9092,SASL_SSL://user:SE/CR:ET@host:9092/x'],
    ['bootstrap.servers', 'sasl.jaas.config', 'h 1,user:SECRET@host'],
    ['bootstrap.servers', 'sasl.jaas.config', ['user:SECRET@host:9092']],
    ['bootstrap.servers', 'sasl.jaas.config', { user: 'SECRET@host' }],
    ['bootstrap.servers', 'sasl.jaas.config', Symbol('user:SECRET@host')],
    ['zookeeper.connect', 'zookeeper.auth', 'user:SECRET@host:2181'],
    ['zookeeper.connect', 'zookeeper.auth', ' h1:2181,user:SECRET@host/kafka'],
    ['zookeeper.connect', 'zookeeper.auth', 'zk://user:SECRET@host:2181/kafka'],
    ['zookeeper.connect', 'zookeeper.auth', 'user:SE/CRET@host:2181'],
    ['zookeeper.connect', 'zookeeper.auth', 'user:SE/CR,ET@host:2181'],
    ['zookeeper.connect', 'zookeeper.auth', 'h1:SECRET/@'],
    ['zookeeper.connect', 'zookeeper.auth', ['user:SECRET@host:2181']],
  ])('in %s never shows a user name and password, and the error points to %s', (name, right, value) => {
    const error = connectorErrorOf(() => resolveConfig({ ...REQUIRED, [name]: value }));
    expect(error.message).not.toMatch(/user:|SE\b|CR|ET@/);
    expect(error.message).toContain('(hidden)');
    const isRead = typeof value === 'string' || (Array.isArray(value) && name === 'bootstrap.servers');
    expect(error.message).toContain(isRead ? right : 'it is not a string');
  });

  it('is shown if it contains no "@"', () => {
    expect(onlyProblemOf('zookeeper.connect', ['host:2181'])).toContain(
      'got ["host:2181"] (array): it is not a string',
    );
    expect(onlyProblemOf('zookeeper.connect', 'h1:x')).toContain(
      'got "h1:x" (string): the server "h1:x" has the port "x"',
    );
  });

  it('in zookeeper.connect can have an "@" in its chroot', () => {
    const { config } = resolveConfig({ ...REQUIRED, 'zookeeper.connect': 'h1:2181/kafka@home' });
    expect(config['zookeeper.connect']).toBe('h1:2181/kafka@home');
  });
});

describe('A name', () => {
  it.each([
    ['group.id', '', 'it is empty'],
    ['group.id', '.', 'cannot be the name of a ZooKeeper node'],
    ['group.id', '..', 'cannot be the name of a ZooKeeper node'],
    ['group.id', 'a:b', 'the character ":"'],
    ['group.id', 'a/b', 'the character "/"'],
    ['group.id', ' ', 'it is empty'],
    ['group.id', 'g h', 'the character U+0020'],
    ['group.id', 'g\nh', 'the character U+000A'],
    ['group.id', 'g\u00a0', 'the character U+00A0'],
    ['group.id', 'größe', 'the character "ö"'],
    ['group.id', 'g😀', 'the character "😀"'],
    ['group.id', 'g'.repeat(32_768), 'the limit is 32767'],
    ['group.id', 5, 'it is not a string'],
    ['group.id', true, 'it is not a string'],
    ['client.id', 'a:b', 'the character ":"'],
    ['client.id', 'ü', 'the character "ü"'],
    ['client.id', 'c'.repeat(32_768), 'the limit is 32767'],
    ['client.id', 5, 'it is not a string'],
    ['consumer.id', '', 'it is empty'],
    ['consumer.id', 'a/b', 'the character "/"'],
    ['consumer.id', 'a\u0000b', 'the character U+0000'],
    ['consumer.id', 'a😀', 'the character "😀"'],
    ['consumer.id', '\ud800', 'the character U+D800'],
    ['consumer.id', '\n', 'it is empty'],
    ['consumer.id', '\u00a0a', 'it starts or ends with whitespace'],
    ['consumer.id', 'a\u3000', 'it starts or ends with whitespace'],
    ['consumer.id', 'c'.repeat(32_768), 'the limit is 32767'],
    ['consumer.id', 5, 'it is not a string'],
    ['zookeeper.connect', '', 'it is empty'],
    ['zookeeper.connect', '::1:2181', 'IPv6'],
    ['zookeeper.connect', 'h:x', 'port "x"'],
    ['zookeeper.connect', true, 'it is not a string'],
    ['ssl.truststore.location', '', 'it is empty'],
    ['ssl.truststore.location', 'a\0b', 'U+0000'],
    ['ssl.truststore.certificates', ' ', 'it is empty'],
    ['ssl.keystore.location', '', 'it is empty'],
    ['ssl.keystore.key', '', 'it is empty'],
    ['ssl.keystore.certificate.chain', '', 'it is empty'],
    ['ssl.enabled.protocols', ',', 'a name is missing'],
    ['ssl.cipher.suites', 'TLS_X', 'does not support the cipher suite "TLS_X"'],
    ['bootstrap.servers', 'h', 'has no port'],
    ['zookeeper.auth', 'x', '"digest:"'],
    ['sasl.jaas.config', '', 'it is empty'],
  ])('of %s cannot be %j', (name, value, why) => {
    const protocol = name.startsWith('ssl.') ? 'SSL' : name.startsWith('sasl.') ? 'SASL_SSL' : 'PLAINTEXT';
    expect(onlyProblemOf(name, value, { 'security.protocol': protocol })).toContain(why);
  });

  it.each([
    ['group.id', 'A-z_0.9'],
    ['group.id', '...'],
    ['client.id', '.'],
    ['client.id', ''],
    ['consumer.id', 'host:1234'],
    ['consumer.id', 'a b-ü'],
    ['consumer.id', '..'],
  ])('of %s can be %j', (name, value) => {
    expect(Object.entries(resolveConfig({ ...REQUIRED, [name]: value }).config)).toContainEqual([
      name,
      value,
    ]);
  });

  it('is shortened in the message', () => {
    expect(onlyProblemOf('group.id', ':'.repeat(5000)).length).toBeLessThan(400);
  });
});

describe('A text with spaces around it', () => {
  it.each([
    ['group.id', ' g\n', 'g'],
    ['client.id', '\tc ', 'c'],
    ['client.id', ' ', ''],
    ['consumer.id', ' a b ', 'a b'],
    ['zookeeper.connect', ' h1:2181 ', 'h1:2181'],
    ['auto.commit.enable', 'false ', false],
    ['auto.offset.reset', ' smallest', 'smallest'],
    ['offsets.storage', 'Kafka\r', 'kafka'],
    ['fetch.wait.max.ms', ' 50\t', 50],
  ])('is trimmed, as in later JVM releases: %s, %j', (name, value, taken) => {
    const { config } = resolveConfig({ ...REQUIRED, [name]: value });
    expect(Object.entries(config)).toContainEqual([name, taken]);
  });

  it('is not trimmed if it is a secret', () => {
    const { config } = resolveConfig({ ...REQUIRED, 'zookeeper.auth': 'digest:u:p ' });
    expect(config['zookeeper.auth']).toBe('digest:u:p ');
  });
});

describe('A comment after a value', () => {
  it.each([
    ['zookeeper.connect', 'h1:2181/kafka # prod'],
    ['zookeeper.connect', 'h1:2181/kafka #prod'],
    ['zookeeper.connect', 'h1:2181 # prod'],
    ['group.id', 'billing # ours'],
    ['fetch.min.bytes', '5 # bytes'],
    ['auto.commit.enable', 'false\t# by hand'],
    ['auto.offset.reset', 'smallest # all'],
  ])('is named as the mistake in %s=%s', (name, value) => {
    expect(onlyProblemOf(name, value)).toMatch('comment on a separate line');
  });

  it('starts only after a space, and not in a password', () => {
    const settings = { 'zookeeper.connect': 'h1/kafka#1', 'zookeeper.auth': 'digest:u:p # q' };
    expect(resolveConfig({ ...REQUIRED, ...settings }).config).toMatchObject(settings);
  });
});

describe('Quotes around a value', () => {
  it.each(['"PLAIN"', "'PLAIN'"])('are named as the mistake: %s', (value) => {
    expect(onlyProblemOf('sasl.mechanism', value)).toMatch('remove the quotes');
  });
});
