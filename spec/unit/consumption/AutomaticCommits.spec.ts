import type { ConnectorConfig } from '../../../lib';
import { TopicIdentity } from '../../../lib/cluster/TopicIdentity';
import { AutomaticCommits } from '../../../lib/consumption/AutomaticCommits';
import { ClaimedPartitions } from '../../../lib/consumption/ClaimedPartitions';
import { OffsetCommits } from '../../../lib/consumption/OffsetCommits';
import { Streams } from '../../../lib/consumption/Streams';
import type { EmbeddedCluster } from '../../../lib/testing';
import { startCluster } from '../../support/cluster/startCluster';
import { drainTimeoutOf } from '../../support/drainTimeoutOf';
import { LocalMember } from '../../support/members/LocalMember';
import { waitFor } from '../../support/waitFor';
import { contextOf } from '../fetch/support/parts';
import { infoOf, queueOf } from '../stream/support/parts';

const LIMIT_MS = 20_000;

function memberOf(
  { zookeeperConnect }: EmbeddedCluster,
  properties: Partial<ConnectorConfig> = {},
): Promise<LocalMember> {
  return LocalMember.start({
    zookeeperConnect,
    group: 'g',
    topics: { t: 1 },
    properties: { 'auto.offset.reset': 'largest', ...properties },
  });
}

it.each([true, false])(
  'messages produced after createMessageStreams has resolved are never skipped, with auto.commit.enable=%s',
  async (isAutomatic) => {
    await using cluster = await startCluster({ kafka: '1.1', topics: { t: 3 } });
    cluster.produce('t', ['before', 'before', 'before']);
    await using member = await memberOf(cluster, { 'auto.commit.enable': isAutomatic });
    const stored = [0, 1, 2].map((p) => cluster.znodes(`/consumers/g/offsets/t/${p}`).size);
    expect(stored).toEqual(isAutomatic ? [1, 1, 1] : [0, 0, 0]);
    for (const partition of [0, 1, 2]) cluster.produce('t', [{ value: 'after', partition }]);
    await waitFor(() => member.messages.length === 3, { timeoutMs: LIMIT_MS, description: 'the messages' });
    expect(new Set(member.messages.map(({ value }) => value))).toEqual(new Set(['after']));
  },
);

it('storing a first position is retried until it succeeds, so that a crash does not skip the next messages', async () => {
  await using cluster = await startCluster({ kafka: '1.1', topics: { t: 1 } });
  const refusal = cluster.failNextRequest({
    api: 'OffsetCommit',
    errorCode: 'COORDINATOR_NOT_AVAILABLE',
    times: 3,
  });
  await using member = await memberOf(cluster, { 'offsets.storage': 'kafka' });
  expect(refusal.timesLeft).toBe(0);
  expect(cluster.committedOffsets('g').get('t')?.get(0)?.offset).toBe(0);
  await member.stop();
});

it('a partition without a leader delays the start by only a few seconds, is logged, and is read when it has one', async () => {
  await using cluster = await startCluster({ kafka: '1.1', brokers: 2, topics: { t: 2 } });
  const leaders = cluster.describeTopic('t').map(({ leader }) => leader);
  await cluster.stopBroker(leaders[1] ?? 0);
  const fromStart = memberOf(cluster, { 'group.id': 'other', 'auto.offset.reset': 'smallest' });
  await using member = await memberOf(cluster);
  await using other = await fromStart;
  const isLateStart = (text: string): boolean => text.includes('the streams are ready');
  expect(member.logged.warnings.filter(isLateStart)).toEqual([
    expect.stringMatching(/except for t\/1: .* may be skipped$/),
  ]);
  expect(other.logged.warnings.filter(isLateStart)).toEqual([expect.stringMatching(/This is retried$/)]);
  cluster.produce('t', [{ value: 'a', partition: 0 }]);
  await waitFor(() => member.messages.length === 1, { timeoutMs: LIMIT_MS, description: 'one message' });
  await cluster.startBroker(leaders[1] ?? 0);
  await waitFor(() => member.connector.ownedPartitions().every(({ nextOffset }) => nextOffset >= 0), {
    timeoutMs: LIMIT_MS,
    description: 'the other position',
  });
  cluster.produce('t', [{ value: 'b', partition: 1 }]);
  await waitFor(() => member.messages.length === 2, { timeoutMs: LIMIT_MS, description: 'both messages' });
});

it('the commit of an initial position is not retried if the topic was recreated', async () => {
  const info = infoOf(queueOf(), { stored: null });
  const topic = new TopicIdentity();
  info.bind(topic);
  info.seek(5);
  const ending = new AbortController();
  let commits = 0;
  const commit = (): Promise<void> => {
    topic.report('replaced');
    // A loop that never yields would keep the timers from ending this test.
    if (++commits > 1) ending.abort();
    return Promise.resolve();
  };
  setImmediate(() => ending.abort());
  const context = contextOf();
  const [partitions, offsetCommits] = [new ClaimedPartitions(1024), new OffsetCommits(context)];
  jest.spyOn(partitions, 'owned', 'get').mockReturnValue([info]);
  jest.spyOn(offsetCommits, 'commit').mockImplementation(commit);
  const automatic = new AutomaticCommits(
    context,
    partitions,
    offsetCommits,
    new Streams(context, drainTimeoutOf(context)),
  );
  await automatic.commitStartOffsets(ending.signal);
  expect(commits).toBe(1);
});

it('the commit of an initial position that was not stored is retried after yielding to the event loop', async () => {
  const info = infoOf(queueOf(), { stored: null });
  info.seek(5);
  const context = contextOf();
  const [partitions, offsetCommits] = [new ClaimedPartitions(1024), new OffsetCommits(context)];
  jest.spyOn(partitions, 'owned', 'get').mockReturnValue([info]);
  const ending = new AbortController();
  const order: string[] = [];
  jest.spyOn(offsetCommits, 'commit').mockImplementation(() => {
    if (order.push('commit') === 1) setImmediate(() => order.push('turn'));
    else ending.abort();
    return Promise.resolve();
  });
  const automatic = new AutomaticCommits(
    context,
    partitions,
    offsetCommits,
    new Streams(context, drainTimeoutOf(context)),
  );
  await automatic.commitStartOffsets(ending.signal);
  expect(order).toEqual(['commit', 'turn', 'commit']);
});
