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

/** Name of a client's request. */
export type OperationName = (typeof OPERATIONS)[number];

/** Which requests of clients fail, and how. A request must match all fields that are set. */
export interface OperationFailure {
  /** Default: any except a ping. */
  readonly operation?: OperationName;
  /** Full path, with the chroot. For a multi, one of its paths. Default: any, including none. */
  readonly path?: string | RegExp;
  /**
   * The error of the response. With CONNECTION_LOSS and SESSION_MOVED, there is no response, and the connection ends.
   * In no case does the tree change.
   */
  readonly code: ZookeeperCode;
  /** How many requests fail. Default 1. */
  readonly times?: number;
}

const FIELDS = ['operation', 'path', 'code', 'times'] as const;
const EXPECTED = "an object such as { operation: 'create', code: 'NO_AUTH' }";

/** The planned failures of requests. */
export class FailurePlan {
  readonly #planned = new PlannedFailures<OperationFailure>();

  get isEmpty(): boolean {
    return this.#planned.isEmpty;
  }

  /** @throws TypeError for an invalid failure */
  add(failure: OperationFailure): PlannedFailure {
    validateFailure(failure);
    return this.#planned.add({ ...failure }, failure.times ?? 1);
  }

  clear(): void {
    this.#planned.clear();
  }

  /** The error code for a request that has to fail, which counts as one of its times; null for all other requests. */
  take(operation: OperationName, paths: readonly string[]): ZookeeperCode | null {
    return this.#planned.take((failure) => isMeant(failure, operation, paths))?.code ?? null;
  }
}

function isMeant(failure: OperationFailure, operation: OperationName, paths: readonly string[]): boolean {
  if (failure.operation === undefined ? operation === 'ping' : failure.operation !== operation) return false;
  const { path } = failure;
  if (path === undefined) return true;
  // Not test(), which starts at `lastIndex` if the flags g or y are set.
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
  problems.refuse();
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
