import { setImmediate as nextTurn, setTimeout as delay } from 'node:timers/promises';

import type { EnvironmentContext, JestEnvironmentConfig } from '@jest/environment';
import type { Circus } from '@jest/types';
import { TestEnvironment } from 'jest-environment-node';

import { disableStorages } from './disableStorages';
import { stopWatching, watch } from './watchdog';

/** How long sockets, servers, timers and child processes may stay open after the last test of a file. */
const CLOSE_LIMIT_MS = 30_000;
const POLL_MS = 10;
/** The process is killed if a spec file makes no progress for as long as the test timeout plus this margin. */
const HANG_MARGIN_MS = 2 * CLOSE_LIMIT_MS;

/**
 * The jest environment of all specs. It fails a spec file that leaves a socket, server, timer or child process open,
 * because such a leak would keep an application alive. It also fails a spec file if the connector warns of an illegal
 * change in a partition's state. Finally, it kills the process if a spec file hangs, and sets the environment variables
 * listed in `testEnvironmentOptions.env`.
 */
export default class SpecEnvironment extends TestEnvironment {
  readonly #openBefore: readonly string[];
  readonly #file: string;
  /**
   * The longest test timeout seen so far in the spec file. Tests may run concurrently, so the file counts as hung only
   * after it has made no progress for at least this long.
   */
  #limitMs = 0;
  #hasFailed = false;
  readonly #illegalTransitions: Error[] = [];
  readonly #onWarning = (warning: Error): void => {
    if ('code' in warning && warning.code === 'ZKCONSUMER_ILLEGAL_TRANSITION')
      this.#illegalTransitions.push(warning);
  };

  constructor(config: JestEnvironmentConfig, context: EnvironmentContext) {
    // Set the configured environment variables before `super` copies `process.env`, so that both objects get them.
    // Specs see the copy, and their child processes inherit the original.
    Object.assign(process.env, config.projectConfig.testEnvironmentOptions['env']);
    super(config, context);
    // Work around a bug in swc 1.16, whose output uses the class `_SuppressedError` without defining it. The class is
    // needed when a test fails and the disposal of an `await using` then fails too. Without this definition, a
    // ReferenceError would hide both errors.
    this.global['_SuppressedError'] = class extends this.global.AggregateError {
      constructor(ofDisposal: unknown, ofTest: unknown) {
        super([ofTest, ofDisposal], 'The test has failed, and so has its clean-up');
      }
    };
    // Node opens stdout and stderr lazily. Open them now, so that their first use does not look like a leak.
    for (const stream of [process.stdout, process.stderr]) stream.uncork();
    this.#openBefore = process.getActiveResourcesInfo();
    this.#file = context.testPath;
    process.on('warning', this.#onWarning);
  }

  override async teardown(): Promise<void> {
    process.off('warning', this.#onWarning);
    await super.teardown();
    disableStorages();
    stopWatching();
  }

  async handleTestEvent(event: Circus.Event, state: Circus.State): Promise<void> {
    this.#limitMs = Math.max(this.#limitMs, state.testTimeout, 'timeout' in event ? (event.timeout ?? 0) : 0);
    const test = state.currentlyRunningTest;
    watch(test ? `${this.#file}, in "${test.name}"` : this.#file, this.#limitMs + HANG_MARGIN_MS);
    if (event.name === 'test_done' && event.test.errors.length > 0) this.#hasFailed = true;
    if (event.name !== 'run_finish') return;
    // Node emits warnings asynchronously, so wait for any pending ZKCONSUMER_ILLEGAL_TRANSITION warning.
    await nextTurn();
    state.unhandledErrors.push(...this.#illegalTransitions);
    if (this.#hasFailed) return;
    const deadline = performance.now() + CLOSE_LIMIT_MS;
    let open = this.#opened();
    while (open.length > 0 && performance.now() < deadline) {
      await delay(POLL_MS);
      // Wait one more turn of the event loop. Until then, Node lists the timer of `delay` as active, which looks like a
      // leak.
      await nextTurn();
      open = this.#opened();
    }
    if (open.length === 0) return;
    const text =
      `Still open ${CLOSE_LIMIT_MS / 1000} s after the last test: ${open.join(', ')}. Look for a missing ` +
      'shutdown(), stop() or close(). "npx jest --detectOpenHandles" with this file may show where it was opened.';
    state.unhandledErrors.push(new Error(text));
  }

  /**
   * Returns the resources that keep the process alive now, without those that were open before this spec file started.
   */
  #opened(): string[] {
    const open = process.getActiveResourcesInfo();
    for (const kind of this.#openBefore) {
      if (open.includes(kind)) open.splice(open.indexOf(kind), 1);
    }
    return open;
  }
}
