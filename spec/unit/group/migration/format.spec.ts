// Members of other releases read these bytes, so they must not change.
import { decodeReport, encodeReport } from '../../../../lib/group/coordinator/classic/partitionReportFormat';
import {
  consumerIdIn,
  phaseInMetadata,
  PHASE_METADATA,
  withConsumerId,
} from '../../../../lib/group/migration/migrationMetadata';
import { MigrationNodes } from '../../../../lib/group/migration/MigrationNodes';
import { OwnerLocks } from '../../../../lib/group/migration/OwnerLocks';
import { encodeSubscription } from '../../../../lib/kafka/protocol/consumerProtocol';
import { setUpClient } from '../../../../lib/setUpClient';
import type { EmbeddedCluster } from '../../../../lib/testing';
import { startCluster } from '../../../support/cluster/startCluster';
import { SHORT_SESSIONS } from '../../../support/cluster/TestCluster';
import { ZookeeperAdmin } from '../../../support/cluster/ZookeeperAdmin';
import { containing } from '../../../support/zkconsumer';

describe('the ZooKeeper nodes of a migration', () => {
  const STATE = '/consumers/g/migration';
  let cluster: EmbeddedCluster;
  let zookeeper: ZookeeperAdmin;
  let nodes: MigrationNodes;

  beforeEach(async () => {
    cluster = await startCluster({ brokers: 0, zookeeperProperties: SHORT_SESSIONS });
    zookeeper = await ZookeeperAdmin.connect(cluster.zookeeperConnect);
    const settings = { 'group.id': 'g', 'zookeeper.connect': cluster.zookeeperConnect };
    const { openSession, logger } = setUpClient(settings, { logger: null });
    nodes = new MigrationNodes(
      await openSession({ logger, onWatch: jest.fn(), onState: jest.fn() }, null),
      'g',
    );
    await nodes.create('both');
  });

  afterEach(async () => {
    await nodes.session.close();
    await zookeeper.close();
    await cluster.stop();
  });

  /** The text of each node from this one down, and whether it is ephemeral. */
  async function below(root: string): Promise<[string, string, boolean][]> {
    return Promise.all(
      Array.from(await zookeeper.tree(root), async ([path, text]): Promise<[string, string, boolean]> => {
        return [path, text, (await zookeeper.get(path))?.ephemeralOwner !== '0x0'];
      }),
    );
  }

  it('have the expected bytes for the state, a member and the migration controller', async () => {
    await nodes.announce({ store: 'kafka', problem: 'no "right"', isPermanent: true });
    await nodes.claimController();
    await nodes.tell('the members');
    expect(nodes.session.id).toMatch(/^0x[1-9a-f][0-9a-f]*$/);
    expect(await below(STATE)).toEqual([
      [
        STATE,
        '{"version":1,"phase":"zookeeper","goal":"zookeeper","store":"both","home":"both","calledOff":null}',
        false,
      ],
      [`${STATE}/members`, '', false],
      [
        `${STATE}/members/${nodes.session.id}`,
        '{"version":1,"store":"kafka","problem":"no \\"right\\"","isPermanent":true}',
        true,
      ],
      [`${STATE}/steward`, 'the members', true],
    ]);
  });

  it('have the expected bytes for a partition lock', async () => {
    await new OwnerLocks(nodes.session, nodes.paths).lock([{ topic: 't', partition: 3 }]);
    expect(await below('/consumers/g/owners/t/3')).toEqual([
      ['/consumers/g/owners/t/3', 'coordinator', false],
      ['/consumers/g/owners/t/3/locked', '', false],
    ]);
  });

  it.each([
    'zookeeper',
    'preparing',
    'joining',
    'switching',
    'coordinator',
    'finished',
    'returning',
    'unlocking',
    'leaving',
    'restoring',
  ])('are read in the phase %s, also with an unknown field', async (phase) => {
    const state = { phase, goal: 'coordinator', store: 'zookeeper', home: 'kafka', calledOff: 'why' };
    await zookeeper.set(STATE, JSON.stringify({ later: [], ...state, version: 1 }));
    expect(await nodes.read()).toEqual({ ...state, nodeVersion: 1 });
  });

  it.each([
    [{ version: 2 }, 'from a later release: "version" must be 1'],
    [{ phase: 'later' }, 'from a later release: "phase" must be zookeeper or'],
    [{ store: undefined }, 'from a later release: "store" must be'],
  ])('are refused with %o in the state, and stay as they are', async (change, reason) => {
    const text = JSON.stringify({
      version: 1,
      phase: 'joining',
      goal: 'coordinator',
      store: 'kafka',
      home: 'kafka',
      ...change,
    });
    await zookeeper.set(STATE, text);
    await nodes.create('zookeeper');
    await expect(nodes.read()).rejects.toMatchObject({
      code: 'MIGRATION_BLOCKED',
      message: containing(reason),
      context: { path: STATE },
    });
    expect(await below(STATE)).toEqual([[STATE, text, false]]);
  });

  it('are rejected if the node of a member has a later format version', async () => {
    const readiness = `${STATE}/members/${zookeeper.sessionId}`;
    await Promise.all([zookeeper.mkdirp(`${STATE}/members`), zookeeper.mkdirp('/consumers/g/ids')]);
    await zookeeper.create(readiness, '{"version":2,"store":"both","isPermanent":false}', {
      ephemeral: true,
    });
    await zookeeper.create('/consumers/g/ids/g_a', '{}', { ephemeral: true });
    await expect(nodes.members()).rejects.toMatchObject({
      code: 'MIGRATION_BLOCKED',
      context: { path: readiness },
    });
  });
});

describe('the phase metadata of offsets', () => {
  it('has the expected text', () => {
    expect(PHASE_METADATA).toEqual({ coordinator: 'migration:coordinator', finished: 'migration:finished' });
  });

  it.each([
    [['', 'migration:coordinator'], 'coordinator'],
    [['migration:coordinator', 'migration:finished'], 'finished'],
    [['', 'coordinator', 'migration:later'], null],
  ])('%j show the phase %s', (texts, phase) => {
    expect(phaseInMetadata(texts.map((metadata) => ({ metadata })))).toBe(phase);
  });
});

describe("the member's name in its subscription", () => {
  const subscription = (userData: string): Buffer =>
    encodeSubscription({ topics: ['t'], userData: Buffer.from(userData) }, 0);

  it('has the expected bytes, alone and after a partition report, which stays readable', () => {
    const report = { known: new Map([['t', 2]]), hasJoinedBefore: true };
    const [alone, both] = [
      withConsumerId(Buffer.alloc(0), 'g_a'),
      withConsumerId(encodeReport(report), 'g_a'),
    ];
    expect(String(alone)).toBe('{"migrating":"g_a"}');
    expect(String(both)).toBe('{"isExperienced":true,"knownPartitions":{"t":2},"migrating":"g_a"}');
    expect([decodeReport(alone), decodeReport(both)]).toEqual([null, report]);
  });

  it.each([
    ['range', '{"migrating":"g_a","later":1}', 'g_a'],
    ['cooperative-sticky', '\0\0\0\x07{"migrating":"g_a"}', 'g_a'],
    ['cooperative-sticky', '\0\0\0\x07', null],
    ['range', '', null],
    ['range', '{"migrating":1}', null],
    ['range', 'of another client', null],
  ])('with %s and the user data %j is %s', (strategy, userData, name) => {
    expect(consumerIdIn(strategy, subscription(userData))).toBe(name);
  });
});
