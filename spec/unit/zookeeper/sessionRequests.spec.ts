import { silentLogger } from '../../../lib/common/logger';
import { ZookeeperSession } from '../../../lib/zookeeper/ZookeeperSession';
import { WAIT_LIMIT_MS } from '../../support/waitFor';
import { FakeZookeeper, OP } from './support/FakeZookeeper';

it('sends no change if the session is lost during its check, although the connection is still open', async () => {
  await using zookeeper = await FakeZookeeper.start();
  const session = await ZookeeperSession.open({
    servers: zookeeper.address,
    chroot: '',
    sessionTimeoutMs: WAIT_LIMIT_MS,
    connectionTimeoutMs: WAIT_LIMIT_MS,
    logger: silentLogger,
    onWatch: () => undefined,
    onState: () => undefined,
  });
  const outlastLease = (): Promise<void> => {
    jest.spyOn(session.lease, 'isOver', 'get').mockReturnValue(true);
    expect(session.error).not.toBeNull();
    return Promise.resolve();
  };
  const creating = session.createWithParents('/a', null, 'persistent', outlastLease);
  await expect(creating.finally(() => session.close())).rejects.toMatchObject({ code: 'SESSION_LOST' });
  expect(zookeeper.sentOn(1)).not.toContain(OP.create);
});
