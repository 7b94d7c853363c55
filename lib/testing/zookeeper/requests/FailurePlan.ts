import { shownValue } from '../../../common/shownValue';
import { ArgumentProblems } from '../../util/ArgumentProblems';
import { type PlannedFailure, PlannedFailures } from '../../util/PlannedFailures';
import { ERROR_NUMBERS, type ZookeeperCode } from '../protocol/ZookeeperError';

const OPERATIONS = [
  'create',
  'delete',
  'exists',
  'get',
  'set',
  'getAcl',
  'setAcl',
  'children',
  'sync',
  'check',
  'multi',
  'multiRead',
  'setWatches',
  'addWatch',
  'checkWatches',
  'removeWatches',
  'ephemerals',
  'allChildrenNumber',
  'whoAmI',
  'reconfig',
  'ping',
  'closeSession',
] as const;

/**
 * The name of a type of ZooKeeper request.
 *
 * @useDeclaredType
 */
export type OperationName = (typeof OPERATIONS)[number];

/**
 * Describes which ZooKeeper requests should fail, and with which error. A request must match all filters that are set.
 */
export interface OperationFailure {
  /** If set, only requests of this type fail. By default, any request except a ping matches. */
  readonly operation?: OperationName;
  /**
   * If set, only requests for this full path (including the chroot) fail. A multi matches if any of its paths does. By
   * default, the path is ignored, so requests without a path match too.
   */
  readonly path?: string | RegExp;
  /**
   * The error to respond with. For CONNECTION_LOSS and SESSION_MOVED, the server closes the connection instead of
   * responding. A failed request never changes any znode.
   */
  readonly code: ZookeeperCode;
  /** How many requests fail. Default 1. */
  readonly times?: number;
}

const FIELDS = ['operation', 'path', 'code', 'times'] as const;
const EXPECTED = "an object such as { operation: 'create', code: 'NO_AUTH' }";

/** Holds the errors that tests have scheduled for upcoming ZooKeeper requests. */
export class FailurePlan {
  readonly #planned = new PlannedFailures<OperationFailure>();

  get isEmpty(): boolean {
    return this.#planned.isEmpty;
  }

  /**
   * Schedules a failure.
   * @throws TypeError for an invalid failure
   */
  add(failure: OperationFailure): PlannedFailure {
    validateFailure(failure);
    return this.#planned.add({ ...failure }, failure.times ?? 1);
  }

  clear(): void {
    this.#planned.clear();
  }

  /**
   * If the request matches a scheduled failure, decrements that failure's remaining count and returns its error code.
   * Otherwise returns null.
   */
  take(operation: OperationName, paths: readonly string[]): ZookeeperCode | null {
    return this.#planned.take((failure) => isMeant(failure, operation, paths))?.code ?? null;
  }
}

function isMeant(failure: OperationFailure, operation: OperationName, paths: readonly string[]): boolean {
  if (failure.operation === undefined ? operation === 'ping' : failure.operation !== operation) return false;
  const { path } = failure;
  if (path === undefined) return true;
  // Use search() rather than test(), because test() keeps state in `lastIndex` if the pattern has the g or y flag.
  return paths.some((one) => (typeof path === 'string' ? one === path : one.search(path) >= 0));
}

function validateFailure(failure: unknown): void {
  const problems = new ArgumentProblems('failNextOperation');
  const fields = problems.fields('failure', failure, FIELDS, EXPECTED);
  if (fields !== null) {
    const { operation, path, code, times } = fields;
    if (operation !== undefined) problems.oneOf('operation', operation, OPERATIONS);
    if (path !== undefined) checkPath(problems, path);
    checkCode(problems, code);
    if (times !== undefined) problems.wholeNumber('times', times, 1);
  }
  problems.throwIfAny();
}

function checkPath(problems: ArgumentProblems, path: unknown): void {
  problems.textOrPattern('path', path);
  if (typeof path !== 'string') return;
  problems.check(path.startsWith('/'), 'path', 'a full path, such as "/consumers"', path);
}

function checkCode(problems: ArgumentProblems, code: unknown): void {
  const [named] = Object.entries(ERROR_NUMBERS).find(([, number]) => number === code) ?? [];
  if (named === undefined) problems.oneOf('code', code, Object.keys(ERROR_NUMBERS));
  else problems.add(`code must be the error's name, "${named}", not ${shownValue(code)}`);
}
