import { excerpt } from '../../util/excerpt';
import { similarName } from '../propertyNames';

/** An unsupported property that asks for a more secure connection than there would be without it. */
interface UnmetRequest {
  readonly about: keyof typeof CONSEQUENCES;
  /** Values that ask for nothing, besides empty and false ones. */
  readonly harmless?: RegExp;
  /** Settings that do what is asked for, if one of them is given. */
  readonly metBy?: readonly string[];
  readonly expected: string;
}

const CONSEQUENCES = {
  zookeeper:
    'it is not supported, so everything would be sent to ZooKeeper unencrypted, including the password in zookeeper.auth',
  'brokers without TLS': 'it is not supported, so connections to brokers would not be encrypted',
  'brokers with TLS': 'it is not supported, so connections to brokers would be less secure than intended',
} as const;

const ZOOKEEPER_TLS: UnmetRequest = {
  about: 'zookeeper',
  expected: 'zookeeper.ssl.client.enable=true instead',
};
const BROKER_TLS: UnmetRequest = {
  about: 'brokers without TLS',
  expected: 'SSL or SASL_SSL in security.protocol',
};
const TRUST: UnmetRequest = {
  about: 'brokers with TLS',
  metBy: ['ssl.truststore.location', 'ssl.truststore.certificates'],
  expected: 'the trusted certificates in ssl.truststore.location',
};

/** Properties of the Java clients of Kafka and ZooKeeper, of kafka-node, and of librdkafka. */
const FOREIGN: ReadonlyMap<string, UnmetRequest> = new Map([
  ['zookeeper.client.secure', ZOOKEEPER_TLS],
  ['ssl', BROKER_TLS],
  ['sslOptions', BROKER_TLS],
  ['ssl.engine.factory.class', { ...TRUST, harmless: /\.DefaultSslEngineFactory$/ }],
  ['ssl.trustmanager.algorithm', { ...TRUST, harmless: /^(Ibm)?PKIX$|^(Sun|Ibm)X509$/i }],
  ['ssl.ca.location', TRUST],
  ['ssl.ca.pem', TRUST],
  ['ssl.crl.location', { about: 'brokers with TLS', expected: 'no certificate revocation list' }],
]);

/** Settings of this package that must not be ignored if they are misspelt, because connections would be less secure. */
const OWN: ReadonlyMap<string, Pick<UnmetRequest, 'about' | 'harmless'>> = new Map([
  ['security.protocol', { about: 'brokers without TLS', harmless: /^(SASL_)?PLAINTEXT$/i }],
  ['ssl.truststore.location', { about: 'brokers with TLS' }],
  ['ssl.truststore.certificates', { about: 'brokers with TLS' }],
  ['ssl.enabled.protocols', { about: 'brokers with TLS' }],
  ['ssl.cipher.suites', { about: 'brokers with TLS' }],
]);

/**
 * Faults of unknown properties that must not be ignored, because a connection would be less secure than intended. Other
 * unknown properties only cause a warning.
 */
export function unmetRequestFaults(
  given: ReadonlyMap<string, unknown>,
  unknown: readonly string[],
  { brokersHaveTls, usesZookeeper }: { readonly brokersHaveTls: boolean; readonly usesZookeeper: boolean },
): string[] {
  const applies = {
    zookeeper: usesZookeeper,
    'brokers with TLS': brokersHaveTls,
    'brokers without TLS': !brokersHaveTls,
  };
  return unknown.flatMap((name) => {
    const request = FOREIGN.get(name) ?? misspelt(name);
    if (request === undefined || !applies[request.about] || !isMade(request, given.get(name))) return [];
    if (request.metBy?.some((other) => given.has(other)) === true) return [];
    const subject = FOREIGN.has(name) ? name : excerpt(name);
    return [`${subject}: ${CONSEQUENCES[request.about]}; expected ${request.expected}`];
  });
}

function misspelt(name: string): UnmetRequest | undefined {
  const meant = similarName(name) ?? '';
  const request = OWN.get(meant);
  return request && { ...request, metBy: [meant], expected: `${meant}, if that is what you mean` };
}

function isMade({ harmless }: UnmetRequest, value: unknown): boolean {
  if (typeof value !== 'string') return Boolean(value);
  const text = value.trim();
  return text !== '' && text.toLowerCase() !== 'false' && harmless?.test(text) !== true;
}
