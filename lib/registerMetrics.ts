import { hasBrand } from './common/hasBrand';
import { wrongArguments } from './common/wrongArguments';
import { METRICS } from './monitoring/metricTable';
import type { ZookeeperConsumerConnector } from './ZookeeperConsumerConnector';

/** The methods of a prom-client `Registry` that `registerMetrics` uses. */
export interface MetricsRegistry {
  /** Adds a metric to the registry. */
  registerMetric(metric: object): void;
  /** Returns the metric that is registered under this name, if there is one. */
  getSingleMetric(name: string): unknown;
}

type Figures = Readonly<Record<string, number>>;

interface Source {
  readonly labels: Readonly<Record<string, string>>;
  readonly read: () => Figures;
  readonly topicLags: () => ReadonlyMap<string, number>;
}

/** This is not Java's name `records-lag`, because a program may have registered a gauge of its own under that name. */
const TOPIC_LAG = 'topic-records-lag';
const HELP = {
  ...METRICS,
  [TOPIC_LAG]: 'The unread messages in the owned partitions of a topic.',
  'health-problems': 'The number of problems that health() reports.',
};
/**
 * A short-lived cache of each connector's metrics, cleared in the next microtask. A Prometheus scrape asks for each
 * metric separately. The cache ensures that all values in one scrape come from the same snapshot.
 */
const readings = new Map<Source, Figures>();

/**
 * The property key that identifies this package's metrics in a registry. `instanceof` would not recognize metrics that
 * another copy of the package has created, for example before a hot reload. Each copy adds its connectors directly to
 * the `sources` field of such a metric, so change this key if a metric ever needs a field of `Source` that an earlier
 * copy with the same metric does not set.
 */
const BRAND = Symbol.for('zookeeper-consumer-connector.ConnectorMetric');

/**
 * A prom-client metric, such as the maximum lag. It reports the series of each connector that has been added to the
 * registry.
 */
class ConnectorMetric {
  /** The metric's name. It is writable, because an OpenMetrics registry removes the suffix `_total` from it. */
  name: string;
  readonly help: string;
  readonly type: 'counter' | 'gauge';
  /**
   * Tells prom-client how to merge values with the same labels from the workers of a Node cluster. Each connector has
   * its own labels, so there is only one such value, and taking the first is enough.
   */
  readonly aggregator = 'first';
  /** The connectors that report this metric, keyed by consumer id. */
  readonly sources = new Map<string, Source>();
  readonly [BRAND] = true;
  readonly #key: string;

  constructor(key: string, help: string) {
    this.#key = key;
    this.name = `kafka_consumer_${key.replaceAll('-', '_')}`;
    this.help = help;
    this.type = key.endsWith('-total') ? 'counter' : 'gauge';
  }

  get(): object {
    const { name, help, type, aggregator } = this;
    const values = [...this.sources.values()].flatMap((source) => seriesOf(source, this.#key));
    return { name, help, type, aggregator, values };
  }

  reset(): void {
    // There is nothing to reset, because the connectors hold the values.
  }
}

function seriesOf(source: Source, key: string): object[] {
  const { labels } = source;
  if (key !== TOPIC_LAG) return [{ labels: { ...labels }, value: readingOf(source)[key] }];
  return Array.from(source.topicLags(), ([topic, value]) => ({ labels: { ...labels, topic }, value }));
}

function readingOf(source: Source): Figures {
  if (readings.size === 0) queueMicrotask(() => readings.clear());
  const figures = readings.get(source) ?? source.read();
  readings.set(source, figures);
  return figures;
}

/**
 * Adds the metrics of a connector to a prom-client registry, until the connector is shut down. The metrics are named
 * `kafka_consumer_records_lag_max` and so on, and have the labels `group` and `consumer_id`.
 * `kafka_consumer_topic_records_lag` also has the label `topic`, and a series for each topic in which the member owns
 * a partition. Several connectors can share a registry.
 *
 * @throws ConnectorError CONFIG_INVALID (wrong arguments)
 */
export function registerMetrics(connector: ZookeeperConsumerConnector, registry: MetricsRegistry): void {
  if (!hasMethod(connector, 'metrics') || !hasMethod(registry, 'registerMetric')) {
    throw wrongArguments([
      'registerMetrics takes a connector and a registry: registerMetrics(connector, promClient.register)',
    ]);
  }
  const { groupId, consumerId } = connector;
  const source: Source = {
    labels: { group: groupId, consumer_id: consumerId },
    read: () => ({ ...connector.metrics(), 'health-problems': connector.health().problems.length }),
    topicLags: () => connector.topicLags(),
  };
  for (const [key, help] of Object.entries(HELP)) {
    const created = new ConnectorMetric(key, help);
    const registered = registry.getSingleMetric(created.name);
    const { sources } = isConnectorMetric(registered) ? registered : created;
    if (sources === created.sources) registry.registerMetric(created);
    sources.set(consumerId, source);
    void connector.closed.then(() => sources.get(consumerId) === source && sources.delete(consumerId));
  }
  // Read the metrics once now. The first read makes the connector start its background checks, such as the lookup of
  // end offsets, so that their results are ready for the first Prometheus scrape.
  source.read();
}

function isConnectorMetric(metric: unknown): metric is ConnectorMetric {
  return hasBrand(metric, BRAND);
}

function hasMethod(value: unknown, name: string): boolean {
  return typeof value === 'object' && value !== null && typeof Reflect.get(value, name) === 'function';
}
