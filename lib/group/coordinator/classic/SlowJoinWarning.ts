import type { Logger } from '../../../common/logger';

const WARN_AFTER_MS = 10_000;
const WARNING =
  `this member has waited ${WARN_AFTER_MS / 1_000} s to join its group. The coordinator waits for members that are starting or ` +
  'finishing their messages, and for a crashed member until its session.timeout.ms is over (45 s by default)';

/**
 * Warns once if the coordinator holds back the join of a starting member. Running members do not warn, because the
 * whole group would then do so at each step of an ordinary deploy.
 */
export class SlowJoinWarning {
  readonly #logger: Logger;
  /** Set while a join is being timed. */
  #timer: NodeJS.Timeout | undefined;
  /** True once the member has warned or has received its first assignment. */
  #isOver = false;

  constructor(logger: Logger) {
    this.#logger = logger;
  }

  /** Call this for each JoinGroup request. The time counts from the first, so an unreachable coordinator is not blamed. */
  requestSent(): void {
    if (this.#isOver) return;
    this.#timer ??= setTimeout(() => {
      this.#isOver = true;
      this.#logger.warn(WARNING);
    }, WARN_AFTER_MS).unref();
  }

  /** Call this when a join has succeeded or failed. */
  joinEnded(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
  }

  /** Call this when the member has accepted an assignment, and so is no longer starting. */
  assigned(): void {
    this.#isOver = true;
  }
}
