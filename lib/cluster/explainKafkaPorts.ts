import { setMaxListeners } from 'node:events';

import { delay } from '../common/delay';
import { ConnectorError } from '../common/errors';
import type { Network } from '../common/socketFactory';
import { respondsAsKafka } from '../kafka/connection/respondsAsKafka';
import { parseConnectString, serverText } from '../zookeeper/connectString';
import type { SessionOptions } from '../zookeeper/ZookeeperSession';

/**
 * Waits for a ZooKeeper session to open, and improves the error if `zookeeper.connect` points at Kafka brokers.
 *
 * A broker ignores ZooKeeper requests or disconnects, so it looks just like an unhealthy ZooKeeper server. To tell them
 * apart, this function sends a Kafka request to each server once half of the connection timeout has passed. It does not
 * wait for the responses, but uses those that have arrived when the session fails to open.
 */
export async function explainKafkaPorts<T>(
  opening: Promise<T>,
  options: SessionOptions & Network,
): Promise<T> {
  const { socketFactory, addresses, connectionTimeoutMs: timeoutMs } = options;
  const { servers } = parseConnectString(options.servers);
  const ending = new AbortController();
  const { signal } = ending;
  // Turn off Node's listener leak warning, because the probe of every server adds an abort listener to this signal.
  setMaxListeners(Infinity, signal);
  const found = new Set<string>();
  void delay(timeoutMs / 2, signal).then(() =>
    Promise.all(
      servers.map(async (server) => {
        if (await respondsAsKafka({ ...server, timeoutMs, socketFactory, addresses, signal }))
          found.add(serverText(server));
      }),
    ),
  );
  try {
    return await opening;
  } catch (error) {
    if (found.size === 0 || !ConnectorError.is(error) || error.code !== 'ZOOKEEPER_UNREACHABLE') throw error;
    const others = servers.every((server) => found.has(serverText(server))) ? '' : ` ${error.message}`;
    const text =
      `Kafka, not ZooKeeper, responds at ${[...found].join(', ')}. Give zookeeper.connect the address of ZooKeeper, whose port ` +
      'is usually 2181. If the cluster has no ZooKeeper, as in Kafka 4, put the brokers into bootstrap.servers instead; a ' +
      `connector then also needs group.membership=coordinator.${others}`;
    throw new ConnectorError(error.code, text, { cause: error });
  } finally {
    ending.abort();
  }
}
