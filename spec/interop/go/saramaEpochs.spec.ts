// "Take over from Sarama" in docs/reference/groups.md, on a real broker.
import { startCluster } from '../../support/cluster/startCluster';
import { joinGo } from '../../support/go/goPrograms';
import { TestGroup } from '../../support/group/TestGroup';
import { GroupOffsets } from '../../support/GroupOffsets';
import { blocksOf, run } from '../../support/pageCode';
import { produceValues } from '../../support/produceValues';

it("Sarama's commits after a leader change look truncated, except to a member with the documented listener", async () => {
  await using cluster = await startCluster({ on: 'real', kraft: true, kafka: '4.4.0' });
  await using group = await TestGroup.on(cluster, { membership: 'coordinator', partitions: 1 });
  const offsets = new GroupOffsets(cluster.brokers, group.name);
  const readUpTo = async (last: string, commits: boolean, code = ''): Promise<unknown[]> => {
    const member = group.prepare({ properties: { 'auto.commit.enable': commits } });
    await run(code, { connector: member.connector });
    await member.start();
    await group.until(last, () => member.messages.at(-1)?.value === last);
    await group.leave(member);
    return member.messages.map(({ value }) => value);
  };

  await produceValues(cluster, group.topic, ['ours']);
  await readUpTo('ours', true);
  await cluster.stopBroker(1);
  await cluster.startBroker(1);
  await produceValues(cluster, group.topic, ['theirs']);
  const sarama = await joinGo(group, 'sarama', 'range');
  await group.until("Sarama's commit", async () => (await offsets.stored(group.topic, 0)) === 2);
  await group.leave(sarama);
  await produceValues(cluster, group.topic, ['last']);

  const listener = blocksOf('reference/groups.md', 'Take over from Sarama').join('');
  expect(await readUpTo('last', false, listener)).toEqual(['last']);
  expect(await readUpTo('last', false)).toEqual(['theirs', 'last']);
});
