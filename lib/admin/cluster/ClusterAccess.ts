import { setMaxListeners } from 'node:events';

import { bootstrapBrokers } from '../../cluster/bootstrapBrokers';
import { ClusterView } from '../../cluster/ClusterView';
import { ReachableListeners } from '../../cluster/ReachableListeners';
import { ConnectorError } from '../../common/errors';
import type { Codecs } from '../../kafka/compression/codecs';
import { loadSocketSource } from '../../kafka/connection/brokerSocket';
import type { BrokerEndpoint } from '../../kafka/connection/brokerVersions';
import type { ClientSetup } from '../../setUpClient';
import type { OffsetsStorage, Progress } from '../types';
import { BrokerPool } from './BrokerPool';
import { orError, orNull } from './orError';
import { Topology } from './Topology';
import { ZookeeperReader } from './ZookeeperReader';

export interface AdminSetup extends ClientSetup {
  readonly usesZookeeper: boolean;
  /** `offsets.storage`, if it was given. */
  readonly storage: OffsetsStorage | null;
  readonly codecs: Codecs;
  readonly signal: AbortSignal;
  readonly timeoutMs: number;
  /** How long one server may be silent. */
  readonly serverTimeoutMs: number;
  readonly onProgress: (progress: Progress) => void;
}

/** The cluster during one call. ZooKeeper or the brokers may be unavailable, but not both. */
export interface ClusterAccess extends AdminSetup {
  /** Null without `zookeeper.connect`. */
  readonly zookeeper: ZookeeperReader | ConnectorError | null;
  readonly topology: Topology | ConnectorError;
  readonly pool: BrokerPool;
}

/**
 * Connects, runs the work, and closes all connections. When the time is over, all requests fail, so the work ends with
 * what it has found until then.
 */
export async function withCluster<T>(
  setup: AdminSetup,
  work: (access: ClusterAccess) => Promise<T>,
): Promise<T> {
  setup.signal.throwIfAborted();
  loadSocketSource(); // before the deadline starts
  const ending = new AbortController();
  const { signal } = ending;
  setMaxListeners(Infinity, signal, setup.signal); // one per broker and per call, which is not a leak
  let zookeeper: ClusterAccess['zookeeper'] = null;
  const end = (): void => {
    const text = `the time limit of ${setup.timeoutMs} ms is over; raise timeoutMs (--timeout)`;
    ending.abort(new ConnectorError('BROKER_UNREACHABLE', text));
    orNull(zookeeper)?.session.end();
  };
  const timer = setTimeout(end, setup.timeoutMs);
  setup.signal.addEventListener('abort', end);
  try {
    const call = { ...setup, signal, connect: new ReachableListeners(setup.connect).connect };
    progressOf(call, 'connecting', 0);
    if (setup.usesZookeeper) zookeeper = await orError(openZookeeper(call));
    const pool = new BrokerPool(call.connect, setup.serverTimeoutMs, signal);
    const topology = await orError(knownBrokers(call, zookeeper).then((known) => Topology.read(pool, known)));
    if (ConnectorError.is(topology) && orNull(zookeeper) === null) throw topology;
    return await work({ ...call, zookeeper, topology, pool });
  } finally {
    clearTimeout(timer);
    setup.signal.removeEventListener('abort', end);
    end();
    await orNull(zookeeper)?.session.close();
    setup.signal.throwIfAborted();
  }
}

/** Reports the start of a step. Returns the function that reports finished items. */
export function progressOf(
  { onProgress }: AdminSetup,
  step: string,
  total: number,
): (finished: number) => void {
  let done = 0;
  onProgress({ step, done, total });
  return (finished) => onProgress({ step, done: (done += finished), total });
}

async function openZookeeper({ openSession, logger, signal }: AdminSetup): Promise<ZookeeperReader> {
  const ignore = (): void => undefined;
  const session = await orError(openSession({ logger, signal, onWatch: ignore, onState: ignore }, null));
  if (!ConnectorError.is(session)) return new ZookeeperReader(session, signal);
  // Here that setting follows from the time limit.
  const text = session.message.replace('zookeeper.connection.timeout.ms', 'timeoutMs (--timeout)');
  throw new ConnectorError(session.code, text, { ...session.context, cause: session.cause });
}

async function knownBrokers(
  call: AdminSetup,
  zookeeper: ClusterAccess['zookeeper'],
): Promise<readonly BrokerEndpoint[]> {
  const { config, connect } = call;
  const bootstrap = bootstrapBrokers(config);
  if (ConnectorError.is(zookeeper) && bootstrap.length === 0) throw zookeeper;
  const session = orNull(zookeeper)?.session;
  if (session === undefined) return bootstrap;
  return new ClusterView(call, {
    session,
    connect,
    bootstrap,
    protocol: config['security.protocol'],
  }).brokers();
}
