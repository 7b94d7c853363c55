import { inspect } from 'node:util';

import { ConnectorError, ZookeeperConsumerConnector, type ConnectorConfig } from '../../../lib';
import { compareDeliveries, type Receiver } from '../../support/checker/deliveries';
import { cluster, producer, useCluster, zookeeper } from '../../support/cluster/useCluster';
import type { LocalMemberOptions } from '../../support/members/LocalMember';
import type { ProducedAt } from '../../support/produce/SteadyLoad';
import { FaultProxy } from '../../support/proxy/FaultProxy';
import { waitFor, withDeadline } from '../../support/waitFor';
import { realMs } from '../../support/withoutStalls';

let groups = 0;

/** A cluster with the topic `events`: four partitions with five messages each. */
export function useEvents(): void {
  // A broker that is unavailable does not delay producers for long.
  const brokerProperties = { 'replica.lag.time.max.ms': '1000' };
  useCluster({ kafka: '0.8.2.2', brokers: 2, brokerProperties });

  beforeAll(async () => {
    await cluster.createTopic('events', { partitions: 4 });
    for (const partition of [0, 1, 2, 3]) {
      await producer.send(
        'events',
        partition,
        Array.from({ length: 5 }, (_, n) => ({ value: `${partition}#${n}` })),
      );
    }
  });
}

export const SILENT = { logger: null };
export const LIMIT_MS = 90_000;

export function newGroup(): string {
  groups += 1;
  return `starters-${groups}`;
}

export function configOf(group: string, more: Partial<ConnectorConfig> = {}): ConnectorConfig {
  return {
    'zookeeper.connect': cluster.zookeeperConnect,
    'group.id': group,
    'consumer.id': 'one',
    'auto.offset.reset': 'smallest',
    'auto.commit.interval.ms': 600_000,
    'rebalance.backoff.ms': 200,
    ...more,
  };
}

export function local(
  group: string,
  properties: Partial<ConnectorConfig> = {},
  more: Partial<LocalMemberOptions> = {},
): LocalMemberOptions {
  const { zookeeperConnect } = cluster;
  return { zookeeperConnect, group, topics: { events: 1 }, properties, ...more };
}

/** "host:port/chroot" through a proxy. */
export function through(proxy: FaultProxy): string {
  return `${proxy.address}/kafka`;
}

export async function proxyToZookeeper(): Promise<FaultProxy> {
  const [server] = cluster.zookeeperServers;
  if (server === undefined) throw new Error('the cluster has no ZooKeeper');
  return FaultProxy.to(server);
}

/** How many milliseconds the work takes, and its outcome. */
export async function timed(
  promise: Promise<unknown>,
): Promise<{ tookMs: number; code: string | null; error: unknown }> {
  const startedMs = realMs();
  const error: unknown = await withDeadline(promise, LIMIT_MS, 'the call').then(
    () => null,
    (failure: unknown) => failure,
  );
  const code = error === null ? null : ConnectorError.is(error) ? error.code : inspect(error);
  return { tookMs: realMs() - startedMs, code, error };
}

/** Shuts down, which must not take longer than this. */
export async function shutsDownWithin(connector: ZookeeperConsumerConnector, limitMs: number): Promise<void> {
  const { tookMs, code } = await timed(connector.shutdown());
  expect(code).toBeNull();
  expect(tookMs).toBeLessThan(limitMs);
  expect(connector.state).toBe('closed');
  expect(connector.ownedPartitions()).toEqual([]);
  await expect(connector.closed).resolves.toBeUndefined();
}

/** Checks that the group has no registrations, owner nodes or sessions left. */
export async function leftNothing(group: string): Promise<void> {
  const tree = await zookeeper.tree(`/consumers/${group}`);
  const left = [...tree.keys()].filter((at) => /\/(ids|owners\/[^/]+)\/[^/]+$/.test(at));
  expect(left).toEqual([]);
  const sessions = await cluster.sessions();
  expect(sessions.flatMap(({ ephemerals }) => ephemerals).filter((at) => at.includes(`/${group}/`))).toEqual(
    [],
  );
}

export async function received(member: Receiver, produced: readonly ProducedAt[]): Promise<void> {
  await waitFor(() => compareDeliveries(produced, [member]).missing.length === 0, {
    timeoutMs: LIMIT_MS,
    description: `${produced.length} messages`,
    details: () => compareDeliveries(produced, [member]).missing.slice(0, 20).join(' '),
  });
}

/** The messages that beforeAll has produced. */
export function firstMessages(): ProducedAt[] {
  return [0, 1, 2, 3].flatMap((partition) =>
    Array.from({ length: 5 }, (_, offset) => ({
      topic: 'events',
      partition,
      offset,
      value: `${partition}#${offset}`,
    })),
  );
}
