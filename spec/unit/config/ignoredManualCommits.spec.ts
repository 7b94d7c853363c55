import { GroupAdmin } from '../../../lib/admin';
import { resolveConfig } from '../../../lib/config/resolveConfig';
import { connectorErrorOf } from '../../support/connectorErrorOf';
import { withKeywords } from '../../support/keywords';

const ZOOKEEPER = { 'group.id': 'g', 'zookeeper.connect': 'h1:2181' };
const COORDINATOR = { 'group.id': 'g', 'bootstrap.servers': 'h1:9092', 'group.membership': 'coordinator' };
const CONDITION = 'false if the program commits … true if it does not';

const problemsOf = (settings: object): unknown =>
  connectorErrorOf(() => resolveConfig(settings)).context.faults;

describe.each([
  ['a ZooKeeper group', ZOOKEEPER, 'auto.commit.enable', 'enable.auto.commit'],
  ['a coordinator group', COORDINATOR, 'enable.auto.commit', 'auto.commit.enable'],
])('a request for manual commits in %s', (_, group, winner, loser) => {
  describe.each([
    ['autoCommit', false],
    ['autocommit', false],
    ['auto.commit', 'false'],
    ['auto-commit', 'false'],
    ['KAFKA_AUTO_COMMIT', 'false'],
    ['enable.auto.comit', 'false'],
    ['consumer.enable.auto.commit', 'false'],
    ['spring.kafka.consumer.enable-auto-commit', 'False '],
    ['enable.auto.offset.store', 'false'],
  ])('under the unknown name %s', (name, value) => {
    it('is refused, and the error says when false is right', () => {
      expect(problemsOf({ ...group, [name]: value })).toEqual([
        withKeywords(`"${name}": is false … no effect … expected ${winner} … ${CONDITION}`),
      ]);
    });

    it.each([true, false])('only causes a warning beside the setting with %s', (isAutomatic) => {
      for (const setting of [winner, loser]) {
        const { config, warnings } = resolveConfig({ ...group, [name]: value, [setting]: isAutomatic });
        expect(config['auto.commit.enable']).toBe(isAutomatic);
        expect(warnings).toEqual([withKeywords(`"${name}" is unknown`)]);
      }
    });
  });

  it('is refused if the other name of the setting overrides it', () => {
    expect(problemsOf({ ...group, [winner]: 'true', [loser]: false })).toEqual([
      withKeywords(`${loser}: is false … ${winner} is true … expected both … ${CONDITION}`),
    ]);
  });
});

it.each([
  { autoCommit: true },
  { autoCommit: '' },
  { 'enable.auto.offset.store': 'true' },
  { 'spring.datasource.hikari.auto-commit': 'false' },
  { 'db.autocommit': false, 'jdbc.auto.commit': 'false', DB_AUTO_COMMIT: 'false' },
  { 'external.enable.auto.commit': 'false' },
  { 'allow.auto.create.topics': 'false' },
])('%j is no request for manual commits', (property) => {
  expect(resolveConfig({ ...COORDINATOR, ...property }).config['auto.commit.enable']).toBe(true);
});

it('autoCommit: false is accepted without a group.id, where nothing is committed', () => {
  const settings = { 'bootstrap.servers': 'h1:9092', 'group.membership': 'none', autoCommit: false };
  expect(resolveConfig(settings).config['auto.commit.enable']).toBe(false);
});

it.each([{ 'zookeeper.connect': '127.0.0.1:1' }, { 'bootstrap.servers': '127.0.0.1:1' }])(
  'GroupAdmin with %j accepts any request for manual commits',
  (address) => {
    const settings = {
      ...address,
      autoCommit: 'false',
      'auto.commit.enable': false,
      'enable.auto.commit': true,
    };
    expect(() => new GroupAdmin(settings, { logger: null })).not.toThrow();
  },
);
