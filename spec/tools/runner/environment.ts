import { setImmediate as nextTurn, setTimeout as delay } from 'node:timers/promises';

import type { EnvironmentContext, JestEnvironmentConfig } from '@jest/environment';
import type { Circus } from '@jest/types';
import { TestEnvironment } from 'jest-environment-node';

/** How long after the last test everything must be closed. */
const CLOSE_LIMIT_MS = 30_000;
const POLL_MS = 10;

/**
 * Fails a spec file that leaves a socket, server, timer or child process open: the same would keep an application
 * alive. Also sets the variables in the project's `testEnvironmentOptions.env`.
 */
export default class SpecEnvironment extends TestEnvironment {
  readonly #openBefore: readonly string[];
  #hasFailed = false;

  constructor(config: JestEnvironmentConfig, context: EnvironmentContext) {
    // Specs get a copy of this environment, and their child processes the original.
    Object.assign(process.env, config.projectConfig.testEnvironmentOptions['env']);
    super(config, context);
    // Node opens these at their first use, which must not look like a leak.
    for (const stream of [process.stdout, process.stderr]) stream.uncork();
    this.#openBefore = process.getActiveResourcesInfo();
  }

  async handleTestEvent(event: Circus.Event, state: Circus.State): Promise<void> {
    if (event.name === 'test_done' && event.test.errors.length > 0) this.#hasFailed = true;
    if (event.name !== 'run_finish' || this.#hasFailed) return;
    const deadline = performance.now() + CLOSE_LIMIT_MS;
    let open = this.#opened();
    while (open.length > 0 && performance.now() < deadline) {
      await delay(POLL_MS);
      // A timer counts as open until the code that it has resumed is done.
      await nextTurn();
      open = this.#opened();
    }
    if (open.length === 0) return;
    const text =
      `Still open ${CLOSE_LIMIT_MS / 1000} s after the last test: ${open.join(', ')}. Look for a missing ` +
      'shutdown(), stop() or close(). "npx jest --detectOpenHandles" with this file may show where it was opened.';
    state.unhandledErrors.push(new Error(text));
  }

  /** What keeps the process alive now, and did not before this file. */
  #opened(): string[] {
    const open = process.getActiveResourcesInfo();
    for (const kind of this.#openBefore) {
      if (open.includes(kind)) open.splice(open.indexOf(kind), 1);
    }
    return open;
  }
}
