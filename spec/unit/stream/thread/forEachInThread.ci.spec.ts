import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { PassThrough } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';

import { decoders, forEachInThread, type KafkaStream } from '../../../../lib';
import { ALL } from '../../../../lib/stream/partition/PartitionTopicInfo';
import { ThreadProbe } from '../../../support/threads/ThreadProbe';
import { waitFor } from '../../../support/waitFor';
import { FakeLease, halt, restart, startStream } from '../support/parts';
import { recordingParts } from '../support/recordingParts';
import { feedActions, untilProcessed } from '../support/threadActions';

/** A loop whose thread is busy with offset 2. It has got offsets 1 to 4 in one batch, unless the machine is very slow. */
async function blockedLoop(action = 'block', lease = new FakeLease(Infinity)) {
  const tested = recordingParts();
  const probe = new ThreadProbe();
  const ending = new AbortController();
  const onFailure = jest.fn();
  startStream(tested.stream, lease);
  feedActions(tested.a, 'ok', 'ok', action, 'ok', 'ok');
  const loop = probe.read(tested.stream, { signal: ending.signal, onFailure });
  await probe.untilCalls(3);
  return {
    ...tested,
    probe,
    ending,
    onFailure,
    loop,
    async [Symbol.asyncDispose]() {
      tested.stream.close();
      await loop;
      probe[Symbol.dispose]();
    },
  };
}

afterEach(() => jest.restoreAllMocks());

describe('forEachInThread, while a message computes', () => {
  it('counts the messages before it as processed, and keeps the order', async () => {
    await using blocked = await blockedLoop();
    const { a, probe, stream } = blocked;
    await untilProcessed(a, 2);
    expect(stream.oldestTasks).toEqual([{ topic: 'orders', partition: 0, offset: 2 }]);
    probe.openGate();
    await untilProcessed(a, 5);
    expect(probe.offsets).toEqual([0, 1, 2, 3, 4]);
  });

  it('prints what the work has written so far', async () => {
    let printed = '';
    jest.spyOn(process.stderr, 'write').mockImplementation((chunk) => {
      printed += Buffer.from(chunk).toString();
      return true;
    });
    await using blocked = await blockedLoop('printAndBlock');
    await waitFor(() => printed.includes('second'), { description: 'the second line' });
    expect(printed).toContain('first\nsecond\n');
    blocked.probe.openGate();
  });

  type Blocked = Awaited<ReturnType<typeof blockedLoop>>;
  const isIdle = ({ stream, a }: Blocked): Promise<boolean> =>
    waitFor(() => stream.activityOf(a) === 'idle', { description: 'the end of the batch' });

  it('starts no further message during a pause of the stream or of the partition', async () => {
    for (const paused of ['stream', 'partition']) {
      await using blocked = await blockedLoop();
      const { a, probe, stream } = blocked;
      if (paused === 'stream') stream.pause();
      else a.setPaused(true);
      probe.openGate();
      await isIdle(blocked);
      expect([probe.offsets, a.reader.processedOffset]).toEqual([[0, 1, 2], 3]);
      stream.resume();
      a.setPaused(false);
      await untilProcessed(a, 5);
      expect(probe.offsets).toEqual([0, 1, 2, 3, 4]);
    }
  });

  it('starts no further message without a lease', async () => {
    const lease = new FakeLease(Infinity);
    await using blocked = await blockedLoop('block', lease);
    const { a, probe, stream } = blocked;
    lease.endsAtMs = Date.now();
    stream.wake();
    probe.openGate();
    await isIdle(blocked);
    expect(probe.offsets).toEqual([0, 1, 2]);
    lease.extend(Infinity);
    await untilProcessed(a, 5);
  });

  it('follows a seek after that message, whose result does not count', async () => {
    await using blocked = await blockedLoop();
    const { a, probe } = blocked;
    a.seek(1);
    probe.openGate();
    await isIdle(blocked);
    expect(a.reader.processedOffset).toBe(1);
    feedActions(a, 'ok');
    await untilProcessed(a, 2);
    expect(probe.offsets).toEqual([0, 1, 2, 1]);
  });

  it('lets a rebalance wait for that message only', async () => {
    await using blocked = await blockedLoop();
    const { a, probe, stream, warnings } = blocked;
    halt(stream);
    const drained = stream.drained(ALL);
    probe.openGate();
    await drained;
    stream.interrupt(ALL, 'the rebalance continues');
    expect([probe.offsets, a.reader.processedOffset, warnings]).toEqual([[0, 1, 2], 3, []]);
  });

  it('ends after that message when its signal is aborted, and leaves the rest to the next loop', async () => {
    await using blocked = await blockedLoop();
    const { probe, stream, ending, loop } = blocked;
    ending.abort();
    probe.openGate();
    await loop;
    expect(probe.offsets).toEqual([0, 1, 2]);
    expect((await stream.messages().next()).value).toMatchObject({ offset: 3 });
  });

  it.each([
    ['block', []],
    ['blockUntilAborted', ['NOT_OWNED']],
    ['awaitAbort', ['NOT_OWNED']],
  ])('repeats only that message if it outlasts the drain, as no failure: %s', async (action, aborts) => {
    await using blocked = await blockedLoop(action);
    const { a, probe, stream, warnings, onFailure } = blocked;
    const partitions = halt(stream);
    // On a busy machine, the thread could be terminated before its work has noticed the abort.
    if (aborts.length > 0)
      jest.useFakeTimers({ doNotFake: ['Date', 'performance', 'setImmediate', 'nextTick'] });
    stream.interrupt(ALL, 'too slow');
    jest.useRealTimers();
    expect(a.reader.processedOffset).toBe(2);
    restart(stream, partitions);
    feedActions(a, 'ok');
    await untilProcessed(a, 3);
    expect(probe.offsets).toEqual([0, 1, 2, 2]);
    expect(probe.aborts).toEqual(aborts);
    expect(warnings).toEqual([
      "processing orders/0 at offset 2 was interrupted and will be repeated by the partition's next owner: too slow",
    ]);
    expect(onFailure).not.toHaveBeenCalled();
  });
});

describe('forEachInThread', () => {
  it('lets partitions take turns, although a fast message has made the batches large', async () => {
    const { stream, a, b } = recordingParts();
    using probe = new ThreadProbe();
    feedActions(a, 'ok');
    const loop = probe.read(stream);
    await untilProcessed(a, 1);
    for (const partition of [a, b]) feedActions(partition, 'compute 110', 'compute 110', 'compute 110');
    await Promise.all([untilProcessed(a, 4), untilProcessed(b, 3)]);
    stream.close();
    await loop;
    expect(probe.calls.map(({ partition }) => partition)).toEqual([0, 0, 1, 0, 1, 0, 1]);
  });

  it('retries only the failed message, and gives only that one to onFailure, with its error', async () => {
    const { stream, a } = recordingParts();
    using probe = new ThreadProbe();
    const onFailure = jest.fn<undefined, unknown[]>();
    feedActions(a, 'ok', 'ok', 'fail 1', 'ok', 'fail', 'ok');
    const loop = probe.read(stream, { retries: 2, retryDelayMs: () => 0, onFailure });
    await untilProcessed(a, 6);
    stream.close();
    await loop;
    expect(probe.attempts).toBe('0#1 1#1 2#1 2#2 3#1 4#1 4#2 4#3 5#1');
    const message = { offset: 4, value: Buffer.from('fail') };
    const stack = expect.stringContaining('scriptedWork.mjs') as unknown;
    const error = {
      name: 'RangeError',
      message: 'broken',
      code: 'E_BROKEN',
      stack,
      cause: { message: 'deeper' },
    };
    expect(onFailure.mock.calls).toMatchObject([[message, error, { raw: message, attempt: 3 }]]);
  });

  it('starts no batch while its output is not being read, but lets a rebalance go ahead', async () => {
    const { stream, a } = recordingParts();
    using probe = new ThreadProbe();
    const pipe = new PassThrough({ highWaterMark: 100 });
    jest.spyOn(process, 'stdout', 'get').mockReturnValue(pipe as unknown as typeof process.stdout);
    feedActions(a, 'print 1000', 'ok');
    const loop = probe.read(stream);
    await probe.untilCalls(1);
    await sleep(300);
    const partitions = halt(stream);
    await stream.drained(ALL);
    stream.interrupt(ALL, 'the rebalance continues');
    restart(stream, partitions);
    feedActions(a, 'ok');
    await sleep(100);
    expect(probe.offsets).toEqual([0]);
    pipe.resume();
    await untilProcessed(a, 2);
    stream.close();
    await loop;
  });

  it('sends no message to the thread before it is due', async () => {
    const { stream, a } = recordingParts();
    using probe = new ThreadProbe();
    feedActions(a, 'ok', 'ok', 'ok', 'ok');
    const loop = probe.read(stream, { notBefore: ({ offset }) => (offset === 2 ? Infinity : 0) });
    await waitFor(() => a.reader.isDelayed && stream.activityOf(a) === 'idle', { description: 'the delay' });
    stream.close();
    await loop;
    expect([probe.offsets, a.reader.processedOffset]).toEqual([[0, 1], 2]);
  });

  it('rejects without onFailure, and the next loop starts with the failed message', async () => {
    const { stream, a } = recordingParts();
    using probe = new ThreadProbe();
    feedActions(a, 'ok', 'ok', 'fail', 'ok');
    await expect(probe.read(stream)).rejects.toMatchObject({ code: 'E_BROKEN' });
    expect(a.reader.processedOffset).toBe(2);
    expect((await stream.messages().next()).value).toMatchObject({ offset: 2 });
  });

  it('replaces a thread that exits or crashes, and fails only the message that it had', async () => {
    const { stream, a, warnings } = recordingParts();
    using probe = new ThreadProbe();
    const failures: string[] = [];
    feedActions(a, 'ok', 'ok', 'exit', 'crash', 'exitLater');
    const loop = probe.read(stream, {
      onFailure: ({ offset }, error) => failures.push(`${offset}: ${String(error)}`),
    });
    await waitFor(() => warnings.some((text) => text.includes('between two messages')), {
      description: 'the exit',
    });
    feedActions(a, 'ok');
    await untilProcessed(a, 6);
    stream.close();
    await loop;
    expect(probe.offsets).toEqual([0, 1, 2, 3, 4, 5]);
    expect(failures).toEqual([
      expect.stringMatching(/^2: .*exited with code 7/),
      expect.stringMatching(/^3: SyntaxError/),
    ]);
  });
});

describe('the module of forEachInThread', () => {
  let folder: string;
  beforeAll(async () => void (folder = await mkdtemp(path.join(tmpdir(), 'thread work #'))));
  afterAll(() => rm(folder, { recursive: true }));

  async function moduleOf(name: string, text: string | null): Promise<string> {
    if (text !== null) await writeFile(path.join(folder, name), text);
    return path.join(folder, name);
  }

  it.each([
    ['plain.cjs', 'module.exports = ({ value }) => { throw new Error(`got ${value}`); };'],
    ['typed.ts', 'export default ({ value }: { value: Buffer }) => { throw new Error(`got ${value}`); };'],
  ])('may be %s, by its URL', async (name, text) => {
    const { stream, a } = recordingParts();
    feedActions(a, 'it');
    const url = pathToFileURL(await moduleOf(name, text));
    await expect(forEachInThread(stream, url)).rejects.toThrow('got it');
  });

  it.each([
    ['missing.mjs', null, 'Cannot find module'],
    ['named.mjs', 'export function work() {}', 'it must export a function'],
    ['exits.mjs', 'process.exit(3);', 'has exited with code 3'],
    ['verbose.mjs', 'throw new Error("x".repeat(5000));', '5000 characters'],
  ])('rejects the call if it is %s, with or without messages, as no failure', async (name, text, why) => {
    const { stream, a } = recordingParts();
    const onFailure = jest.fn();
    if (text !== null) feedActions(a, 'ok');
    const loop = forEachInThread(stream, await moduleOf(name, text), { onFailure, retries: Infinity });
    await expect(loop).rejects.toMatchObject({ code: 'CONFIG_INVALID' });
    await expect(loop).rejects.toThrow(new RegExp(`cannot load file:.*${name}: .*${why}`));
    expect([onFailure.mock.calls, a.reader.processedOffset, stream.hasLoop]).toEqual([[], 0, false]);
  });

  /** Runs the module for one message, and ends the loop. Only the thread itself can end the wait for its exit. */
  async function runOnce(module: string): Promise<string[]> {
    const { stream, a, warnings } = recordingParts();
    feedActions(a, 'ok');
    const loop = forEachInThread(stream, module, { workerData: `${module}.out` });
    await untilProcessed(a, 1);
    jest.useFakeTimers({ doNotFake: ['Date', 'performance', 'setImmediate', 'nextTick', 'clearInterval'] });
    stream.close();
    await loop.finally(() => jest.useRealTimers());
    return warnings;
  }

  it.each([
    ['tidy.cjs', ''],
    ['untidy.cjs', 'setInterval(() => {}, 1000);'],
  ])('finishes its pending writes at the end, and runs its exit listeners: %s', async (name, start) => {
    const module = await moduleOf(
      name,
      `const write = (text) => require('fs').appendFileSync(require('worker_threads').workerData, text + ' ');
      process.on('exit', () => write('exit'));
      module.exports = () => void setTimeout(write, 200, 'written'); ${start}`,
    );
    expect(await runOnce(module)).toEqual([]);
    expect(await readFile(`${module}.out`, 'utf8')).toBe('written exit ');
  });

  it('causes a warning if it crashes at the end', async () => {
    const text = "process.once('exit', () => JSON.parse('{')); module.exports = () => {};";
    expect(await runOnce(await moduleOf('late.cjs', text))).toEqual([
      expect.stringContaining('writes may be lost'),
    ]);
  });

  it('starts with NODE_OPTIONS that apply to the whole process, and obeys the others', async () => {
    const preload = await moduleOf('preload.cjs', 'globalThis.isPreloaded = true;');
    const module = await moduleOf(
      'options.cjs',
      'module.exports = () => { throw new Error(`${isPreloaded} ${process.env.NODE_OPTIONS}`); };',
    );
    const given = `--use-openssl-ca --title "a b" --v8-pool-size=2 --require ${JSON.stringify(preload)}`;
    const env = jest.replaceProperty(process, 'env', { ...process.env, NODE_OPTIONS: given });
    const { stream, a } = recordingParts();
    feedActions(a, 'ok');
    await expect(forEachInThread(stream, module).finally(() => env.restore())).rejects.toThrow(
      `true ${given}`,
    );
  });

  it('sees an entry file, and no variables of CommonJS if it is an ES module', async () => {
    const { stream, a } = recordingParts();
    feedActions(a, 'ok');
    const text =
      'export default () => { throw new Error(`${typeof process.argv[1]} ${typeof __dirname} ${typeof require}`); };';
    await expect(forEachInThread(stream, await moduleOf('pure.mjs', text))).rejects.toThrow(
      'string undefined undefined',
    );
  });

  it('holds up neither a rebalance nor a shutdown while it is loading', async () => {
    const { stream, a } = recordingParts();
    feedActions(a, 'ok');
    const loop = forEachInThread(stream, await moduleOf('endless.mjs', 'for (;;);'));
    halt(stream);
    await stream.drained(ALL);
    stream.close();
    await expect(loop).resolves.toBeUndefined();
  });
});

describe('the arguments of forEachInThread', () => {
  const plain = (): KafkaStream => recordingParts().stream;
  it.each<[string, () => unknown[]]>([
    ['not an array: call it for each stream', () => [[plain()], 'work.mjs']],
    [
      'has a valueDecoder. Create the stream without them, and decode',
      () => [recordingParts({ valueDecoder: decoders.copy }).stream, 'work.mjs'],
    ],
    ['A function cannot move to another thread', () => [plain(), () => undefined]],
    [
      'path or file URL of a module as its second argument, not',
      () => [plain(), new URL('data:text/javascript,')],
    ],
    [
      'Unknown name "concurrency" in the options of forEachInThread',
      () => [plain(), 'work.mjs', { concurrency: 2 }],
    ],
    ['cannot pass workerData to its thread', () => [plain(), 'work.mjs', { workerData: () => undefined }]],
  ])('are refused: %s', async (text, args) => {
    const call = forEachInThread(...(args() as Parameters<typeof forEachInThread>));
    await expect(call).rejects.toMatchObject({
      code: 'CONFIG_INVALID',
      message: expect.stringContaining(text) as unknown,
    });
  });
});
