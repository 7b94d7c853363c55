import { ConnectorError } from '../../../lib/common/errors';
import { waitFor } from '../../support/waitFor';
import { MemberUnderTest } from '../fetch/support/MemberUnderTest';
import { clusterOf } from '../fetch/support/parts';
import { ScriptedBroker } from '../fetch/support/ScriptedBroker';
import { MemoryOffsetStore } from '../offsets/support/MemoryOffsetStore';

const noRight = new ConnectorError('BROKER_ERROR', 'the client needs Read permission', { brokerCode: 29 });

it('if the client may not read the stored position of a partition, its stream gets an error, the others continue, and it starts there once the permission is granted', async () => {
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
  await waitFor(() => got.length === 3, { description: 'the messages behind the stored position' });
  expect(got).toEqual(['1@0', '0@1', '0@2']);
  member.stream.close();
  await going;
});
