import { ConnectorError } from '../../../lib/common/errors';
import { silentLogger } from '../../../lib/common/logger';
import { readPendingOffsets } from '../../../lib/consumption/committedOffsets';
import { waitFor } from '../../support/waitFor';
import { pass, withFakeTimers } from '../cluster/support/parts';
import { MemberUnderTest } from '../fetch/support/MemberUnderTest';
import { clusterOf, takeAll } from '../fetch/support/parts';
import { ScriptedBroker } from '../fetch/support/ScriptedBroker';
import { MemoryOffsetStore } from '../offsets/support/MemoryOffsetStore';
import { infoOf, queueOf } from '../stream/support/parts';

const noRight = new ConnectorError('BROKER_ERROR', 'the client needs Read permission', { brokerCode: 29 });

it('if the client may not read the committed offset of a partition, its stream gets an error, the others continue, and it starts there once the permission is granted', async () => {
  await using broker = await ScriptedBroker.start();
  broker.produce('orders', 0, 'a', 'b', 'c');
  broker.produce('orders', 1, 'd');
  const store = new MemoryOffsetStore();
  store.stored.set('orders/0', noRight);
  await using member = new MemberUnderTest(clusterOf([broker]), { store });
  await member.claim([0, 1]);
  const got: string[] = [];
  const loop = async (): Promise<void> => {
    for await (const { partition, offset } of member.stream) got.push(`${partition}@${offset}`);
  };
  await expect(loop()).rejects.toBe(noRight);
  const going = loop();
  await waitFor(() => got.length === 1, { description: 'the other partition' });
  expect(got).toEqual(['1@0']);
  store.stored.set('orders/0', 1);
  await waitFor(() => got.length === 3, { description: 'the messages behind the committed offset' });
  expect(got).toEqual(['1@0', '0@1', '0@2']);
  member.stream.close();
  await going;
});

describe.each([
  ['its topic is unknown', 3],
  ['a transaction is open', 88],
])('a position that cannot be read because %s', (_, brokerCode) => {
  withFakeTimers();

  function waiting() {
    const info = infoOf(queueOf(), { stored: null });
    const store = new MemoryOffsetStore();
    const error = new ConnectorError('BROKER_UNREACHABLE', 'not yet', { brokerCode });
    info.startAt(error);
    store.stored.set('orders/0', error);
    const [warn, onPosition, stopping] = [jest.fn(), jest.fn(), new AbortController()];
    const logger = { ...silentLogger, warn };
    const done = readPendingOffsets(
      { logger, signal: stopping.signal },
      [info],
      { store, cluster: clusterOf([]) },
      onPosition,
    );
    return { info, store, warn, onPosition, stopping, done };
  }

  it('is logged once without failing the stream, and is used once it can be read', async () => {
    const { info, store, warn, onPosition, done } = waiting();
    await pass(30_000);
    store.rejection = new Error('unavailable');
    await pass(5_000);
    expect(warn.mock.calls).toMatchObject([[expect.stringMatching(/^orders\/0 .*not yet/), {}]]);
    store.rejection = null;
    store.stored.set('orders/0', 7);
    await pass(1_000);
    await done;
    expect([info.fetch.offset, info.failure, takeAll(info.queue)]).toEqual([7, null, []]);
    expect(onPosition).toHaveBeenCalledTimes(1);
  });

  it('stops the partition if it turns out to be invalid', async () => {
    const { info, store, done } = waiting();
    store.stored.set('orders/0', new ConnectorError('OFFSET_INVALID', 'too large'));
    await pass(1_000);
    await done;
    expect(takeAll(info.queue)).toEqual(['0!OFFSET_INVALID']);
  });

  it('does not undo a seek', async () => {
    const { info, store, done } = waiting();
    store.stored.set('orders/0', 7);
    info.seek(2);
    await pass(1_000);
    await done;
    expect(info.fetch.offset).toBe(2);
  });

  it.each([
    ['can be read', null],
    ['still cannot be read', new Error('unavailable')],
  ])(
    'does not restart a partition that has failed after a seek, if the position %s',
    async (_how, rejection) => {
      const { info, store, onPosition, done } = waiting();
      store.stored.set('orders/0', 7);
      store.rejection = rejection;
      info.seek(2);
      const failure = new ConnectorError('OFFSET_OUT_OF_RANGE', 'no such offset');
      info.fail(failure);
      expect(takeAll(info.queue)).toEqual(['0!OFFSET_OUT_OF_RANGE']);
      await pass(1_000);
      await done;
      expect([info.reader.deliveredOffset, info.failure, takeAll(info.queue)]).toEqual([2, failure, []]);
      expect(onPosition).not.toHaveBeenCalled();
    },
  );

  it('is no longer retried once the fetchers stop', async () => {
    const { stopping, done } = waiting();
    stopping.abort();
    await done;
    expect(jest.getTimerCount()).toBe(0);
  });
});
