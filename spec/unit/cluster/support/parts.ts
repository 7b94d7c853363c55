import { Cluster, type ClusterOptions } from '../../../../lib/cluster/Cluster';
import { Events } from '../../../../lib/common/events';
import { silentLogger } from '../../../../lib/common/logger';
import type { ConnectorConfig } from '../../../../lib/config/ConnectorConfig';
import type { Context } from '../../../../lib/config/Context';
import { NONE } from '../../../../lib/kafka/protocol/errorCodes';
import type { TopicMetadata } from '../../../../lib/kafka/protocol/metadata';
import { configOf, contextOf } from '../../fetch/support/parts';
import { FakeSession } from '../../zookeeper/support/FakeSession';
import type { FakeNetwork } from './FakeNetwork';

/** Never aborted. */
export const { signal } = new AbortController();
export const T0 = { topic: 't', partition: 0 };

/** A topic id as Kafka prints it. */
export function idOf(letter: string): string {
  return Buffer.alloc(16, letter).toString('base64url');
}

/** The topic "t", with one leader epoch per partition. */
export function topicOf(id: string | null, epochs: readonly number[], leader = 1): TopicMetadata {
  const partitions = epochs.map((leaderEpoch, partition) => {
    return { id: partition, errorCode: NONE, leader, leaderEpoch, replicas: [1, 2] };
  });
  return { name: 't', id: id === null ? null : idOf(id), isInternal: false, errorCode: NONE, partitions };
}

/** Uses fake timers in all tests of this file. */
export function withFakeTimers(): void {
  beforeEach(() => jest.useFakeTimers({ doNotFake: ['setImmediate', 'nextTick'] }));
  afterEach(() => jest.useRealTimers());
}

export function pass(ms: number): Promise<void> {
  return jest.advanceTimersByTimeAsync(ms);
}

/** Lets fake time pass until the promise has settled. */
export async function settled<T>(promise: Promise<T>): Promise<T> {
  const state = { isPending: true };
  const done = (): void => void (state.isPending = false);
  promise.then(done, done);
  // At least 1 ms, so that what follows is later.
  await pass(1);
  while (state.isPending) {
    if (jest.getTimerCount() === 0) throw new Error('the promise waits, but not for a timer');
    await jest.advanceTimersToNextTimerAsync();
  }
  await pass(1);
  return promise;
}

export interface ClusterParts {
  readonly cluster: Cluster;
  readonly context: Context;
  /** Its events, such as "topic:recreated t". */
  readonly events: string[];
  readonly warnings: string[];
}

/** A client's view of these brokers. Default: with the first one as its bootstrap server. */
export function viewOf(
  { connect }: Pick<FakeNetwork, 'connect'>,
  settings: Partial<ConnectorConfig> = { 'bootstrap.servers': 'b1:1' },
  options: Partial<ClusterOptions> = {},
): ClusterParts {
  const events: string[] = [];
  const warnings: string[] = [];
  const emitter = new Events(silentLogger);
  emitter.on('topic:recreated', ({ topic }) => events.push(`topic:recreated ${topic}`));
  emitter.on('cluster:replaced', ({ from, to }) => events.push(`cluster:replaced ${from} ${to}`));
  const logger = { ...silentLogger, warn: (message: string) => void warnings.push(message) };
  const context = contextOf({ config: configOf(settings), events: emitter, logger });
  return { cluster: new Cluster(context, { connect, ...options }), context, events, warnings };
}

export function registration(endpoint: string): string {
  return JSON.stringify({ version: 4, host: null, port: -1, endpoints: [endpoint] });
}

/** @param registrations - by broker id */
export function zookeeperOf(registrations: Readonly<Record<number, string>> = {}): FakeSession {
  const zookeeper = new FakeSession();
  zookeeper.put('/brokers/topics', '', '0x0');
  for (const [id, data] of Object.entries(registrations)) zookeeper.put(`/brokers/ids/${id}`, data, '0x2');
  return zookeeper;
}
