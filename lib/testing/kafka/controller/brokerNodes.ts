import type { LocalSession } from '../../zookeeper/LocalSession';
import type { BrokerProperties } from '../cluster/BrokerProperties';
import type { LiveBroker } from '../cluster/KafkaState';
import { type Generation, isSince } from '../protocol/Generation';
import { readObject } from './topicNodes';

const LISTENER = /^PLAINTEXT:\/\/(.*):(\d+)$/;

/** The persistent znodes that brokers create at startup, each with the first Kafka release that creates it. */
const PERSISTENT_PATHS: readonly (readonly [path: string, since: Generation])[] = [
  ['/consumers', '0.8'],
  ['/brokers/ids', '0.8'],
  ['/brokers/topics', '0.8'],
  ['/config/changes', '0.8'],
  ['/config/topics', '0.8'],
  ['/config/clients', '0.9'],
  ['/config/users', '1.1'],
  ['/config/brokers', '1.1'],
  ['/config/ips', '3.9'],
  ['/admin/delete_topics', '0.8'],
  ['/brokers/seqid', '0.9'],
  ['/isr_change_notification', '0.9'],
  ['/latest_producer_id_block', '1.1'],
  ['/log_dir_event_notification', '1.1'],
];

const CLUSTER_ID_PATH = '/cluster/id';
const PRODUCER_IDS_PATH = '/latest_producer_id_block';
const PRODUCER_ID_BLOCK = 1000;

/**
 * Returns the address that a broker advertises. This is its listening address, unless an advertised.* property
 * overrides it.
 * @throws RangeError for an invalid advertised address
 */
export function advertisedAddress(
  listening: LiveBroker,
  generation: Generation,
  properties: BrokerProperties,
): LiveBroker {
  const { id } = listening;
  const listeners = generation === '0.8' ? '' : properties.get('advertised.listeners');
  if (listeners !== '') {
    const [, host, port] = LISTENER.exec(listeners) ?? [];
    if (host !== undefined) return { id, host, port: Number(port) };
    throw new RangeError(
      `advertised.listeners must be like PLAINTEXT://host:port, not ${JSON.stringify(listeners)}`,
    );
  }
  const host = properties.get('advertised.host.name');
  const port = properties.get('advertised.port');
  return {
    id,
    host: host === '' ? listening.host : host,
    port: port === '' ? listening.port : Number(port),
  };
}

/**
 * Returns the JSON for a broker's /brokers/ids/N znode, with the fields in the order in which the Kafka release writes
 * them. Kafka 0.8 and 0.9 do not write the rack.
 */
export function writeRegistration(
  { host, port, rack }: LiveBroker,
  generation: Generation,
  nowMs: number,
): string {
  const timestamp = String(nowMs);
  const endpoints = [`PLAINTEXT://${host}:${port}`];
  const listener_security_protocol_map = { PLAINTEXT: 'PLAINTEXT' };
  const jmx_port = -1;
  switch (generation) {
    case '0.8':
      return JSON.stringify({ jmx_port, timestamp, host, version: 1, port });
    case '0.9':
      return JSON.stringify({ jmx_port, timestamp, endpoints, host, version: 2, port });
    case '0.10.2':
    case '1.1':
      return JSON.stringify({
        listener_security_protocol_map,
        endpoints,
        jmx_port,
        host,
        timestamp,
        port,
        version: 4,
        rack,
      });
    case '3.9':
    case '4':
      return JSON.stringify({
        features: {},
        listener_security_protocol_map,
        endpoints,
        jmx_port,
        port,
        host,
        version: 5,
        timestamp,
        rack,
      });
  }
}

/** Parses the data of a /brokers/ids/N znode. Returns null if it is not a valid broker registration. */
export function readRegistration(id: number, data: Buffer): LiveBroker | null {
  const node = readObject(data);
  if (node === null || typeof node['host'] !== 'string' || typeof node['port'] !== 'number') return null;
  const { host, port, rack } = node;
  return { id, host, port, ...(typeof rack === 'string' && { rack }) };
}

/** Returns the JSON for the /controller znode. */
export function writeControllerNode(brokerId: number, generation: Generation, nowMs: number): string {
  const timestamp = String(nowMs);
  if (generation !== '3.9') return JSON.stringify({ version: 1, brokerid: brokerId, timestamp });
  return JSON.stringify({ version: 2, brokerid: brokerId, timestamp, kraftControllerEpoch: -1 });
}

/** Creates the persistent znodes that a broker of this Kafka release creates at startup, unless they already exist. */
export function makePersistentNodes(session: LocalSession, generation: Generation): void {
  for (const [path, since] of PERSISTENT_PATHS) if (isSince(generation, since)) session.mkdirp(path);
}

/**
 * Returns the cluster id from ZooKeeper. If ZooKeeper has none yet, stores `clusterId` there and returns it. Kafka
 * releases before 0.10.2 do not store a cluster id, so for them this function just returns `clusterId`.
 */
export function storeClusterId(session: LocalSession, generation: Generation, clusterId: string): string {
  if (!isSince(generation, '0.10.2')) return clusterId;
  const node = session.get(CLUSTER_ID_PATH);
  if (node !== null) return String(readObject(node.data)?.['id']);
  session.mkdirp('/cluster');
  session.create(CLUSTER_ID_PATH, JSON.stringify({ version: '1', id: clusterId }));
  return clusterId;
}

/**
 * Reserves a block of producer ids in ZooKeeper, as Kafka 1.1 brokers do at startup. Does nothing for other releases.
 */
export function reserveProducerIds(session: LocalSession, generation: Generation, brokerId: number): void {
  if (generation !== '1.1') return;
  const data = session.get(PRODUCER_IDS_PATH)?.data;
  const last = data === undefined ? null : readObject(data);
  const start = last === null ? 0 : Number(last['block_end']) + 1;
  const block = { block_start: String(start), block_end: String(start + PRODUCER_ID_BLOCK - 1) };
  session.set(PRODUCER_IDS_PATH, JSON.stringify({ version: 1, broker: brokerId, ...block }));
}

/** Increments the controller epoch in the /controller_epoch znode, and returns the new epoch. */
export function nextControllerEpoch(session: LocalSession, generation: Generation): number {
  const path = '/controller_epoch';
  const node = session.get(path);
  const epoch = node === null ? 1 : Number(node.data.toString('utf8')) + 1;
  if (node === null) session.create(path, generation === '3.9' ? '0' : String(epoch));
  if (node !== null || generation === '3.9') session.set(path, String(epoch));
  return epoch;
}

/**
 * Creates the /feature znode with an empty feature list, as a Kafka 3.9 controller does. Does nothing for other
 * releases.
 */
export function storeFeatures(session: LocalSession, generation: Generation): void {
  if (generation !== '3.9' || session.get('/feature') !== null) return;
  session.create('/feature', JSON.stringify({ features: {}, version: 2, status: 1 }));
}
