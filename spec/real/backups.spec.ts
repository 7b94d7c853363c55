import { Readable } from 'node:stream';

import { usesZookeeper } from '../support/cluster/kafkaJars';
import { startCluster } from '../support/cluster/startCluster';
import { Producer } from '../support/produce/Producer';
import { containing, exportedRows, zkconsumer } from '../support/zkconsumer';

// Real servers, because a log id rests on what they keep when a topic is deleted and created again.

const NINE = Array.from({ length: 9 }, () => ({ value: 'x' }));

describe.each([
  ['1.1.1', ['zookeeper', 'kafka'], /^# log-id t [\w-]{22}\/zk:\d{13}:\d{13}$/m],
  ['3.9.1', ['zookeeper', 'kafka'], /^# log-id t [\w-]{22}\/id:[\w-]{22}\+zk:\d{13}:\d{13}$/m],
  ['4.4.0', ['kafka'], /^# log-id t [\w-]+\/id:[\w-]{22}$/m],
])('on Kafka %s, a backup', (kafka, stores, comment) => {
  it('restores a group, but not the offsets of a topic that was recreated since', async () => {
    await using cluster = usesZookeeper(kafka)
      ? await startCluster({ on: 'real', kafka })
      : await startCluster({ on: 'real', kraft: true, kafka });
    const address =
      'zookeeperConnect' in cluster
        ? `--zookeeper ${cluster.zookeeperConnect}`
        : `-b ${cluster.brokers.map(({ host, port }) => `${host}:${port}`).join()}`;
    const create = async (topic: string): Promise<void> => {
      await cluster.createTopic(topic);
      await using producer = new Producer({ brokers: cluster.brokers, magic: 2 });
      await producer.send(topic, 0, NINE);
    };
    await create('t');
    await create('u');

    for (const store of stores) {
      const run = (line: string, group = store, input = ''): ReturnType<typeof zkconsumer> =>
        zkconsumer(`${line} ${address} --offsets-storage ${store} -G ${group}`, {
          stdin: Readable.from([Buffer.from(input)]),
        });
      const moveTo = async (offset: number): Promise<void> =>
        expect(await run(`reset-offsets -t t,u --to-offset ${offset} --execute`)).toMatchObject({ code: 0 });
      await moveTo(5);
      const backup = (await run('export-offsets')).stdout;
      expect(backup).toMatch(comment);
      const restore = (group: string, selection = '-t t,u'): ReturnType<typeof zkconsumer> =>
        run(`import-offsets --from-file - --execute ${selection}`, group, backup);

      await moveTo(2);
      expect(await restore(store)).toMatchObject({ code: 0, stderr: containing('skip 6 unread') });

      await cluster.deleteTopic('t');
      await create('t');
      await moveTo(9);
      for (const group of [store, `new-${store}`]) {
        const { code, stderr } = await restore(group);
        expect([code, stderr]).toEqual([2, containing('created again')]);
        await restore(group, /select instead (.*)/.exec(stderr)?.[1]);
        await run(/reset-offsets .*/.exec(stderr)?.[0] ?? '', group);
        expect(exportedRows(await run('export-offsets', group))).toBe('t,0,0\nu,0,5\n');
      }
    }
  });
});
