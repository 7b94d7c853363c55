import { setTimeout as sleep } from 'node:timers/promises';

// With `--commit`, the package may have no `forEachWindow`, and a named import of it could not be bundled.
import * as lib from '../../../../lib';
import { ConnectorError, type LoopOptions, type MessageWindow } from '../../../../lib';
import { delay } from '../../../../lib/common/delay';
import { keyOf } from '../../../../lib/common/partitionNames';
import { nowMs, type Handled, type WindowStep } from '../check/History';
import type { MemberPlan, WindowHabits } from '../plan/Schedule';
import type { Stream } from './Calls';
import { deliveryOf } from './deliveryOf';
import type { Surroundings } from './Loops';

const LONGEST_GAP_MS = 1_000;

/** The ways in which a call goes wrong. The first two make it reject, and the others leave its window unfinished. */
const MISHAPS = ['write fails', 'finish fails', 'breaks', 'does not await', 'reads twice'] as const;
type Mishap = (typeof MISHAPS)[number];

class SinkFailure extends Error {}

/** One call of the function that `forEachWindow` was given. */
interface Call {
  readonly id: number;
  readonly stream: Stream;
  readonly window: MessageWindow<string, string>;
  readonly signal: AbortSignal;
  mishap: Mishap | null;
  readonly deliveries: Handled[];
}

/** Reads a member's streams with `forEachWindow`, like a sink that writes a file for each window. */
export class Windows {
  readonly #plan: MemberPlan;
  readonly #habits: WindowHabits;
  readonly #around: Omit<Surroundings, 'windows'>;
  #count = 0;

  constructor(plan: MemberPlan, habits: WindowHabits, around: Omit<Surroundings, 'windows'>) {
    this.#plan = plan;
    this.#habits = habits;
    this.#around = around;
  }

  /** Runs a loop, and starts another whenever a planned mishap has made it reject. */
  async read(stream: Stream, options: LoopOptions): Promise<void> {
    const { draw, tasks } = this.#around;
    for (;;) {
      const failed = await this.#loop(stream, options);
      if (failed === null) return;
      await delay(draw.number(draw.one([1, LONGEST_GAP_MS])), tasks.calm);
      this.#step(failed, 'loop restarted');
    }
  }

  /** Resolves with the call that has made the loop reject, or with null if the loop has ended normally. */
  async #loop(stream: Stream, options: LoopOptions): Promise<Call | null> {
    const { draw, tasks, record } = this.#around;
    const periodMs = options.until !== undefined && draw.chance(0.5) ? undefined : this.#habits.periodMs;
    const calls: { running: Call | null; failed: Call | null } = { running: null, failed: null };
    const work = async (window: Call['window'], { signal }: { signal: AbortSignal }): Promise<void> => {
      if (calls.running !== null) this.#flaw(calls.running, 'was still running when the next one began');
      if (calls.failed !== null) this.#flaw(calls.failed, 'has failed, but its loop went on');
      const mishap = !tasks.calm.aborted && draw.chance(this.#habits.failShare) ? draw.one(MISHAPS) : null;
      const call: Call = { id: (this.#count += 1), stream, window, signal, mishap, deliveries: [] };
      const dueMs =
        periodMs === undefined ? null : nowMs() + window.periodStart.getTime() + periodMs - Date.now();
      const hasUntil = options.until !== undefined;
      record({ type: 'window opened', window: call.id, thread: stream.threadId, dueMs, hasUntil });
      calls.running = call;
      try {
        await this.#call(call, options.signal);
      } finally {
        calls.running = null;
        calls.failed = call.mishap === null || signal.aborted ? null : call;
      }
    };
    try {
      await lib.forEachWindow(stream, work, { ...options, ...(periodMs !== undefined && { periodMs }) });
    } catch (error) {
      if (calls.failed === null || !isCausedBy(calls.failed, error)) throw error;
      return calls.failed;
    }
    if (calls.failed !== null) this.#flaw(calls.failed, 'has failed, but its loop ended normally');
    return null;
  }

  async #call(call: Call, loopSignal: AbortSignal | undefined): Promise<void> {
    const { calls, draw, record } = this.#around;
    const { signal, deliveries } = call;
    const onEnd = (): void => this.#step(call, 'ending');
    const onInterruption = (): void => this.#step(call, 'interrupted');
    loopSignal?.addEventListener('abort', onEnd);
    signal.addEventListener('abort', onInterruption);
    calls.unwritten.add(deliveries);
    await this.#write(call).catch((error: unknown) => this.#flaw(call, `has thrown ${String(error)}`));
    const { mishap } = call;
    if (mishap === 'reads twice') {
      this.#step(call, 'read again');
      await readAgain(call);
    } else if (mishap === null || mishap === 'finish fails') await this.#finish(call);
    // The connector learns of the result a few microtasks after it is recorded. In a turn of the event loop of its own,
    // no call of another stream can come in between.
    await sleep(1);
    loopSignal?.removeEventListener('abort', onEnd);
    signal.removeEventListener('abort', onInterruption);
    calls.unwritten.delete(deliveries);
    const isDone = mishap === null && !signal.aborted;
    if (isDone) for (const delivery of deliveries) record({ type: 'processed', ...delivery });
    this.#step(call, isDone ? 'done' : 'failed');
    // An interrupted sink discards its file. It then either rejects, as `pipeline` does, or just returns.
    if (rejects(call) || (signal.aborted && draw.chance(0.5))) throw new SinkFailure();
  }

  async #write(call: Call): Promise<void> {
    const { calls, draw, record, tasks, spendTime } = this.#around;
    const { stream, window, signal, mishap, deliveries } = call;
    const stopsEarly = mishap === 'write fails' || mishap === 'breaks' || mishap === 'does not await';
    const batches = window.batches();
    for (let next = await batches.next(); next.done !== true; next = await batches.next()) {
      const { messages } = next.value;
      const deliveredMs = nowMs();
      for (const message of messages) {
        record({ ...deliveryOf(message, this.#plan), window: call.id }, deliveredMs);
        deliveries.push({ partition: keyOf(message), offset: message.offset, deliveredMs });
      }
      await spendTime(messages);
      if (messages[0] !== undefined) await calls.fromWork(stream, messages[0]);
      if (this.#plan.commits && draw.chance(0.05))
        calls.commitAfterWork(draw.one([stream, null]) ?? undefined);
      if (((stopsEarly && !tasks.calm.aborted) || signal.aborted) && draw.chance(0.5)) {
        if (mishap !== 'does not await') await batches.return?.();
        return;
      }
      if (draw.chance(this.#habits.endShare)) {
        this.#step(call, 'ending');
        window.end();
      }
      this.#step(call, 'asked');
    }
    this.#step(call, 'read');
    // The window has outlasted the faults, or has ended before the mishap that was planned for one of its batches.
    if (tasks.calm.aborted) call.mishap = null;
    else if (stopsEarly) call.mishap = 'finish fails';
  }

  /** Takes as long as closing a file or completing an upload. */
  async #finish({ stream }: Call): Promise<void> {
    const { calls, draw, tasks, spendTime } = this.#around;
    await spendTime([]);
    if (draw.chance(0.3)) await delay(draw.number(this.#habits.finishMs), tasks.calm);
    if (this.#plan.commits && draw.chance(0.3)) calls.commitAfterWork(draw.one([stream, null]) ?? undefined);
  }

  #step({ id }: Call, step: WindowStep): void {
    this.#around.record({ type: 'window', window: id, step });
  }

  #flaw({ id }: Call, text: string): void {
    this.#around.record({ type: 'window flaw', window: id, text });
  }
}

function rejects({ mishap }: Call): boolean {
  return mishap === 'write fails' || mishap === 'finish fails';
}

function isCausedBy(call: Call, error: unknown): boolean {
  if (rejects(call)) return error instanceof SinkFailure;
  return ConnectorError.is(error) && error.code === 'WINDOW_UNFINISHED';
}

/** A retry with the same window, by a function that swallows errors. It gets none of the messages that were read before. */
async function readAgain({ window }: Call): Promise<void> {
  const batches = window.batches();
  try {
    while ((await batches.next()).done !== true);
  } catch (error) {
    if (!ConnectorError.is(error) || error.code !== 'WINDOW_UNFINISHED') throw error;
  }
}
