import { ConnectorError } from '../../../lib/common/errors';
import type { ZookeeperOffsetStore } from '../../../lib/offsets/ZookeeperOffsetStore';
import { FakeSession } from '../zookeeper/support/FakeSession';
import { withoutEpoch } from './support/MemoryOffsetStore';
import { signal, zookeeperStore } from './support/zookeeperStore';

/* Defects of kafka-node's offset requests, which are not used. The store must not have them either. */

const at = { topic: 't', partition: 0 };

function make(): { fake: FakeSession; store: ZookeeperOffsetStore } {
  const fake = new FakeSession();
  return { fake, ...zookeeperStore(fake) };
}

describe('a committed offset', () => {
  it('of 0 is not mistaken for a missing one', async () => {
    const { store } = make();
    await store.write([{ ...at, nextOffset: 0 }]);
    expect(await store.read([at], signal)).toEqual(new Map([['t/0', withoutEpoch(0)]]));
  });

  it('that cannot be read is an error, not a missing one', async () => {
    const { fake, store } = make();
    await store.write([{ ...at, nextOffset: 5 }]);
    const refusal = new ConnectorError('NO_AUTH', 'no');
    fake.before = (request) => {
      if (request.startsWith('read')) throw refusal;
    };
    await expect(store.read([at], signal)).rejects.toBe(refusal);
  });
});

it('reading no offsets sends no request', async () => {
  const { fake, store } = make();
  expect(await store.read([], signal)).toEqual(new Map());
  expect(fake.asked).toEqual([]);
});
