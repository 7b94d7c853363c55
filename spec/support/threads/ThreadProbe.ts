import { randomUUID } from 'node:crypto';
import path from 'node:path';
import { BroadcastChannel, receiveMessageOnPort, type MessagePort } from 'node:worker_threads';

import { forEachInThread, type ForEachInThreadOptions, type KafkaStream } from '../../../lib';
import { waitFor } from '../waitFor';

// Jest compiles only what the main thread loads. This flag lets worker threads load lib/ through tsx.
process.execArgv.push('--import=tsx');

export interface ThreadCall {
  readonly partition: number;
  readonly offset: number;
  readonly attempt: number;
  readonly threadId: number;
  readonly atMs: number;
}

type Report = ThreadCall | { readonly aborted: string | undefined };

const sharedNumber = (): Int32Array => new Int32Array(new SharedArrayBuffer(4));

/** Runs the message handler in scriptedWork.mjs on real worker threads, and records each call of the handler. */
export class ThreadProbe implements Disposable {
  readonly #channel = new BroadcastChannel(randomUUID());
  readonly #gate = sharedNumber();
  readonly #loading = {
    count: sharedNumber(),
    failsUpTo: sharedNumber(),
    failsLate: sharedNumber(),
    isBlocked: sharedNumber(),
  };
  readonly #reports: Report[] = [];

  constructor() {
    this.#channel.onmessage = (event) => this.#reports.push((event as { data: Report }).data);
  }

  /** The calls of the message handler that have started so far, on any thread. */
  get calls(): ThreadCall[] {
    return this.#received().filter((report) => 'offset' in report);
  }

  get offsets(): number[] {
    return this.calls.map(({ offset }) => offset);
  }

  /** The offset and attempt of each call, such as "0#1 0#2 1#1". */
  get attempts(): string {
    return this.calls.map(({ offset, attempt }) => `${offset}#${attempt}`).join(' ');
  }

  /** How many threads have begun to load scriptedWork.mjs. */
  get loads(): number {
    return Atomics.load(this.#loading.count, 0);
  }

  /** The `signal.reason.code` of each handler call that has noticed that its signal was aborted. */
  get aborts(): (string | undefined)[] {
    return this.#received().flatMap((report) => ('aborted' in report ? [report.aborted] : []));
  }

  read(stream: KafkaStream, options: ForEachInThreadOptions = {}): Promise<void> {
    const workerData = { channel: this.#channel.name, memory: this.#gate.buffer, loading: this.#loading };
    return forEachInThread(stream, path.join(__dirname, 'scriptedWork.mjs'), { ...options, workerData });
  }

  async untilCalls(count: number): Promise<void> {
    const details = (): string => JSON.stringify(this.calls);
    await waitFor(() => this.calls.length >= count, { description: `${count} calls in threads`, details });
  }

  async untilLoads(count: number): Promise<void> {
    await waitFor(() => this.loads >= count, { description: `${count} loads of the module` });
  }

  /**
   * Makes scriptedWork.mjs fail to load in the next `count` threads. With `isLate`, the module loads successfully, but
   * the thread crashes right afterwards.
   */
  failLoads(count: number, isLate = false): void {
    Atomics.store(this.#loading.failsLate, 0, Number(isLate));
    Atomics.store(this.#loading.failsUpTo, 0, this.loads + count);
  }

  /** Makes scriptedWork.mjs block while it loads, until `openGate` is called. */
  blockLoads(): void {
    Atomics.store(this.#loading.isBlocked, 0, 1);
  }

  /**
   * Unblocks the worker threads. The test handler blocks its thread on certain messages, such as those with the value
   * "block", until this method is called. Afterwards, such messages no longer block.
   */
  openGate(): void {
    Atomics.store(this.#gate, 0, 1);
  }

  [Symbol.dispose](): void {
    this.openGate();
    this.#channel.close();
  }

  /**
   * Returns all reports of handler calls and aborts that the worker threads have sent, even those that the event loop
   * has not delivered yet. So a handler call that is missing from the result has not started.
   */
  #received(): Report[] {
    const port = this.#channel as unknown as MessagePort;
    for (let next = receiveMessageOnPort(port); next !== undefined; next = receiveMessageOnPort(port))
      this.#reports.push(next.message as Report);
    return this.#reports;
  }
}
