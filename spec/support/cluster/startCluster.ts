import path from 'node:path';

import { EmbeddedCluster, type EmbeddedClusterOptions } from '../../../lib/testing';
import { REPEATED_SPECS } from '../../tools/runner/repeatedSpecs';
import { BrokerTaps } from '../proxy/BrokerTaps';
import { BROKER_SIZES, type BrokerAddress } from './clusterFiles';
import { clusterKind } from './clusterKinds';
import { EmbeddedTestCluster } from './EmbeddedTestCluster';
import { KraftCluster, type KraftClusterOptions } from './KraftCluster';
import { RealCluster, type RealClusterOptions } from './RealCluster';
import type { Brokers, BrokerProperties, TestCluster, TestClusterOptions } from './TestCluster';

export interface TapOptions {
  /**
   * Puts a proxy (a "tap") in front of each broker. The proxy records requests, can hold them back or change them, and
   * stays in place when the broker restarts. If `clients` is set, the proxies affect only clients whose client id
   * starts with that text.
   */
  readonly taps?: true | { readonly clients: string };
}

/**
 * A running cluster, plus the proxies in front of its brokers (`taps`). There are proxies only if the `taps` option was
 * set.
 */
export type Started<C = EmbeddedCluster> = C & { readonly taps: BrokerTaps };

export interface EmbeddedOptions extends EmbeddedClusterOptions {
  readonly on?: never;
}

interface CommonOptions extends TestClusterOptions {
  readonly on: 'both' | 'embedded' | 'real';
  readonly kraft?: never;
}

interface RealOptions extends RealClusterOptions {
  readonly on: 'real';
  readonly kraft?: never;
}

interface KraftOptions extends KraftClusterOptions {
  readonly on: 'both' | 'real';
  /** Whether the brokers run without ZooKeeper. */
  readonly kraft: boolean;
}

type Options = EmbeddedOptions | CommonOptions | RealOptions | KraftOptions;

/** Starts an embedded (in-process) cluster with its full API, including `produce` and `failNextRequest`. */
export function startCluster(options?: EmbeddedOptions & TapOptions): Promise<Started>;
/** Starts real brokers and ZooKeeper in a JVM. */
export function startCluster(options: RealOptions & TapOptions): Promise<Started<RealCluster>>;
/**
 * Starts a cluster that offers only the methods that embedded and real clusters share. With `on: 'both'`, the cluster
 * is embedded by default, and real when the test runner runs the spec a second time with CLUSTERS=real.
 */
export function startCluster(options: CommonOptions & TapOptions): Promise<Started<TestCluster>>;
/** Starts real KRaft brokers, which have no ZooKeeper. */
export function startCluster(
  options: KraftOptions & { readonly on: 'real'; readonly kraft: true } & TapOptions,
): Promise<Started<KraftCluster>>;
/**
 * Starts brokers that use KRaft or ZooKeeper, depending on `kraft`. With KRaft, an embedded cluster always imitates
 * Kafka 4.0.0.
 */
export function startCluster(options: KraftOptions & TapOptions): Promise<Started<Brokers>>;
export async function startCluster({ taps: wanted, ...options }: Options & TapOptions = {}): Promise<
  Started<Brokers>
> {
  const taps = new BrokerTaps(options.kafka ?? '', typeof wanted === 'object' ? wanted.clients : '');
  const brokerProperties = async (broker: BrokerAddress): Promise<BrokerProperties> => ({
    ...(await propertiesOf(options, broker)),
    ...(await taps.advertise(broker)),
  });
  try {
    const cluster = await startServers(wanted === undefined ? options : { ...options, brokerProperties });
    const stopServers = cluster.stop.bind(cluster);
    return Object.assign(cluster, {
      taps,
      stop: () => stopServers().finally(() => taps[Symbol.asyncDispose]()),
    });
  } catch (error) {
    await taps[Symbol.asyncDispose]();
    throw error;
  }
}

function startServers(options: Options): Promise<Brokers> {
  if (options.on === undefined) return EmbeddedCluster.start(options);
  const { on, kraft = false, ...others } = options;
  if (on === 'both') assertSpecIsRepeated();
  if (on === 'real' || (on === 'both' && clusterKind() === 'real')) {
    return kraft ? KraftCluster.start(others) : RealCluster.start(others);
  }
  return kraft ? imitateKraft(others) : EmbeddedTestCluster.start(others);
}

/**
 * Throws if the current integration spec is missing from `REPEATED_SPECS`, the list of specs that are run a second time
 * on real servers. A spec that is not listed would pass without ever running on them.
 */
function assertSpecIsRepeated(): void {
  // Tools and child processes also start clusters. They run outside jest, so there is no spec to check.
  if (typeof expect === 'undefined') return;
  const { testPath = '' } = expect.getState();
  const file = path.relative(path.join(__dirname, '../..'), testPath).replaceAll(path.sep, '/');
  if (!file.startsWith('integration/') || REPEATED_SPECS.includes(file)) return;
  throw new Error(
    "This spec starts a cluster with on: 'both', directly or through a helper such as useCluster, but the runner " +
      `does not repeat it on real servers. Add '${file}' to spec/tools/runner/repeatedSpecs.ts. ` +
      "If the spec cannot run on real servers, call startCluster without on: 'both'.",
  );
}

async function imitateKraft(options: KraftClusterOptions): Promise<Brokers> {
  // An embedded cluster calls `brokerProperties` at every restart of a broker, but a real cluster calls it only once
  // per broker. Cache the first result so that both behave alike.
  const given: BrokerProperties[] = [];
  const cluster = await EmbeddedCluster.start({
    kafka: '4',
    brokers: options.brokers ?? 1,
    brokerProperties: async (broker) => ({
      ...BROKER_SIZES,
      ...(given[broker.id] ??= await propertiesOf(options, broker)),
    }),
  });
  return Object.assign(cluster, { kafka: options.kafka });
}

async function propertiesOf(
  { brokerProperties = {} }: Pick<EmbeddedClusterOptions, 'brokerProperties'>,
  broker: BrokerAddress,
): Promise<BrokerProperties> {
  return typeof brokerProperties === 'function' ? brokerProperties(broker) : brokerProperties;
}
