import { backoff } from '../common/backoff';
import { Deadline, retry } from '../common/Deadline';
import { ConnectorError } from '../common/errors';
import { orError, orThrow } from '../common/orError';
import { brokerAddress, type BrokerEndpoint, type BrokerVersions } from '../kafka/connection/brokerVersions';
import { mayCreateTopics, metadataRequest, type ClusterMetadata } from '../kafka/protocol/metadata';
import type { BrokerPool } from './BrokerPool';
import type { ClusterIdentity } from './ClusterIdentity';
import { HEAD_START_MS, type KnownBrokers } from './KnownBrokers';
import { isSameAddress, isSameBroker } from './sameBroker';

const BACKOFF = { firstMs: 50, maxMs: 500 };
/** How many times a client's first metadata request is retried if the brokers know none of the requested topics. */
const RETRIES_WITHOUT_TOPICS = 3;

export interface MetadataSources {
  readonly pool: BrokerPool;
  readonly brokers: KnownBrokers;
  readonly identity: ClusterIdentity;
  /** How long to retry while the responding brokers are still starting and have no metadata. */
  readonly startingMs: number;
  readonly headStartMs?: number | undefined;
}

export interface MetadataQuery {
  readonly topics: readonly string[] | 'all';
  /**
   * True if one of the topics may not exist. Old brokers would auto-create it, so they are asked for all topics
   * instead.
   */
  readonly mayBeAbsent: boolean;
  /** True if the client has no metadata yet. */
  readonly isFirst: boolean;
  /** Given the first response, returns how many brokers should be asked in total. */
  readonly wanted: (first: ClusterMetadata) => number;
  readonly signal: AbortSignal;
}

/** The metadata response of one broker. */
export interface MetadataView extends ClusterMetadata {
  readonly from: BrokerEndpoint;
  readonly versions: BrokerVersions;
}

export interface MetadataViews {
  /** The responses, excluding those from brokers that are cut off from their cluster. */
  readonly views: readonly [MetadataView, ...MetadataView[]];
  /** True if all brokers that were asked have responded. */
  readonly isComplete: boolean;
}

/** Requests metadata from one broker of our cluster, and then from as many more as `query.wanted` asks for. */
export async function requestMetadata(
  sources: MetadataSources,
  query: MetadataQuery,
): Promise<MetadataViews> {
  const { brokers, headStartMs = HEAD_START_MS } = sources;
  const first = await firstView(sources, query);
  const wanted = query.wanted(first);
  if (wanted === 1) return { views: [first], isComplete: true };

  const others = first.brokers.filter((one) => !isSameAddress(one, first.from));
  // The first response may have come through an address that is not in its own broker list, such as a DNS alias in
  // `bootstrap.servers`. We then cannot tell which broker sent it, and might count the same broker twice. So in that
  // case, do not count the first response, and ask `wanted` brokers from the list.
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

/**
 * Returns the first usable metadata response. Retries while the brokers are starting: a starting broker first lists no
 * brokers (KAFKA-7924), and then for a while no topics.
 */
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
    // A response without topics may come from a broker that is starting. If this is the client's first metadata
    // request, retry a few times. Later requests need no retry here: `MetadataCache` then knows which topics to expect,
    // and asks again if they are missing.
    const hasTopics = view.topics.some(({ partitions }) => partitions.length > 0);
    return hasTopics || !isFirst || withoutTopics++ === RETRIES_WITHOUT_TOPICS;
  };
  // The deadline is infinite because `isFinal` decides when to stop. With a real deadline, one slow response without
  // topics could use up all the time, and would not be retried.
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

/**
 * Returns true if the broker that sent `view` seems cut off from its cluster. Say that broker A sent `view`, and broker
 * B sent `other`. If A still lists B, but B no longer lists A, the cluster has dropped A without A noticing.
 */
function isCutOff(view: MetadataView, other: MetadataView): boolean {
  return lists(view, other.from) && !lists(other, view.from);
}

function lists({ brokers }: MetadataView, broker: BrokerEndpoint): boolean {
  return brokers.some((one) => isSameBroker(one, broker));
}
