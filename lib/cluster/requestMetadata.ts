import { backoff } from '../common/backoff';
import { Deadline, retry } from '../common/Deadline';
import { ConnectorError } from '../common/errors';
import { orError, orThrow } from '../common/orError';
import { brokerAddress, type BrokerEndpoint, type BrokerVersions } from '../kafka/connection/brokerVersions';
import { mayCreateTopics, metadataRequest, type ClusterMetadata } from '../kafka/protocol/metadata';
import type { BrokerPool } from './BrokerPool';
import type { ClusterIdentity } from './ClusterIdentity';
import { HEAD_START_MS, type KnownBrokers } from './KnownBrokers';

const BACKOFF = { firstMs: 50, maxMs: 500 };
/** How often a client's first request is repeated if the brokers know none of its topics. */
const RETRIES_WITHOUT_TOPICS = 3;

export interface MetadataSources {
  readonly pool: BrokerPool;
  readonly brokers: KnownBrokers;
  readonly identity: ClusterIdentity;
  /** How long to ask again while the brokers that respond have only just started. */
  readonly startingMs: number;
  readonly headStartMs?: number | undefined;
}

export interface MetadataQuery {
  readonly topics: readonly string[] | 'all';
  /** Whether one of them may not exist. Old brokers would create it, so they are asked for all topics instead. */
  readonly mayBeAbsent: boolean;
  /** Whether the client has no metadata yet. */
  readonly isFirst: boolean;
  /** How many brokers should respond, given the first response. */
  readonly wanted: (first: ClusterMetadata) => number;
  readonly signal: AbortSignal;
}

/** What one broker has responded. */
export interface MetadataView extends ClusterMetadata {
  readonly from: BrokerEndpoint;
  readonly versions: BrokerVersions;
}

export interface MetadataViews {
  /** Without those of brokers that are cut off from their cluster. */
  readonly views: readonly [MetadataView, ...MetadataView[]];
  /** Whether all brokers that were asked have responded. */
  readonly isComplete: boolean;
}

/** Requests metadata from the first broker of our cluster that has any, and from as many others as the query wants. */
export async function requestMetadata(
  sources: MetadataSources,
  query: MetadataQuery,
): Promise<MetadataViews> {
  const { brokers, headStartMs = HEAD_START_MS } = sources;
  const first = await firstView(sources, query);
  const wanted = query.wanted(first);
  if (wanted === 1) return { views: [first], isComplete: true };

  const others = first.brokers.filter((one) => brokerAddress(one) !== brokerAddress(first.from));
  // A bootstrap server under another name may be any of the brokers, so it does not count.
  const isAdvertised = others.length < first.brokers.length;
  const asked = brokers
    .inOrderToTry(others.map((one) => brokers.at(one)))
    .slice(0, isAdvertised ? wanted - 1 : wanted);
  const deadline = new Deadline(headStartMs, query.signal);
  const results = await Promise.all(
    asked.map((broker) =>
      deadline.run((signal) => viewOf(broker, sources, { ...query, signal })).catch(() => null),
    ),
  );
  query.signal.throwIfAborted();
  const more = results.filter((view) => view?.brokers.length).filter((view) => view !== null);
  const all = isAdvertised ? [first, ...more] : more;
  const [best = first, ...rest] = all.filter((view) => !all.some((other) => isCutOff(view, other)));
  return { views: [best, ...rest], isComplete: more.length === asked.length };
}

/** A broker that has just started knows no brokers at first (KAFKA-7924), and then no topics. */
async function firstView(sources: MetadataSources, query: MetadataQuery): Promise<MetadataView> {
  const { brokers, startingMs, headStartMs } = sources;
  const { signal, isFirst } = query;
  const starting = new Set<string>();
  const ask = async (endpoint: BrokerEndpoint, ending: AbortSignal): Promise<MetadataView> => {
    const view = await viewOf(endpoint, sources, { ...query, signal: ending });
    if (view.brokers.length > 0) return view;
    const broker = brokerAddress(endpoint);
    starting.add(broker);
    const text = `broker ${broker} has no metadata yet: it has just started, or cannot reach its controller`;
    throw new ConnectorError('BROKER_UNREACHABLE', text, { broker });
  };
  const attempt = (): Promise<MetadataView | ConnectorError> => {
    starting.clear();
    return orError(brokers.askAny(ask, { signal, headStartMs }));
  };
  const startingDeadline = new Deadline(startingMs);
  let withoutTopics = 0;
  const isFinal = (view: MetadataView | ConnectorError): boolean => {
    if (ConnectorError.is(view)) return starting.size === 0 || signal.aborted || startingDeadline.isOver;
    // Later, the topics that we know show that a broker lacks them.
    const hasTopics = view.topics.some(({ partitions }) => partitions.length > 0);
    return hasTopics || !isFirst || withoutTopics++ === RETRIES_WITHOUT_TOPICS;
  };
  // `isFinal` has the limits: a view without topics is checked again, however late it comes.
  const last = await retry(new Deadline(Infinity, signal), attempt, {
    pauseMs: (view, retries) => (isFinal(view) ? null : backoff(retries, BACKOFF)),
  });
  return orThrow(last);
}

async function viewOf(
  from: BrokerEndpoint,
  { pool, identity }: MetadataSources,
  { topics, mayBeAbsent, signal }: MetadataQuery,
): Promise<MetadataView> {
  const versions = await pool.versionsOf(from, signal);
  const needsAll = mayBeAbsent && mayCreateTopics(versions);
  const metadata = await pool.request(from, metadataRequest(needsAll ? 'all' : topics), { signal });
  identity.check(from, metadata.clusterId);
  return { ...metadata, from, versions };
}

/** A broker that has lost its controller still lists the others, but they no longer list it. */
function isCutOff(view: MetadataView, other: MetadataView): boolean {
  return lists(view, other.from) && !lists(other, view.from);
}

function lists({ brokers }: MetadataView, broker: BrokerEndpoint): boolean {
  return brokers.some((one) => one.id === broker.id || brokerAddress(one) === brokerAddress(broker));
}
