import type { ConnectorConfig } from '../../../lib';
import { lostSessions } from '../../support/checker/excuses';
import { digestEntry, SASL_REQUIRED } from '../../support/cluster/SecuredZookeeper';
import { aclOf, useSessions, writeAfterReconnect } from '../../support/cluster/useSessions';
import { FLAWLESS, TestGroup } from '../../support/group/TestGroup';
import { LocalMember, sessionOf } from '../../support/members/LocalMember';
import { ENDLESS_WAIT, login, server, SET_ACL, useServer } from '../support/digestServer';

const { open, failureOf } = useSessions();

describe.each([
  [
    '3.8 that requires SASL',
    { kafka: '3.9.1', zookeeperProperties: SASL_REQUIRED },
    'it rejects the DIGEST-MD5 login',
  ],
  ['3.4 with SASL', { kafka: '0.8.2.2' }, 'it closed the connection during the login'],
])('ZooKeeper %s', (_name, options, rejection) => {
  useServer(options);

  it.each(['latin', 'unicode'] as const)(
    'accepts the user with a %s password, who cannot change the nodes of others',
    async (user) => {
      const owner = await open({ ...server.plain, ...login });
      await owner.create(`/${user}`, null, 'ephemeral');
      const other = await open({ ...server.plain, ...(await server.login(digestEntry(user))) });
      expect(await other.read(`/${user}`)).not.toBeNull();
      await expect(other.write(`/${user}`, Buffer.from('x'))).rejects.toMatchObject({ code: 'NO_AUTH' });
    },
  );

  it('rejects a wrong password, and the error says where to correct it', async () => {
    const wrong = await server.login(digestEntry('app', 'wrong-secret'));
    const failure = await failureOf({ ...server.plain, ...wrong, ...ENDLESS_WAIT });
    expect(failure).toMatch(new RegExp(`^NO_AUTH: .*${rejection}.*java.security.auth.login.config`));
    expect(failure).not.toContain('secret');
  });
});

describe('ZooKeeper 3.8 with TLS and optional SASL', () => {
  let tls: Partial<ConnectorConfig>;
  useServer({ kafka: '3.9.1', brokers: 1, certificate: 'server' });
  beforeAll(async () => {
    tls = await server.tls();
  });

  it('serves a group whose nodes belong to its identities, through a lost connection and an expired session', async () => {
    await using group = await TestGroup.on(server.cluster, { load: true });
    const member = await group.join({
      properties: { ...tls, ...login, 'zookeeper.session.timeout.ms': 30_000 },
    });
    await group.settle();
    const first = sessionOf(member);
    await server.cluster.dropConnection(first);
    await group.until('a new connection', () => member.eventsOf('session:connected').length > 1);
    expect(sessionOf(member)).toBe(first);
    await server.cluster.expireSession(first);
    await group.until('a new session', () => sessionOf(member) !== first);
    await group.settle();
    group.excuse(lostSessions(member));
    expect(await group.end()).toEqual(FLAWLESS);
    await group.untilStored();
    expect(await aclOf(server.cluster, `/consumers/${group.name}/offsets/${group.topic}/0`)).toEqual([
      'sasl app: 31',
      'world anyone: 1',
      'x509 CN=client of the specs: 31',
    ]);
  });

  it('lets a member log in again to commit through its lost session', async () => {
    await using group = await TestGroup.on(server.cluster, { load: true });
    const member = await group.join({ properties: { ...tls, ...login } });
    await group.settle();
    await group.whileQuiet(async () => {
      const ends = await group.ends();
      expect(await group.stored()).not.toEqual(ends);
      await server.cluster.stopZookeeper();
      await group.until('the loss', () => member.eventsOf('partitions:lost').length > 0);
      await server.cluster.startZookeeper();
      await group.untilOwned(member, group.partitions);
      expect(await group.stored()).toEqual(ends);
    });
    expect(await group.end()).toEqual(FLAWLESS);
  });

  it('makes the start of a member with a wrong password fail', async () => {
    const properties = { ...tls, ...(await server.login(digestEntry('app', 'wrong'))), ...ENDLESS_WAIT };
    const { zookeeperConnect } = server.cluster;
    const starting = LocalMember.start({ zookeeperConnect, group: 'g', topics: { t: 1 }, properties });
    await expect(starting).rejects.toMatchObject({ code: 'NO_AUTH' });
  });

  it('protects nodes with a client certificate alone', async () => {
    const session = await open({ ...tls, ...SET_ACL });
    const result = await writeAfterReconnect(session, () => server.cluster.dropConnection(session.id));
    expect(result).toBe('written');
  });
});
