import type { SecurityProtocol } from '../security/connectionSecurity';
import {
  fieldOf,
  isJsonObject,
  parseZnodeObject,
  znodeError,
  type JsonObject,
  type ZnodeData,
  type ZnodeSubject,
} from '../zookeeper/znodeText';

/** The address of a broker for one security protocol. */
export interface Broker {
  readonly id: number;
  /** A host name or an IP address. An IPv6 address has no brackets. */
  readonly host: string;
  readonly port: number;
  /** The broker's other listeners with the same security protocol. Undefined if there are none. */
  readonly others?: readonly { readonly host: string; readonly port: number }[];
  /** The format version of the broker's registration in ZooKeeper: 1 up to Kafka 0.8, and 2 or higher since 0.9. */
  readonly registrationVersion: number;
}

interface Listener {
  readonly name: string;
  readonly protocol: string;
  readonly host: string;
  readonly port: number;
}

/**
 * Decodes the data of `/brokers/ids/<id>`. Unknown fields are ignored, and unknown format versions are accepted.
 *
 * @param protocol - the value of `security.protocol`, which selects the listener to use
 */
export function decodeBroker(id: number, data: ZnodeData, path: string, protocol: SecurityProtocol): Broker {
  const subject: ZnodeSubject = { code: 'BROKER_ERROR', what: 'broker registration', path };
  const { text, fields } = parseZnodeObject(data, subject);
  const listeners = listenersOf(fields);
  const registrationVersion = versionOf(fields, listeners.length > 0);
  // Use the fields `host` and `port` only if there are no listeners, as in version 1. From version 2 on, these fields
  // just repeat one listener, or are null and -1.
  const plain = listeners.length > 0 ? undefined : hostAndPort(fields);
  if (listeners.length === 0 && plain === undefined) {
    throw znodeError(subject, text, 'has neither a host with a port nor a usable listener in "endpoints"');
  }
  const known = plain === undefined ? listeners : [{ name: 'PLAINTEXT', protocol: 'PLAINTEXT', ...plain }];
  const [wanted, ...others] = listenersFor(protocol, known);
  if (wanted !== undefined) {
    return {
      id,
      host: wanted.host,
      port: wanted.port,
      registrationVersion,
      ...(others.length > 0 && { others: others.map(({ host, port }) => ({ host, port })) }),
    };
  }
  const names = known.map((one) => (one.name === one.protocol ? one.name : `${one.name} (${one.protocol})`));
  throw znodeError(
    subject,
    text,
    `has no ${protocol} listener, which security.protocol requires; it has ${names.join(', ')}`,
  );
}

function versionOf(fields: JsonObject, hasListeners: boolean): number {
  const version = fieldOf(fields, 'version');
  if (typeof version === 'number' && Number.isSafeInteger(version)) return version;
  return hasListeners ? 2 : 1;
}

function hostAndPort(fields: JsonObject): { host: string; port: number } | undefined {
  const host = fieldOf(fields, 'host');
  const port = fieldOf(fields, 'port');
  if (typeof host !== 'string' || host === '' || typeof port !== 'number' || !isPort(port)) return undefined;
  return { host: withoutBrackets(host), port };
}

function listenersOf(fields: JsonObject): Listener[] {
  const endpoints = fieldOf(fields, 'endpoints');
  if (!Array.isArray(endpoints)) return [];
  const protocols = fieldOf(fields, 'listener_security_protocol_map');
  return endpoints.flatMap((endpoint: unknown) => {
    const listener = typeof endpoint === 'string' ? parseEndpoint(endpoint, protocols) : undefined;
    return listener === undefined ? [] : [listener];
  });
}

/**
 * Parses `NAME://host:port`, where an IPv6 host is in brackets. On brokers without named listeners, NAME is the
 * security protocol.
 */
function parseEndpoint(endpoint: string, protocols: unknown): Listener | undefined {
  const match = /^([^:/]+):\/\/(.+):([0-9]+)$/.exec(endpoint);
  const [, name, host, portText] = match ?? [];
  const port = Number(portText);
  if (name === undefined || host === undefined || !isPort(port)) return undefined;
  const mapped = isJsonObject(protocols) ? fieldOf(protocols, name) : undefined;
  const protocol = typeof mapped === 'string' ? mapped : name;
  return { name, protocol: protocol.toUpperCase(), host: withoutBrackets(host), port };
}

/**
 * Returns the listeners that use this protocol. A listener named after the protocol comes first, because JVM consumers
 * use that listener.
 */
function listenersFor(protocol: SecurityProtocol, listeners: readonly Listener[]): readonly Listener[] {
  const fitting = listeners.filter((listener) => listener.protocol === protocol);
  const isNamedSo = ({ name }: Listener): boolean => name.toUpperCase() === protocol;
  return [...fitting.filter(isNamedSo), ...fitting.filter((listener) => !isNamedSo(listener))];
}

function isPort(port: number): boolean {
  return Number.isInteger(port) && port >= 1 && port <= 65_535;
}

function withoutBrackets(host: string): string {
  return host.replace(/^\[(.*)\]$/, '$1');
}
