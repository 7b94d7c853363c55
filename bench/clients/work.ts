import type { Message } from '../../lib';
import { checksumOf } from './Measure';

/** The settings for the message handler of one stream. They can be cloned for a worker thread. */
export interface WorkSettings {
  /** Xorshift steps to compute for each message. With 0, the handler parses the JSON instead. */
  readonly steps: number;
  /** Counters in shared memory, indexed by TALLY. Only this stream's handler writes to them. */
  readonly tally: Int32Array;
}

/**
 * A tally is a shared array in which a message handler records its progress. These are the indexes of its fields.
 * `result` holds the result of the simulated work, so that the compiler cannot optimize that work away.
 */
export const TALLY = { messages: 0, checksum: 1, result: 2 } as const;
/** The size of a tally's buffer. It is padded so that the counters of two threads never share a CPU cache line. */
const TALLY_BYTES = 256;

export const newTally = (): Int32Array => new Int32Array(new SharedArrayBuffer(TALLY_BYTES));

/**
 * Returns a message handler that simulates work and updates `tally`. It can run on the event loop or in a worker
 * thread.
 */
export function workOf({ steps, tally }: WorkSettings): (message: Message) => void {
  let [messages, checksum] = [0, 0];
  return ({ value }) => {
    if (value === null) throw new Error('a message without a value');
    tally[TALLY.result] = steps > 0 ? compute(messages + 1, steps) : parse(value);
    checksum = (checksum + checksumOf(value)) | 0;
    tally[TALLY.checksum] = checksum;
    tally[TALLY.messages] = ++messages;
  };
}

/**
 * Simulates CPU work with a xorshift generator. Each step depends on the previous result, so no compiler can skip steps
 * or run them in parallel.
 */
function compute(seed: number, steps: number): number {
  let state = seed | 0;
  for (let step = 0; step < steps; step++) {
    state ^= state << 13;
    state ^= state >>> 17;
    state ^= state << 5;
  }
  return state;
}

function parse(value: Buffer): number {
  return (JSON.parse(value.toString()) as { user: number }).user;
}
