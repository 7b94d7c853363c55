import { Comparison } from '../Comparison';
import type { Tape } from './Tape';

/** Compares every field: RunFacts has already replaced the values that must differ. */
const isLeftOut = (): boolean => false;

/** Compares all responses of both runs in order. A missing response counts as silence. */
export function compareTapes(real: Tape, embedded: Tape): Comparison {
  const comparison = new Comparison(isLeftOut);
  for (let index = 0; index < Math.max(real.exchanges.length, embedded.exchanges.length); index++) {
    const [one, other] = [real.exchanges[index], embedded.exchanges[index]];
    const request = one?.request ?? other?.request ?? '';
    const count = Math.max(one?.responses.length ?? 0, other?.responses.length ?? 0);
    for (let response = 0; response < count; response++) {
      const ofReal = real.cut(one?.responses[response] ?? 'silent');
      comparison.add(request, ofReal, embedded.cut(other?.responses[response] ?? 'silent'));
    }
  }
  return comparison;
}

export interface Alterations {
  /** Number of altered bytes. Each is altered alone. */
  readonly bytes: number;
  /** Requests with an altered response byte that the comparison did not notice. */
  readonly unnoticed: readonly string[];
}

/** Alters every byte of every response, one at a time, and compares the result with the original. */
export function alterEachByte(tape: Tape): Alterations {
  const unnoticed: string[] = [];
  let bytes = 0;
  for (const { request, responses } of tape.exchanges) {
    for (const response of responses) {
      if (typeof response === 'string') continue;
      const original = tape.cut(response);
      for (const [at, byte] of response.frame.entries()) {
        const frame = Buffer.from(response.frame);
        frame[at] = byte ^ 1;
        const comparison = new Comparison(isLeftOut);
        comparison.add(request, original, tape.cut({ ...response, frame }));
        bytes += 1;
        if (comparison.differences.length === 0) unnoticed.push(`${request}, byte ${at}`);
      }
    }
  }
  return { bytes, unnoticed };
}
