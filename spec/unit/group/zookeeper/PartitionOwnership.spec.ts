import { ConnectorError } from '../../../../lib/common/errors';
import { isUnbroken } from '../../../../lib/consumption/Claim';
import {
  PartitionOwnership,
  type AssignedPartition,
} from '../../../../lib/group/zookeeper/PartitionOwnership';
import { GroupPaths } from '../../../../lib/zookeeper/paths';
import { FakeSession, OWN_ID } from '../../zookeeper/support/FakeSession';

const paths = new GroupPaths('g');
const FOREIGN = '0x2';

function partitions(count: number): AssignedPartition[] {
  return Array.from({ length: count }, (_, partition) => ({ topic: 't', partition, threadId: 'g_a-0' }));
}

function make(): { fake: FakeSession; ownership: PartitionOwnership } {
  const fake = new FakeSession();
  return { fake, ownership: new PartitionOwnership(fake.session, paths, new Map(), jest.fn()) };
}

const owner = (partition: number): string => paths.owner('t', partition);

describe('a claim', () => {
  it('creates one ephemeral node with the thread id for each partition', async () => {
    const { fake, ownership } = make();
    await ownership.claim(partitions(3));
    expect([...fake.nodes]).toEqual(
      [0, 1, 2].map((p) => [owner(p), { data: Buffer.from('g_a-0'), owner: OWN_ID }]),
    );
    expect(await ownership.isIntact(partitions(3))).toBe(true);
    expect(await ownership.isIntact(partitions(2))).toBe(false);
  });

  it('creates a node again if its owner released it between our create and our read', async () => {
    const { fake, ownership } = make();
    fake.put(owner(0), 'g_b-0', FOREIGN);
    let looks = 0;
    fake.before = (request) => {
      if (request !== `read ${owner(0)}`) return;
      looks += 1;
      fake.nodes.delete(owner(0));
    };
    await ownership.claim(partitions(1));
    expect(looks).toBe(1);
    expect(fake.nodes.get(owner(0))?.owner).toBe(OWN_ID);
  });

  it('ends with a conflict if a node keeps appearing and disappearing', async () => {
    const { fake, ownership } = make();
    fake.before = (request) => {
      if (request === `create ${owner(0)}`) fake.put(owner(0), 'g_b-0', FOREIGN);
      if (request === `read ${owner(0)}`) fake.nodes.delete(owner(0));
    };
    await expect(ownership.claim(partitions(1))).rejects.toMatchObject({ code: 'REBALANCE_FAILED' });
    expect(fake.asked.length).toBeLessThan(10);
    expect(await ownership.watchConflicts()).toBe(true);
  });

  it('replaces an owner node of this session that names another thread of this member', async () => {
    const { fake, ownership } = make();
    fake.put(owner(0), 'g_a-1', OWN_ID);
    await ownership.claim(partitions(1));
    expect(fake.nodes.get(owner(0))?.data.toString()).toBe('g_a-0');
  });

  it('requests every partition even if the first one has another owner, and leaves nothing behind', async () => {
    const { fake, ownership } = make();
    fake.put(owner(0), 'g_a-0', FOREIGN);
    await expect(ownership.claim(partitions(3))).rejects.toMatchObject({
      code: 'REBALANCE_FAILED',
      context: { path: owner(0) },
    });
    expect(fake.asked).toContain(`create ${owner(2)}`);
    expect([...fake.nodes.keys()]).toEqual([owner(0)]);
  });

  it('leaves nothing behind when one request fails, and passes on its error', async () => {
    const { fake, ownership } = make();
    const refusal = new ConnectorError('NO_AUTH', 'no');
    fake.before = (request) => {
      if (request === `create ${owner(1)}`) throw refusal;
    };
    await expect(ownership.claim(partitions(3))).rejects.toBe(refusal);
    expect([...fake.nodes.keys()]).toEqual([]);
  });
});

describe('conflicting owner nodes', () => {
  it('are watched only once after a failed claim, and at most 100 of them', async () => {
    const { fake, ownership } = make();
    for (let p = 0; p < 120; p += 1) fake.put(owner(p), 'g_b-0', FOREIGN);
    await expect(ownership.claim(partitions(120))).rejects.toBeDefined();
    fake.asked.length = 0;
    expect(await ownership.watchConflicts()).toBe(false);
    expect(fake.asked.length).toBe(100);
    fake.nodes.clear();
    expect(await ownership.watchConflicts()).toBe(false);
  });
});

describe('whether somebody else has owned a partition between two claims', () => {
  /**
   * Claims a partition, releases it, lets something happen, and claims it again. Returns whether nobody else seems to
   * have owned it.
   */
  async function isKept(meanwhile: (fake: FakeSession, ownership: PartitionOwnership) => unknown) {
    const { fake, ownership } = make();
    const [before] = (await ownership.claim(partitions(1))).values();
    await ownership.release(() => true);
    await meanwhile(fake, ownership);
    const [after] = (await ownership.claim(partitions(1))).values();
    return isUnbroken(before, after);
  }

  it('is known from the watch on the released node, even after failed claims', async () => {
    expect(await isKept(() => undefined)).toBe(true);
    const failingClaims = async (fake: FakeSession, ownership: PartitionOwnership): Promise<void> => {
      fake.put(owner(1), 'g_b-0', FOREIGN);
      const fired: boolean[] = [];
      fake.after = (request) => {
        if (request === `create ${owner(0)}`) fired.push(ownership.watchFired(owner(0)));
      };
      for (let attempt = 1; attempt <= 3; attempt += 1) {
        await expect(ownership.claim(partitions(2))).rejects.toMatchObject({ code: 'REBALANCE_FAILED' });
      }
      expect(fired).toEqual([false, false, false]); // fired by our own claims, so no pause has to end
    };
    expect(await isKept(failingClaims)).toBe(true);
  });

  it('is assumed if the watch has fired, a claim finds an owner, or the connection has changed', async () => {
    expect(await isKept((_, ownership) => ownership.watchFired(owner(0)))).toBe(false);
    const conflict = async (fake: FakeSession, ownership: PartitionOwnership): Promise<void> => {
      fake.put(owner(0), 'g_b-0', FOREIGN);
      await expect(ownership.claim(partitions(1))).rejects.toMatchObject({ code: 'REBALANCE_FAILED' });
      fake.nodes.delete(owner(0));
      ownership.watchFired(owner(0));
    };
    expect(await isKept(conflict)).toBe(false);
    expect(await isKept((fake) => (fake.connection += 1))).toBe(false);
  });

  it('is known across sessions from the number of owner nodes that others have created for the topic', () => {
    const token = (othersInTopic: string | null) => ({ watched: Symbol('any'), othersInTopic });
    expect(isUnbroken(token('7: 2'), token('7: 2'))).toBe(true);
    expect(isUnbroken(token('7: 2'), token('7: 3'))).toBe(false);
    expect(isUnbroken(token(null), token(null))).toBe(false);
    expect(isUnbroken(undefined, token('7: 2'))).toBe(false);
  });
});

describe('a release', () => {
  it('ignores nodes that are gone or belong to another session, whatever they contain', async () => {
    const { fake, ownership } = make();
    await ownership.claim(partitions(3));
    fake.nodes.delete(owner(0));
    fake.put(owner(1), 'g_a-0', FOREIGN);
    expect(await ownership.isIntact(partitions(3))).toBe(false);
    await ownership.release();
    expect([...fake.nodes.keys()]).toEqual([owner(1)]);
    expect(fake.asked.filter((request) => request.startsWith('remove'))).toEqual([`remove ${owner(2)}`]);
  });

  it('is retried for the nodes that could not be deleted', async () => {
    const { fake, ownership } = make();
    await ownership.claim(partitions(2));
    fake.before = (request) => {
      if (request === `remove ${owner(0)}`) throw new ConnectorError('ZOOKEEPER_UNREACHABLE', 'no');
    };
    await expect(ownership.release()).rejects.toMatchObject({ code: 'ZOOKEEPER_UNREACHABLE' });
    expect([...fake.nodes.keys()]).toEqual([owner(0)]);
    fake.before = () => undefined;
    await ownership.release();
    expect(fake.nodes.size).toBe(0);
  });
});
