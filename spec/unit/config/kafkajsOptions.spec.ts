import { ConnectorError } from '../../../lib/common/errors';
import { resolveConfig } from '../../../lib/config/resolveConfig';

const REQUIRED = { 'group.membership': 'coordinator', 'bootstrap.servers': 'kafka1:9092', 'group.id': 'g' };
const LOGIN = { 'security.protocol': 'SASL_PLAINTEXT', 'sasl.mechanism': 'PLAIN' };
const USER = { 'sasl.username': 'alice', 'sasl.password': 'p4ss "word";' };

function problemsOf(settings: object): string {
  try {
    resolveConfig(settings);
  } catch (error) {
    if (ConnectorError.is(error)) return error.message;
  }
  return 'none';
}

describe("kafkajs's options", () => {
  it.each([
    ['brokers', ['kafka1:9092'], 'bootstrap.servers'],
    ['groupId', 'g', 'group.id'],
    ['fromBeginning', true, 'auto.offset.reset'],
    ['readUncommitted', true, 'isolation.level to read_uncommitted'],
    ['maxBytesPerPartition', 1, 'fetch.message.max.bytes'],
    ['maxWaitTimeInMs', 1, 'fetch.wait.max.ms'],
    ['autoCommitInterval', 1, 'auto.commit.interval.ms'],
    ['partitionsConsumedConcurrently', 3, 'concurrency'],
    ['partitionAssigners', [], 'cooperative-sticky'],
    ['sasl', false, 'sasl.username'],
  ])('cause a warning that names our equivalent: %s', (name, value, ours) => {
    const { warnings } = resolveConfig({ ...REQUIRED, [name]: value });
    expect(warnings).toEqual([expect.stringMatching(`"${name}".*${ours}`)]);
  });

  it.each(['ssl', 'sslOptions'])(
    'cause a warning that points to the trust store if TLS is on: %s',
    (name) => {
      const settings = { ...REQUIRED, 'security.protocol': 'SSL', [name]: { rejectUnauthorized: false } };
      expect(resolveConfig(settings).warnings).toEqual([expect.stringContaining('ssl.truststore.location')]);
    },
  );

  it('cause an error that suggests a coordinator group if only brokers and groupId are given', () => {
    const problems = problemsOf({ brokers: ['kafka1:9092'], groupId: 'g' });
    expect(problems).toMatch(/group\.id: is missing \(found "groupId"/);
    expect(problems).toMatch(/group\.membership=coordinator.*bootstrap\.servers.*"brokers"/);
  });

  it('cause an error if a login would be ignored; it names our settings and hides the password', () => {
    const problems = problemsOf({
      ...REQUIRED,
      sasl: { mechanism: 'plain', username: 'alice', password: 'hunter22' },
    });
    expect(problems).toMatch(/security\.protocol.*sasl\.username/);
    expect(problems).not.toContain('hunter22');
  });
});

describe('sasl.username and sasl.password', () => {
  it.each(['PLAIN', 'SCRAM-SHA-256', 'SCRAM-SHA-512'])('are the login for %s', (mechanism) => {
    expect(resolveConfig({ ...REQUIRED, ...LOGIN, ...USER, 'sasl.mechanism': mechanism })).toMatchObject({
      security: { sasl: { mechanism, username: 'alice', password: 'p4ss "word";' } },
      warnings: [],
    });
  });

  it('are overridden by sasl.jaas.config, with a warning', () => {
    const jaas =
      'org.apache.kafka.common.security.plain.PlainLoginModule required username="bob" password="x";';
    expect(resolveConfig({ ...REQUIRED, ...LOGIN, ...USER, 'sasl.jaas.config': jaas })).toMatchObject({
      security: { sasl: { username: 'bob' } },
      warnings: [expect.stringMatching(/sasl\.username.*no effect.*sasl\.jaas\.config/)],
    });
  });

  it.each([
    [{ 'sasl.password': undefined }, /sasl\.password: is missing/],
    [{ 'sasl.username': undefined }, /sasl\.username: is missing/],
    [{ 'sasl.password': 'p4ss\0' }, /sasl\.password: .*U\+0000/],
    [
      { 'sasl.mechanism': undefined, 'sasl.mechansim': 'PLAIN' },
      /sasl\.mechanism: is missing \(found "sasl\.mechansim"/,
    ],
  ])('are refused with %j', (change, problem) => {
    const problems = problemsOf({ ...REQUIRED, ...LOGIN, ...USER, ...change });
    expect(problems).toMatch(problem);
    expect(problems).not.toContain('p4ss');
  });
});
