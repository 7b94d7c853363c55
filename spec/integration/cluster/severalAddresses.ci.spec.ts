import { GroupAdmin } from '../../../lib/admin';
import { ADDRESSES, AddressProxies } from '../../support/names/AddressProxies';
import { StandInResolver } from '../../support/names/StandInResolver';
import { KINDS_OF_TIER } from '../support/kindsOfTier';
import { joinByName, startNamedCluster, untilCommittedAnew } from '../support/namedCluster';

describe('names with several addresses', () => {
  it('serve members and GroupAdmin if only the last one works', async () => {
    await using cluster = await startNamedCluster('3.9.1');
    cluster.become('hangs up', 'is silent');
    const members = await joinByName(cluster, KINDS_OF_TIER);
    await untilCommittedAnew(cluster, members);

    const { groups, errors } = await new GroupAdmin(cluster.settings, { logger: null }).listGroups();
    expect(errors).toEqual([]);
    expect(groups).toHaveLength(members.length);
    expect(members.flatMap((member) => member.errors)).toEqual([]);
  });

  it.each(['3.9.1', '0.8.2.2'])(
    'let members of Kafka %s move on from an address that fails',
    async (kafka) => {
      await using cluster = await startNamedCluster(kafka);
      const members = await joinByName(cluster, kafka === '3.9.1' ? KINDS_OF_TIER : ['zookeeper']);
      await untilCommittedAnew(cluster, members);

      cluster.become('hangs up', 'hangs up');
      await untilCommittedAnew(cluster, members);
      expect(members.flatMap((member) => member.errors)).toEqual([]);
    },
  );
});

describe('a GroupAdmin that reaches no broker in time', () => {
  it('names the look-up or the addresses that have taken the time, and its limit', async () => {
    await using silent = await AddressProxies.to({ host: '127.0.0.1', port: 1 }, 'is silent', 'is silent');
    using resolver = new StandInResolver();
    resolver.add('slow.test', ADDRESSES).delayMs = Infinity;
    resolver.add('silent.test', ADDRESSES.slice(0, 2));
    const servers = `slow.test:9092,silent.test:${silent.port}`;
    const admin = new GroupAdmin({ 'bootstrap.servers': servers }, { timeoutMs: 9_000 });

    const error = String(await admin.listGroups().catch((failure: unknown) => failure));
    expect(error).toContain('slow.test:9092: the look-up of its name has not finished within 3000 ms');
    for (const address of ADDRESSES.slice(0, 2))
      expect(error).toContain(`at ${address}: no response to ApiVersions v0 within 3000 ms`);
    expect(error).toMatch(/; if it is only slow, raise timeoutMs \(--timeout\)$/);
  });
});
