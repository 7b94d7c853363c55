import { Readable } from 'node:stream';

import { runJavaMain } from '../../support/clients/javaMain';
import { usesZookeeper } from '../../support/cluster/kafkaJars';
import { startCluster } from '../../support/cluster/startCluster';
import type { BasicCluster } from '../../support/cluster/TestCluster';
import { joinStatic } from '../../support/members/joinStatic';
import { Producer } from '../../support/produce/Producer';
import { waitFor } from '../../support/waitFor';
import { columnsOf, containing, exportedRows, zkconsumer } from '../../support/zkconsumer';
import { describeWithJvm } from '../support/jvmTools';

/** So that only the removal can free a member's partitions. */
const LONG_SESSIONS = {
  'group.consumer.session.timeout.ms': '300000',
  'group.consumer.max.session.timeout.ms': '300000',
};

describe.each([
  ['3.9.1', ['classic']],
  ['4.4.0', ['classic', 'consumer']],
] as const)('on Kafka %s', (kafka, protocols) => {
  let cluster: BasicCluster;
  let servers: string;

  beforeAll(async () => {
    cluster = await startCluster({
      on: 'real',
      kraft: !usesZookeeper(kafka),
      kafka,
      brokers: 1,
      brokerProperties: LONG_SESSIONS,
    });
    servers = cluster.brokers.map(({ host, port }) => `${host}:${port}`).join();
    for (const topic of ['orders', 'old']) await cluster.createTopic(topic, { partitions: 2 });
    const producer = new Producer({ brokers: cluster.brokers, magic: 2 });
    for (const n of [0, 1]) await producer.send('old', n, [{ value: 'a' }, { value: 'b' }, { value: 'c' }]);
    producer.close();
  });
  afterAll(() => cluster.stop());

  it.each(protocols)(
    "repairs a running group of the protocol %s, as Kafka's tool confirms",
    async (protocol) => {
      const run = (line: string): ReturnType<typeof zkconsumer> =>
        zkconsumer(`${line} -b ${servers} -G ${protocol}`);
      const theirs = async (titles: readonly string[], ...more: string[]): Promise<string[]> => {
        const rows = await describeWithJvm(kafka, [
          '--bootstrap-server',
          servers,
          '--group',
          protocol,
          ...more,
        ]);
        return rows.map((row) => titles.map((title) => row[title]).join(' ')).sort();
      };
      await run('reset-offsets -t orders,old --to-earliest --offsets-storage kafka --execute');
      await using first = await joinStatic(servers, protocol, 'pod-1');
      await using second = await joinStatic(servers, protocol, 'pod-2');
      await waitFor(() => first.owned.length === 1 && second.owned.length === 1, {
        description: 'a partition each',
      });
      const titles = ['CONSUMER-ID', 'HOST', 'CLIENT-ID'];
      expect(columnsOf(await run('members'), ...titles, 'INSTANCE-ID', 'PARTITIONS')).toEqual(
        await theirs([...titles, 'GROUP-INSTANCE-ID', '#PARTITIONS'], '--members'),
      );

      expect(await run('delete-offsets -t orders --execute')).toMatchObject({
        code: 1,
        stderr: containing('GROUP_ACTIVE'),
      });
      expect(await run('delete-offsets -t old:0 --execute')).toMatchObject({ code: 0 });
      expect(await theirs(['TOPIC', 'PARTITION', 'CURRENT-OFFSET'])).toEqual([
        'old 1 0',
        'orders 0 0',
        'orders 1 0',
      ]);

      await second.stop();
      expect(await run('remove-member --instance-id pod-2 --execute')).toMatchObject({ code: 0 });
      await waitFor(() => first.owned.length === 2, { description: 'the takeover' });
      expect(columnsOf(await run('members'), 'INSTANCE-ID', 'ASSIGNMENT')).toEqual(['pod-1 orders:0,1']);
    },
  );

  it("restores a group whose last offsets were deleted, from the table of Kafka's tool", async () => {
    const group = `-b ${servers} -G stopped --offsets-storage kafka`;
    await zkconsumer(`reset-offsets ${group} -t old --to-offset 1 --execute`);
    const tool = 'org.apache.kafka.tools.consumer.group.ConsumerGroupCommand';
    const { stdout } = await runJavaMain(
      kafka,
      tool,
      `--bootstrap-server ${servers} --describe --all-groups --timeout 60000`.split(' '),
    );
    expect(await zkconsumer(`delete-offsets ${group} -t old --execute`)).toMatchObject({ code: 0 });
    expect(exportedRows(await zkconsumer(`export-offsets ${group}`))).toBe('');
    const stdin = Readable.from([Buffer.from(stdout)]);
    const { stderr } = await zkconsumer(`import-offsets ${group} --from-file - --execute`, { stdin });
    expect(stderr).toContain('Wrote 2 offsets');
    expect(stderr).not.toContain('unknown columns');
    expect(exportedRows(await zkconsumer(`export-offsets ${group}`))).toBe('old,0,1\nold,1,1\n');
  });
});
