/** The program of a worker thread: loads the application's module, and calls it for the messages that `WorkThread` posts. */
import { parentPort, receiveMessageOnPort, type MessagePort } from 'node:worker_threads';

import type { AttemptContext, Message, Work } from '../../common/types';
import { packError, unpackError, type PackedError } from './packedError';
import { unpack } from './packedMessages';
import { SharedProgress } from './SharedProgress';
import { MAX_BATCH_MS, type Command, type Report } from './threadMessages';

type ThreadWork = Work<Message, AttemptContext>;

const port = parentPort as MessagePort;
const post = (report: Report): void => port.postMessage(report);

/** Aborts the signal of the current message. It is created on demand, because that is slow. */
let controller: AbortController | null = null;
/** Whether a batch is running. */
let isRunning = false;

const context = {
  attempt: 1,
  get signal(): AbortSignal {
    return (controller ??= pollingController()).signal;
  },
};

async function main({ url, memory }: Command & { command: 'load' }): Promise<void> {
  let work: ThreadWork;
  try {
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
  // In CommonJS that was compiled from `export default`, the function is one level deeper.
  const work = typeof exported === 'function' ? exported : exported?.default;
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
      if (performance.now() - startMs > MAX_BATCH_MS) break;
    }
  } catch (thrown) {
    error = packError(thrown);
  }
  isRunning = false;
  post({ report: 'done', error, durationMs: performance.now() - startMs });
}

/** Handles the commands that can arrive during a batch. */
function obey(command: Command): void {
  if (command.command === 'abort') (controller ??= new AbortController()).abort(unpackError(command.reason));
  // The exit ends only this thread, whose work may have left timers and sockets open.
  if (command.command === 'end') process.exit();
}

/**
 * Node holds back a thread's output until the main thread has asked for more, which a thread that computes does not hear.
 * The output would come late, and be lost if the thread were terminated.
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

/** Work that computes gets no events, so its signal looks for the abort whenever the work asks. */
function pollingController(): AbortController {
  const created = new AbortController();
  const { signal } = created;
  const isAborted = (): boolean => {
    // Between two batches, the next command may be `run`.
    const received = isRunning ? receiveMessageOnPort(port) : undefined;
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
// Later commands stay in the port until it has a listener again.
port.once('message', (command: Command & { command: 'load' }) => void main(command));
