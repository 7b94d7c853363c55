import { Deadline } from '../common/Deadline';
import { ConnectorError } from '../common/errors';
import type { BrokerEndpoint } from '../kafka/connection/brokerVersions';
import type { BrokerPool } from './BrokerPool';
import { ForeignBroker, type ClusterIdentity, type NamedCluster } from './ClusterIdentity';
import type { KnownBrokers } from './KnownBrokers';

const LIMIT_MS = 3_000;
const HEAD_START_MS = 300;

interface Parts {
  readonly pool: BrokerPool;
  readonly brokers: KnownBrokers;
  readonly identity: ClusterIdentity;
}

/**
 * Resolves as soon as one of `bootstrap.servers` responds with the cluster id in `named`, or with any id if `named` is
 * null. Rejects with CONFIG_INVALID if only brokers of a different cluster respond.
 */
export async function assertBootstrap(
  { pool, brokers, identity }: Parts,
  named: NamedCluster | null,
  signal: AbortSignal,
): Promise<void> {
  const among = brokers.bootstrap;
  if (among.length === 0) return;
  const mismatches: ConnectorError[] = [];
  const ask = async (broker: BrokerEndpoint, ending: AbortSignal): Promise<void> => {
    const id = await pool.versionsOf(broker, ending).then(
      () => identity.id,
      (error: unknown) => {
        if (error instanceof ForeignBroker) return error.clusterId;
        throw error;
      },
    );
    if (named === null || id === named.id) return;
    const mismatch = new ConnectorError(
      'CONFIG_INVALID',
      `bootstrap.servers and zookeeper.connect do not belong together: the brokers are those of cluster ${id}, but ${named.path} in ` +
        `ZooKeeper names cluster ${named.id}. Correct the wrong address. If both are right, see "Wrong addresses" in docs/reference/migrating.md`,
      { path: named.path },
    );
    mismatches.push(mismatch);
    throw mismatch;
  };
  const late = (): Error =>
    new ConnectorError('BROKER_UNREACHABLE', `none of bootstrap.servers has responded within ${LIMIT_MS} ms`);
  try {
    await new Deadline(LIMIT_MS, signal).run(
      (ending) => brokers.askAny(ask, { signal: ending, among, headStartMs: HEAD_START_MS }),
      late,
    );
  } catch (error) {
    throw mismatches[0] ?? error;
  }
}

export function isMismatch(error: unknown): boolean {
  return ConnectorError.is(error) && error.code === 'CONFIG_INVALID';
}
