import { shownValue } from '../../common/shownValue';
import { didYouMean } from '../../common/unknownNames';
import { ERROR_NAMES, errorName, UNKNOWN_SERVER_ERROR } from '../../kafka/protocol/errorNames';
import { ArgumentProblems } from '../util/ArgumentProblems';
import { type PlannedFailure, PlannedFailures } from '../util/PlannedFailures';
import { errorCodeOf, type KafkaErrorName, NONE } from './protocol/errorCodes';
import type { Generation } from './protocol/Generation';
import { HANDLERS } from './requests/handlers';
import type { RequestContext, RequestHandler } from './requests/RequestHandler';
import { versionsOf } from './versions';

/** Describes which Kafka requests should fail, and with which error. A request must match all filters that are set. */
export interface RequestFailure {
  /** Name of the request in Kafka's protocol, such as "Fetch". */
  readonly api: keyof typeof HANDLERS;
  /**
   * The error to return, as a number or a name such as "NOT_LEADER_OR_FOLLOWER". Depending on the request, the response
   * reports it at the top level, or for each topic, partition or group.
   */
  readonly errorCode: number | Exclude<KafkaErrorName, 'NONE'>;
  /** If set, only requests to this broker fail. */
  readonly brokerId?: number;
  /** If set, only requests that refer to this topic fail. */
  readonly topic?: string;
  /** How many requests fail. Default 1. */
  readonly times?: number;
}

interface FailingCluster {
  readonly generation: Generation;
  readonly brokers: readonly { readonly id: number }[];
}

interface ResolvedFailure {
  readonly brokerId: number | undefined;
  readonly topic: string | undefined;
  readonly errorCode: number;
  readonly handler: RequestHandler<unknown, unknown>;
}

const FIELDS = ['api', 'errorCode', 'brokerId', 'topic', 'times'] as const;
const EXPECTED = "an object such as { api: 'Fetch', errorCode: 'NOT_LEADER_OR_FOLLOWER' }";
const ERRORS: readonly string[] = [...ERROR_NAMES.slice(NONE + 1), errorName(UNKNOWN_SERVER_ERROR)];

/** Holds the errors that tests have scheduled for upcoming Kafka requests, oldest first. */
export class RequestFailures {
  readonly #planned = new PlannedFailures<ResolvedFailure>();

  /**
   * Schedules a failure.
   * @throws TypeError for an invalid failure, RangeError for an unknown broker
   */
  add(failure: RequestFailure, { generation, brokers }: FailingCluster): PlannedFailure {
    validateFailure(failure, generation);
    const { api, errorCode, brokerId, topic, times = 1 } = failure;
    const ids = brokers.map(({ id }) => id);
    if (brokerId !== undefined && !ids.includes(brokerId)) {
      throw new RangeError(`Unknown broker ${brokerId}. Brokers: ${ids.join(', ') || 'none'}`);
    }
    const code = typeof errorCode === 'number' ? errorCode : errorCodeOf(errorCode);
    return this.#planned.add({ brokerId, topic, errorCode: code, handler: HANDLERS[api] }, times);
  }

  clear(): void {
    this.#planned.clear();
  }

  /**
   * If the request matches a scheduled failure, decrements that failure's remaining count and returns the error
   * response. Otherwise returns null.
   */
  take(request: unknown, context: RequestContext): unknown {
    if (this.#planned.isEmpty) return null;
    const due = this.#planned.take((failure) => matches(failure, request, context));
    return due === null ? null : due.handler.failOnBroker(request, due.errorCode, context);
  }
}

function matches(
  { handler, brokerId, topic }: ResolvedFailure,
  request: unknown,
  context: RequestContext,
): boolean {
  if (handler.api.key !== context.header.apiKey) return false;
  if (brokerId !== undefined && brokerId !== context.brokerId) return false;
  return topic === undefined || handler.topicsOf(request, context).includes(topic);
}

function validateFailure(failure: unknown, generation: Generation): void {
  const problems = new ArgumentProblems('failNextRequest');
  const fields = problems.fields('failure', failure, FIELDS, EXPECTED);
  if (fields !== null) {
    const { api, errorCode, brokerId, topic, times } = fields;
    problems.oneOf(`api with Kafka ${generation}`, api, apisOf(generation));
    checkErrorCode(problems, errorCode);
    if (brokerId !== undefined) problems.wholeNumber('brokerId', brokerId, 1);
    if (topic !== undefined) problems.text('topic', topic);
    if (times !== undefined) problems.wholeNumber('times', times, 1);
  }
  problems.throwIfAny();
}

/**
 * Returns the names of the requests that a Kafka release supports. Failures can be scheduled only for these, because a
 * failure of any other request would never be triggered.
 */
function apisOf(generation: Generation): readonly string[] {
  const versions = versionsOf(generation);
  return Object.entries(HANDLERS)
    .filter(([, { api }]) => versions.has(api.key))
    .map(([name]) => name);
}

function checkErrorCode(problems: ArgumentProblems, given: unknown): void {
  const isKnown =
    typeof given === 'number'
      ? given !== NONE && (given === UNKNOWN_SERVER_ERROR || ERROR_NAMES[given] !== undefined)
      : typeof given === 'string' && ERRORS.includes(given);
  if (isKnown) return;
  const hint = typeof given === 'string' ? didYouMean(given, ERRORS) : undefined;
  problems.add(
    'errorCode must be the name of a Kafka error, such as "NOT_LEADER_OR_FOLLOWER", or its code, ' +
      `${UNKNOWN_SERVER_ERROR} or 1 to ${ERROR_NAMES.length - 1}, not ${shownValue(given)}` +
      (hint === undefined ? '' : `. ${hint}`),
  );
}
