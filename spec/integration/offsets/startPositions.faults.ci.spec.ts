import type { KafkaStream, LoopOptions } from '../../../lib';
import { startCluster } from '../../support/cluster/startCluster';
import { numbered } from '../../support/group/embeddedGroup';
import { EVERY_KIND, joinAs, WITH_OFFSETS_IN_KAFKA } from '../../support/group/everyKind';
import { TestGroup } from '../../support/group/TestGroup';
import type { LocalMember } from '../../support/members/LocalMember';
import { KINDS_OF_TIER } from '../support/kindsOfTier';
import { readToEnd, resetting } from '../support/positions';
import { untilError } from '../support/streams';
import { TAPPED } from '../support/tappedCluster';

const T0 = { topic: 't', partition: 0 };
const NONE = resetting('none', { 'metadata.max.age.ms': 200 });

const ignore = (): void => undefined;
const LOOPS: [string, (stream: KafkaStream, options: LoopOptions) => Promise<unknown>][] = [
  ['messages', (stream, options) => stream.messages(options).next()],
  ['batches', (stream, options) => stream.batches({ ...options, minMessages: 2 }).next()],
  ['forEach', (stream, options) => stream.forEach(ignore, options)],
  ['forEachBatch', (stream, options) => stream.forEachBatch(ignore, options)],
];

/** Reads partition 0 from its start to its end. */
async function readAll(member: LocalMember): Promise<string[]> {
  await member.connector.seek({ ...T0, nextOffset: 'earliest' });
  const { read, error } = await readToEnd(member.stream());
  expect(error).toBeUndefined();
  return read;
}

describe('with auto.offset.reset=none', () => {
  it.concurrent.each(KINDS_OF_TIER)('deleted messages stop the partition (%s)', async (kind) => {
    await using cluster = await startCluster(TAPPED);
    await using group = await TestGroup.on(cluster, { topics: { t: 1 } });
    cluster.produce('t', numbered(2));
    const first = await joinAs(group, kind, 'g', NONE);
    await readAll(first);
    await first.stop();
    cluster.produce('t', numbered(5));
    cluster.deleteRecords('t', 0, 5);

    const second = await joinAs(group, kind, 'g', NONE);
    const error = { code: 'OFFSET_OUT_OF_RANGE', context: { ...T0, offset: 2, nextOffset: 5 } };
    expect(await readToEnd(second.stream())).toMatchObject({ read: [], error });
    await second.connector.seek({ ...T0, nextOffset: 5 });
    expect(await readToEnd(second.stream())).toEqual({ read: ['0@5', '0@6'] });
  });

  it.concurrent.each(WITH_OFFSETS_IN_KAFKA)(
    'a truncated log stops the partition, also for its next owner (%s)',
    async (kind) => {
      await using cluster = await startCluster({ ...TAPPED, brokers: 2 });
      await using group = await TestGroup.on(cluster, { topics: { t: { assignment: [[1, 2]] } } });
      for (const count of [3, 2]) cluster.produce('t', numbered(count));
      const first = await joinAs(group, kind, 'g', NONE);
      await readAll(first);
      cluster.electUncleanLeader('t', 0, 2, 3);
      cluster.produce('t', numbered(4));

      const error = { code: 'OFFSET_OUT_OF_RANGE', context: { ...T0, offset: 5, nextOffset: 3 } };
      expect(await untilError(first.stream())).toMatchObject({ messages: [], error });
      await first.stop();
      const second = await joinAs(group, kind, 'g', NONE);
      expect(await readToEnd(second.stream())).toMatchObject({ read: [], error });
      await second.connector.seek({ ...T0, nextOffset: 3 });
      expect(await readToEnd(second.stream())).toEqual({ read: ['0@3', '0@4', '0@5', '0@6'] });
      expect([first, second].flatMap((member) => member.eventsOf('partition:truncated'))).toEqual([]);
    },
  );

  it.concurrent.each(LOOPS)('%s to the end of a shorter log receives the error', async (_, loop) => {
    await using cluster = await startCluster({ ...TAPPED, brokers: 2 });
    await using group = await TestGroup.on(cluster, { topics: { t: { assignment: [[1, 2]] } } });
    for (const count of [3, 2]) cluster.produce('t', numbered(count));
    const member = await joinAs(group, 'zookeeper', 'g', NONE);
    await readAll(member);
    cluster.electUncleanLeader('t', 0, 2, 3);
    await group.until('a problem', () =>
      member.connector.health().problems.some(({ code }) => code === 'PARTITION_FAILED'),
    );
    const options = { until: 'end', signal: AbortSignal.timeout(60_000) } as const;
    await expect(loop(member.stream(), options)).rejects.toMatchObject({ code: 'OFFSET_OUT_OF_RANGE' });
  });

  it.concurrent.each(EVERY_KIND)(
    'a recreated topic stops the partition, also for its next owner (%s)',
    async (kind) => {
      await using cluster = await startCluster(TAPPED);
      await using group = await TestGroup.on(cluster, { topics: { t: 1 } });
      cluster.produce('t', numbered(2));
      const first = await joinAs(group, kind, 'g', NONE);
      await readAll(first);
      await first.connector.commitOffsets();
      cluster.deleteTopic('t');
      cluster.createTopic('t');
      cluster.produce('t', numbered(3));

      const error = { code: 'OFFSET_MISSING', context: T0 };
      expect(await untilError(first.stream())).toMatchObject({ messages: [], error });
      await first.stop();
      const second = await joinAs(group, kind, 'g', NONE);
      expect(await readToEnd(second.stream())).toMatchObject({ read: [], error });
      expect(await readAll(second)).toEqual(['0@0', '0@1', '0@2']);
    },
  );

  it.concurrent.each(KINDS_OF_TIER)(
    'an added partition stops until it gets a position (%s)',
    async (kind) => {
      await using cluster = await startCluster(TAPPED);
      await using group = await TestGroup.on(cluster, { topics: { t: 1 } });
      const member = await joinAs(group, kind, 'g', NONE);
      await readAll(member);
      cluster.addPartitions('t', 2);
      cluster.produce(
        't',
        numbered(2).map((value) => ({ value, partition: 1 })),
      );
      const added = { topic: 't', partition: 1 };
      expect((await untilError(member.stream())).error).toMatchObject({
        code: 'OFFSET_MISSING',
        context: added,
      });
      await member.connector.commitOffsets([{ ...added, nextOffset: 1 }]);
      expect(await readToEnd(member.stream())).toEqual({ read: ['1@1'] });
    },
  );

  it.concurrent('a leader that contradicts its own log does not stop the partition', async () => {
    await using cluster = await startCluster(TAPPED);
    await using group = await TestGroup.on(cluster, { topics: { t: 1 } });
    cluster.produce('t', numbered(2));
    const member = await joinAs(group, 'zookeeper', 'g', NONE);
    cluster.failNextRequest({ api: 'Fetch', errorCode: 'OFFSET_OUT_OF_RANGE', times: 3 });
    expect(await readAll(member)).toEqual(['0@0', '0@1']);
    expect(member.eventsOf('fetch:failed')).not.toEqual([]);
  });
});

describe('with auto.offset.reset=by_duration', () => {
  it.concurrent.each(KINDS_OF_TIER)(
    'an added partition is read from its first message (%s)',
    async (kind) => {
      await using cluster = await startCluster(TAPPED);
      await using group = await TestGroup.on(cluster, { topics: { t: 1 } });
      const member = await joinAs(
        group,
        kind,
        'g',
        resetting('by_duration:PT1H', { 'metadata.max.age.ms': 200 }),
      );
      cluster.addPartitions('t', 2);
      cluster.produce('t', [{ value: 'old', partition: 1, timestampMs: 1_000 }]);
      await group.until('two positions', () => member.eventsOf('offset:reset').length === 2);
      expect(await readToEnd(member.stream())).toEqual({ read: ['1@0'] });
    },
  );

  it.concurrent(
    'a look-up that fails is repeated, and is not taken for a log without new messages',
    async () => {
      await using cluster = await startCluster(TAPPED);
      await using group = await TestGroup.on(cluster, { topics: { t: 1 } });
      cluster.produce('t', numbered(2));
      cluster.failNextRequest({ api: 'ListOffsets', errorCode: 'NOT_LEADER_OR_FOLLOWER', times: 2 });
      const member = await joinAs(group, 'zookeeper', 'g', resetting('by_duration:P36500D'));
      expect(await readToEnd(member.stream())).toEqual({ read: ['0@0', '0@1'] });
    },
  );

  it.concurrent('a log whose messages have all been deleted starts at its end', async () => {
    await using cluster = await startCluster(TAPPED);
    await using group = await TestGroup.on(cluster, { topics: { t: 1 } });
    cluster.produce('t', numbered(2));
    cluster.deleteRecords('t', 0, 2);
    const member = await joinAs(group, 'zookeeper', 'g', resetting('by_duration:PT1H'));
    expect(member.eventsOf('offset:reset')).toEqual([{ ...T0, from: null, to: 2, why: 'none' }]);
  });
});
