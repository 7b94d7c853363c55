/* Handles Fetch, versions 0 to 17. Not implemented: transactions (no batch is ever aborted), snapshots and quotas. */
import { FETCH } from '../../../kafka/protocol/fetch';
import {
  type FetchSession,
  keyOf,
  type NamedPartition,
  type PartitionOutcome,
  type WantedPartition,
} from '../cluster/FetchSession';
import type { Api, RequestOf, ResponseOf } from '../protocol/Api';
import {
  FETCH_SESSION_ID_NOT_FOUND,
  FETCH_SESSION_TOPIC_ID_ERROR,
  INVALID_FETCH_SESSION_EPOCH,
  NONE,
} from '../protocol/errorCodes';
import { endpointsOf } from './partitions';
import {
  failedPartition,
  hasEnough,
  partitionOf,
  type PartitionResponse,
  readPartitions,
} from './readPartitions';
import { requestHandler, type RequestContext } from './RequestHandler';
import { waitForData } from './waitForData';

export const fetch = {
  ...FETCH,
  oldest: { '4': 4 },
  newest: { '0.8': 0, '0.9': 1, '0.10.2': 3, '1.1': 7, '3.9': 17, '4': 17 },
} satisfies Api<unknown, never>;

type Request = RequestOf<typeof fetch>;
type Response = ResponseOf<typeof fetch>;
type PartitionResponses = ReadonlyMap<WantedPartition, PartitionResponse>;

/** The plan for one Fetch request: the partitions to read, and a function that builds the response from the results. */
interface FetchPlan {
  readonly wanted: readonly WantedPartition[];
  finish(responses: PartitionResponses): Response;
}

const FIRST_WITH_ORDER = 3;
const FIRST_BY_TOPIC_ID = 13;
/*
 * The session epochs that mark a full Fetch request, which lists all its partitions. Epoch 0 opens a new fetch session,
 * and -1 fetches without a session.
 */
const NEW_SESSION = 0;
const NO_SESSION = -1;
/** Fetch session errors, which are reported at the top level of the response rather than per partition. */
const SESSION_ERRORS = [
  FETCH_SESSION_ID_NOT_FOUND,
  INVALID_FETCH_SESSION_EPOCH,
  FETCH_SESSION_TOPIC_ID_ERROR,
];

export const fetchHandler = requestHandler(fetch, {
  async respond(body, context) {
    const plan = planFetch(body, context);
    const { wanted } = plan;
    // To decide whether enough data has arrived, count the available bytes without reading them. The check runs after
    // every append, and reading would copy all the data each time.
    const isEnough = (): boolean => hasEnough(wanted, body, context);
    if (body.maxWaitMs > 0 && !isEnough()) {
      const partitions = wanted.flatMap((one) => partitionOf(one, context) ?? []);
      await waitForData(partitions, body.maxWaitMs, context.signal, isEnough);
    }
    return plan.finish(readPartitions(wanted, body, context));
  },

  fail({ topics }, errorCode) {
    if (SESSION_ERRORS.includes(errorCode)) return { errorCode };
    return {
      responses: topics.map(({ topic, topicId, partitions }) => ({
        topic,
        topicId,
        partitions: partitions.map(({ partition }) => failedPartition(partition, errorCode)),
      })),
    };
  },

  /**
   * Builds the response for a failure that a test has injected. Every partition of the fetch session gets the error
   * code, including partitions that an incremental request does not list. The session stays open.
   */
  failOnBroker(body, errorCode, context) {
    if (SESSION_ERRORS.includes(errorCode)) return { errorCode };
    const plan = planFetch(body, context);
    return plan.finish(new Map(plan.wanted.map((one) => [one, failedPartition(one.partition, errorCode)])));
  },

  topicsOf(body, context) {
    const inSession = context.fetchSessions.get(body.sessionId)?.partitions ?? [];
    return [...wantedIn(body, context), ...inSession].map(({ topic }) => topic);
  },
});

function planFetch(body: Request, context: RequestContext): FetchPlan {
  const { sessionId, sessionEpoch } = body;
  if (sessionEpoch === NEW_SESSION || sessionEpoch === NO_SESSION) return planFullFetch(body, context);
  const refused = (errorCode: number): FetchPlan => ({ wanted: [], finish: () => ({ errorCode }) });
  const session = context.fetchSessions.get(sessionId);
  if (session === undefined) return refused(FETCH_SESSION_ID_NOT_FOUND);
  if (session.epoch !== sessionEpoch) return refused(INVALID_FETCH_SESSION_EPOCH);
  if (session.usesTopicIds !== usesTopicIds(context)) return refused(FETCH_SESSION_TOPIC_ID_ERROR);
  session.advance(wantedIn(body, context), forgottenIn(body, context), (id) => topicNameOf(id, context));
  if (session.size > 0) return planIncrementalFetch(session, context);
  return planFullFetch({ ...body, sessionEpoch: NO_SESSION }, context);
}

/** Plans a full Fetch request, which lists all its partitions. Closes the request's previous fetch session, if any. */
function planFullFetch(body: Request, context: RequestContext): FetchPlan {
  const { fetchSessions } = context;
  fetchSessions.close(body.sessionId);
  return {
    wanted: wantedIn(body, context),
    finish(responses) {
      const response = responseOf(responses, context);
      if (body.sessionEpoch === NO_SESSION) return response;
      const outcomes = new Map([...responses].map(([wanted, one]) => [wanted, outcomeOf(one)]));
      return { ...response, sessionId: fetchSessions.open(usesTopicIds(context), outcomes) };
    },
  };
}

/** Plans an incremental Fetch request. It reads all partitions of the session, but returns only those that changed. */
function planIncrementalFetch(session: FetchSession, context: RequestContext): FetchPlan {
  const { id: sessionId, epoch, partitions } = session;
  return {
    wanted: partitions,
    finish(responses) {
      // Reject this request if a newer request for the same fetch session has advanced the session epoch. The newer
      // request can arrive on another connection while this request is waiting for data.
      if (session.epoch !== epoch) return { errorCode: INVALID_FETCH_SESSION_EPOCH, sessionId };
      const changed = [...responses].filter(([wanted, one]) => session.report(wanted, outcomeOf(one)));
      return { ...responseOf(new Map(changed), context), sessionId };
    },
  };
}

function usesTopicIds({ header }: RequestContext): boolean {
  return header.version >= FIRST_BY_TOPIC_ID;
}

function topicNameOf(topicId: string | null, { cluster }: RequestContext): string | null {
  for (const topic of cluster.topics.values()) if (topic.topicId === topicId) return topic.name;
  return null;
}

function topicIn(
  { topic, topicId }: Pick<Request['topics'][number], 'topic' | 'topicId'>,
  context: RequestContext,
): Omit<NamedPartition, 'partition'> {
  return usesTopicIds(context) ? { topic: topicNameOf(topicId, context), topicId } : { topic, topicId: null };
}

/** Returns the partitions that a request lists. If a partition is listed twice, only its last entry is used. */
function wantedIn({ topics }: Request, context: RequestContext): readonly WantedPartition[] {
  const all = topics.flatMap((one) => {
    const topic = topicIn(one, context);
    return one.partitions.map((partition) => ({ ...topic, ...partition }));
  });
  return [...new Map(all.map((wanted) => [keyOf(wanted), wanted])).values()];
}

function forgottenIn({ forgottenTopicsData }: Request, context: RequestContext): readonly NamedPartition[] {
  return forgottenTopicsData.flatMap((one) => {
    const topic = topicIn(one, context);
    return one.partitions.map((partition) => ({ ...topic, partition }));
  });
}

function outcomeOf(response: PartitionResponse): PartitionOutcome {
  const { errorCode, highWatermark = -1, logStartOffset = -1, records } = response;
  return {
    highWatermark,
    logStartOffset,
    hasRecords: (records?.length ?? 0) > 0,
    isRefused: errorCode !== NONE || 'preferredReadReplica' in response || 'divergingEpoch' in response,
  };
}

/**
 * Builds the Fetch response by grouping the partition results by topic. From version 3 on, the order of the partitions
 * is preserved, so a topic can appear more than once.
 */
function responseOf(partitions: PartitionResponses, { header, cluster }: RequestContext): Response {
  const topics: { topic: string; topicId?: string; partitions: PartitionResponse[] }[] = [];
  const leaders = new Set<number>();
  for (const [{ topic, topicId }, one] of partitions) {
    const candidates = header.version >= FIRST_WITH_ORDER ? topics.slice(-1) : topics;
    const known = candidates.find((it) => (topicId === null ? it.topic === topic : it.topicId === topicId));
    if (known !== undefined) known.partitions.push(one);
    else topics.push({ topic: topic ?? '', ...(topicId !== null && { topicId }), partitions: [one] });
    if (one.currentLeader?.leaderId !== undefined) leaders.add(one.currentLeader.leaderId);
  }
  return { responses: topics, nodeEndpoints: endpointsOf(cluster, leaders) };
}
