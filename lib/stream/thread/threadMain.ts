/**
 * The entry point of a worker thread. It loads the application's module, and calls its function for each message that
 * `WorkThread` posts.
 */
import { getEnvironmentData, parentPort, receiveMessageOnPort, type MessagePort } from 'node:worker_threads';

import { GENERATOR, isGeneratorFunction } from '../../common/isGeneratorFunction';
import type { Message, Work } from '../../common/types';
import { packError, unpackError, type PackedError } from './packedError';
import { unpack } from './packedMessages';
import { SharedProgress } from './SharedProgress';
import {
  FLUSH_MS,
  MAX_BATCH_MS,
  SETUP_KEY,
  type Command,
  type Report,
  type ThreadSetup,
} from './threadMessages';

type ThreadWork = Work<Message>;

/** Deno's `receiveMessageOnPort` throws for the parent's port. There, only work that awaits can notice an abort. */
const CAN_POLL = process.versions['deno'] === undefined;

const port = parentPort as MessagePort;
const post = (report: Report): void => port.postMessage(report);

/** Controls the abort signal of the current message. It is created lazily, because creating one is slow. */
let controller: AbortController | null = null;
/** True while a batch is running. */
let isRunning = false;

const context = {
  attempt: 1,
  get signal(): AbortSignal {
    return (controller ??= pollingController()).signal;
  },
};

async function main({ url, loaders, memory }: ThreadSetup): Promise<void> {
  let work: ThreadWork;
  try {
    for (const loader of loaders) ((await import(loader)) as { register: () => void }).register();
    work = await load(url);
  } catch (error) {
    post({ report: 'loaded', error: packError(error) });
    return;
  }
  const progress = new SharedProgress(memory);
  post({ report: 'loaded', error: null });
  port.on('message', (command: Command) => {
    if (command.command === 'run') void run(work, command, progress);
    else obey(command);
  });
}

async function load(url: string): Promise<ThreadWork> {
  const { default: exported } = (await import(url)) as { default?: { default?: unknown } };
  // If the module was compiled from `export default` to CommonJS, the function is in `default.default`.
  const work = typeof exported === 'function' ? exported : exported?.default;
  if (isGeneratorFunction(work))
    throw new TypeError(`it must export a plain or async function, not ${GENERATOR}`);
  if (typeof work === 'function') return work as ThreadWork;
  throw new TypeError(
    'it must export a function, with "export default function (message) {}" or "module.exports = function (message) {}"',
  );
}

async function run(
  work: ThreadWork,
  { messages, attempt }: Command & { command: 'run' },
  progress: SharedProgress,
): Promise<void> {
  const batch = unpack(messages);
  const packedBytes = messages.bytes.length;
  const startMs = performance.now();
  let error: PackedError | null = null;
  isRunning = true;
  try {
    for (const message of batch) {
      if (!progress.isPermitted) break;
      controller = null;
      context.attempt = attempt;
      progress.start();
      const result = work(message, context);
      if (typeof result === 'object') await (result as PromiseLike<unknown>);
      progress.finish();
      // If the work has detached the buffer that all messages share, the rest are empty. The main thread sends them again.
      if (messages.bytes.length < packedBytes || performance.now() - startMs > MAX_BATCH_MS) break;
    }
  } catch (thrown) {
    error = packError(thrown);
  }
  isRunning = false;
  post({ report: 'done', error, durationMs: performance.now() - startMs });
}

/** Handles the commands `abort` and `end`, which can arrive while a batch is running. */
function obey(command: Command): void {
  if (command.command === 'abort') (controller ??= new AbortController()).abort(unpackError(command.reason));
  if (command.command === 'end') end();
}

/** Lets the thread end like a program: as soon as nothing is pending. */
function end(): void {
  port.unref();
  // The module may have left timers or sockets open. In a worker, process.exit() ends only the thread, and unlike a
  // termination, it calls the `exit` listeners.
  setTimeout(() => process.exit(), FLUSH_MS).unref();
}

/**
 * Makes writes to the thread's stdout or stderr go to the main thread immediately. By default, Node buffers them until
 * the main thread requests more, and a busy thread never receives that request. The output would be late, and would be
 * lost if the thread were terminated.
 */
function postOutputAtOnce(to: 'stdout' | 'stderr'): void {
  process[to]._writev = (
    chunks: readonly { chunk: string | Uint8Array; encoding: BufferEncoding }[],
    done: () => void,
  ): void => {
    for (const { chunk, encoding } of chunks) post({ report: 'output', to, chunk, encoding });
    done();
  };
}

/**
 * Returns an AbortController whose signal checks the message port for an `abort` command whenever the application reads
 * `aborted` or calls `throwIfAborted`. Polling is needed because a thread that is busy computing receives no events.
 */
function pollingController(): AbortController {
  const created = new AbortController();
  const { signal } = created;
  const isAborted = (): boolean => {
    // Poll the message port for an `abort` command only while a batch is running. Between batches, the next command may
    // be `run`. Polling would remove that command from the port, so the port's listener would never receive it.
    const received = isRunning && CAN_POLL ? receiveMessageOnPort(port) : undefined;
    if (received !== undefined) obey(received.message as Command);
    return Reflect.get(AbortSignal.prototype, 'aborted', signal);
  };
  const throwIfAborted = (): void => {
    if (isAborted()) throw signal.reason;
  };
  Object.defineProperties(signal, { aborted: { get: isAborted }, throwIfAborted: { value: throwIfAborted } });
  return created;
}

postOutputAtOnce('stdout');
postOutputAtOnce('stderr');
void main(getEnvironmentData(SETUP_KEY) as ThreadSetup);
