import { setMaxListeners } from 'node:events';

import { Cluster } from '../../cluster/Cluster';
import type { MetadataCache } from '../../cluster/MetadataCache';
import { ConnectorError } from '../../common/errors';
import { Events } from '../../common/events';
import { orError, orNull } from '../../common/orError';
import { ResponseTimer } from '../../common/ResponseTimer';
import type { Codecs } from '../../kafka/compression/codecs';
import { loadSocketSource } from '../../kafka/connection/brokerSocket';
import type { ClientSetup } from '../../setUpClient';
import type { OffsetsStorage, Progress } from '../types';
import { ZookeeperReader } from './ZookeeperReader';

export interface AdminSetup extends ClientSetup {
  readonly usesZookeeper: boolean;
  /** `offsets.storage`, if it was given. */
  readonly storage: OffsetsStorage | null;
  /** `auto.commit.interval.ms`, if it was given. */
  readonly commitIntervalMs: number | undefined;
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
  readonly cluster: Cluster;
  /** With all topics. */
  readonly metadata: MetadataCache | ConnectorError;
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
  const { config, logger, connect, serverTimeoutMs } = setup;
  const cluster = new Cluster({ config, logger, events: new Events(logger) }, { connect, serverTimeoutMs });
  let zookeeper: ClusterAccess['zookeeper'] = null;
  const end = (): void => {
    const text = `the time limit of ${setup.timeoutMs} ms is over; raise timeoutMs (--timeout)`;
    const reason = new ConnectorError('BROKER_UNREACHABLE', text);
    ending.abort(reason);
    cluster.close(reason);
    orNull(zookeeper)?.session.end();
  };
  const timer = new ResponseTimer(setup.timeoutMs, end);
  setup.signal.addEventListener('abort', end);
  try {
    const call = { ...setup, signal };
    progressOf(call, 'connecting', 0);
    if (setup.usesZookeeper) zookeeper = await orError(openZookeeper(call));
    const metadata = await orError(readMetadata(call, cluster, zookeeper));
    if (ConnectorError.is(metadata) && orNull(zookeeper) === null) throw metadata;
    return await work({ ...call, zookeeper, cluster, metadata });
  } finally {
    timer.clear();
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

/** Requests all topics, because brokers may create one that a request names. */
async function readMetadata(
  { config, signal }: AdminSetup,
  cluster: Cluster,
  zookeeper: ClusterAccess['zookeeper'],
): Promise<MetadataCache> {
  if (ConnectorError.is(zookeeper) && config['bootstrap.servers'] === undefined) throw zookeeper;
  const session = orNull(zookeeper)?.session;
  if (session !== undefined) await cluster.useSession(session, signal);
  await cluster.refresh('all', { signal });
  return cluster.metadata;
}
