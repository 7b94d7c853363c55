import { performance } from 'node:perf_hooks';
import { inspect } from 'node:util';

import { ConnectorError, type ConnectorConfig, type Logger } from '../../../lib';
import type { SecurityProtocol } from '../../../lib/security/connectionSecurity';
import { compareDeliveries, disorderOf } from '../../support/checker/deliveries';
import { ALL_ACCESSES, type Access } from '../../support/clientSecurity';
import type { RealCluster } from '../../support/cluster/RealCluster';
import { writeScramUser } from '../../support/cluster/scramUsers';
import { securedBrokers, USER } from '../../support/cluster/securedBrokers';
import { startCluster } from '../../support/cluster/startCluster';
import type { BrokerProperties } from '../../support/cluster/TestCluster';
import { LocalMember } from '../../support/members/LocalMember';
import { Producer } from '../../support/produce/Producer';
import type { ProducedAt } from '../../support/produce/SteadyLoad';
import { BUSY_MS, waitFor } from '../../support/waitFor';

export const LIMIT_MS = 90_000;
const TOPIC = 'orders';
export const PARTITIONS = 4;
const MESSAGES_PER_PARTITION = 50;
/** Occurs nowhere else, so we can check that no error, event or log line contains it. */
export const WRONG_PASSWORD = 'a-password-that-is-wrong';
export const WITH_ALL = ['PLAINTEXT', 'SSL', 'SASL_PLAINTEXT', 'SASL_SSL'] as const;
export const SASL_ACCESSES = ALL_ACCESSES.filter(({ mechanism }) => mechanism !== undefined);

let groups = 0;
export const newGroup = (): string => `readers-${(groups += 1)}`;

export const nameOf = ({ protocol, mechanism }: Access): string =>
  mechanism === undefined ? protocol : `${protocol} with ${mechanism}`;

export const named = (accesses: readonly Access[]): { name: string; access: Access }[] =>
  accesses.map((access) => ({ name: nameOf(access), access }));

/** Starts two brokers with these listeners, and creates the topic. */
export async function start(
  kafka: string,
  protocols: readonly SecurityProtocol[],
  properties: BrokerProperties = {},
): Promise<RealCluster> {
  const listeners = await securedBrokers({ protocols, properties });
  const cluster = await startCluster({ on: 'real', kafka, brokers: 2, ...listeners });
  await cluster.createTopic(TOPIC, { partitions: PARTITIONS });
  return cluster;
}

/** Adds messages to the topic. Every group reads it from the start. */
export async function produce(cluster: RealCluster, round: string): Promise<ProducedAt[]> {
  await using producer = new Producer({ brokers: cluster.brokers });
  const produced: ProducedAt[] = [];
  for (let partition = 0; partition < PARTITIONS; partition++) {
    const values = Array.from({ length: MESSAGES_PER_PARTITION }, (_, n) => `${round}#${partition}.${n}`);
    const messages = values.map((value) => ({ value }));
    const base = await producer.send(TOPIC, partition, messages);
    values.forEach((value, n) => produced.push({ topic: TOPIC, partition, offset: base + n, value }));
  }
  return produced;
}

export async function startMember(
  cluster: RealCluster,
  group: string,
  properties: Partial<ConnectorConfig>,
  logger?: Logger,
): Promise<LocalMember> {
  const { zookeeperConnect } = cluster;
  return LocalMember.start({
    zookeeperConnect,
    group,
    topics: { [TOPIC]: 1 },
    // A session that expired on a busy machine would repeat messages.
    properties: { 'zookeeper.session.timeout.ms': 30_000, ...properties },
    ...(logger && { logger }),
  });
}

/** Everything that was wrong with the messages that members have read. */
interface Flaws {
  readonly missing: readonly string[];
  readonly repeated: readonly unknown[];
  readonly disorder: readonly string[];
  readonly errors: readonly unknown[];
}

export const NO_FLAWS: Flaws = { missing: [], repeated: [], disorder: [], errors: [] };

/**
 * Waits until as many messages have arrived as were produced. List the members in the order in which they joined, because
 * a later one may take over in the middle of a partition.
 */
export async function readAll(
  produced: readonly ProducedAt[],
  members: readonly LocalMember[],
): Promise<Flaws> {
  const count = (): number => members.reduce((sum, { messages }) => sum + messages.length, 0);
  await waitFor(() => count() >= produced.length, {
    timeoutMs: LIMIT_MS,
    description: `${produced.length} messages`,
    details: () =>
      inspect(
        members.map(({ events }) => events.slice(-6)),
        { depth: 4 },
      ),
  });
  const { missing, repeated } = compareDeliveries(produced, members);
  const disorder = disorderOf(members.flatMap(({ messages }) => messages));
  return { missing, repeated, disorder, errors: members.flatMap(({ errors }) => errors) };
}

/** Reads with two members in a new group. Each owns two partitions and reads from both brokers. */
export async function readByTwo(
  cluster: RealCluster,
  produced: readonly ProducedAt[],
  properties: Partial<ConnectorConfig>,
): Promise<Flaws> {
  const group = newGroup();
  await using one = await startMember(cluster, group, properties);
  await using two = await startMember(cluster, group, properties);
  await waitFor(() => one.owned.length === 2 && two.owned.length === 2, {
    timeoutMs: LIMIT_MS,
    description: 'two partitions each',
  });
  return await readAll(produced, [one, two]);
}

/**
 * Returns the error of a member that cannot start. Checks that it fails quickly, never registers and never shows the
 * password.
 */
export async function refusalOf(
  cluster: RealCluster,
  properties: Partial<ConnectorConfig>,
  group = newGroup(),
): Promise<string> {
  const said: unknown[] = [];
  const write: Logger['info'] = (...line) => void said.push(line);
  await using member = new LocalMember({
    zookeeperConnect: cluster.zookeeperConnect,
    group,
    topics: { [TOPIC]: 1 },
    // A second attempt would take too long for the time limit below.
    properties: { 'rebalance.backoff.ms': 30_000, ...properties },
    logger: { debug: write, info: write, warn: write, error: write },
  });
  await using zookeeper = await cluster.zookeeper();
  const ids = `/consumers/${group}/ids`;
  const changesBefore = (await zookeeper.get(ids))?.childrenVersion ?? 0;
  const startedMs = performance.now();
  const failure: unknown = await member.connector.createMessageStreams(member.topics).then(
    () => null,
    (error: unknown) => error,
  );
  const takenMs = performance.now() - startedMs;
  const changes = (await zookeeper.get(ids))?.childrenVersion ?? 0;
  if (!ConnectorError.is(failure)) throw new Error(`The member was not refused. Result: ${inspect(failure)}`);
  expect(failure).toMatchObject({ code: 'BROKER_ERROR', retriable: false });
  expect(takenMs).toBeLessThan(BUSY_MS);
  expect(changes).toBe(changesBefore);
  expect(await zookeeper.children(ids)).not.toContain(member.consumerId);
  const everything = inspect([failure, member.events, said, member.connector], {
    depth: 10,
    showHidden: true,
    maxArrayLength: null,
  });
  expect(everything).not.toContain(WRONG_PASSWORD);
  return failure.message;
}

/** Changes the SCRAM password, and restarts the brokers so that all clients must log in again. */
export async function changePassword(cluster: RealCluster, password: string): Promise<void> {
  await using zookeeper = await cluster.zookeeper();
  await writeScramUser(zookeeper, USER.name, password);
  for (const { id } of cluster.brokers) {
    await cluster.stopBroker(id);
    await cluster.startBroker(id);
  }
}
