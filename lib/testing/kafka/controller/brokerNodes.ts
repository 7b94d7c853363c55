import type { LocalSession } from '../../zookeeper/LocalSession';
import type { BrokerProperties } from '../cluster/BrokerProperties';
import type { LiveBroker } from '../cluster/KafkaState';
import { type Generation, isSince } from '../protocol/Generation';
import { readObject } from './topicNodes';

const LISTENER = /^PLAINTEXT:\/\/(.*):(\d+)$/;

/** The nodes that brokers create when they start, with the first release that does so. */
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
 * The address that a broker advertises: the one on which it listens, unless its properties name another.
 *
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

/** The data of /brokers/ids/N. The fields have the order in which the release writes them. 0.8 and 0.9 have no racks. */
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

/** Null for data that is not a registration. */
export function readRegistration(id: number, data: Buffer): LiveBroker | null {
  const node = readObject(data);
  if (node === null || typeof node['host'] !== 'string' || typeof node['port'] !== 'number') return null;
  const { host, port, rack } = node;
  return { id, host, port, ...(typeof rack === 'string' && { rack }) };
}

/** The data of /controller. */
export function writeControllerNode(brokerId: number, generation: Generation, nowMs: number): string {
  const timestamp = String(nowMs);
  if (generation !== '3.9') return JSON.stringify({ version: 1, brokerid: brokerId, timestamp });
  return JSON.stringify({ version: 2, brokerid: brokerId, timestamp, kraftControllerEpoch: -1 });
}

/** Creates the nodes that a broker of the release creates when it starts. Existing nodes are not changed. */
export function makePersistentNodes(session: LocalSession, generation: Generation): void {
  for (const [path, since] of PERSISTENT_PATHS) if (isSince(generation, since)) session.mkdirp(path);
}

/** Returns the id of the cluster that is stored; stores this one if there is none. Releases before 0.10.2 store none. */
export function storeClusterId(session: LocalSession, generation: Generation, clusterId: string): string {
  if (!isSince(generation, '0.10.2')) return clusterId;
  const node = session.get(CLUSTER_ID_PATH);
  if (node !== null) return String(readObject(node.data)?.['id']);
  session.mkdirp('/cluster');
  session.create(CLUSTER_ID_PATH, JSON.stringify({ version: '1', id: clusterId }));
  return clusterId;
}

/** Brokers of 1.1 reserve a block of producer ids when they start. */
export function reserveProducerIds(session: LocalSession, generation: Generation, brokerId: number): void {
  if (generation !== '1.1') return;
  const data = session.get(PRODUCER_IDS_PATH)?.data;
  const last = data === undefined ? null : readObject(data);
  const start = last === null ? 0 : Number(last['block_end']) + 1;
  const block = { block_start: String(start), block_end: String(start + PRODUCER_ID_BLOCK - 1) };
  session.set(PRODUCER_IDS_PATH, JSON.stringify({ version: 1, broker: brokerId, ...block }));
}

/** Increments the number of controllers that the cluster has had, and returns it. */
export function nextControllerEpoch(session: LocalSession, generation: Generation): number {
  const path = '/controller_epoch';
  const node = session.get(path);
  const epoch = node === null ? 1 : Number(node.data.toString('utf8')) + 1;
  if (node === null) session.create(path, generation === '3.9' ? '0' : String(epoch));
  if (node !== null || generation === '3.9') session.set(path, String(epoch));
  return epoch;
}

/** A controller of 3.9 declares that the cluster has no features to agree on. */
export function storeFeatures(session: LocalSession, generation: Generation): void {
  if (generation !== '3.9' || session.get('/feature') !== null) return;
  session.create('/feature', JSON.stringify({ features: {}, version: 2, status: 1 }));
}
