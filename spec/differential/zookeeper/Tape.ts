import type { Response } from '../Comparison';
import { cutResponse, type Shape } from './responseShapes';
import { RunFacts } from './RunFacts';

export interface TapedFrame {
  readonly shape: Shape;
  /** The frame without its length. */
  readonly frame: Buffer;
}

export type TapedResponse = TapedFrame | 'closed' | 'silent';

/** A step of a script, and everything that was received during it. */
export interface Exchange {
  /** The client's name, and what it sent or waited for. */
  readonly request: string;
  readonly responses: readonly TapedResponse[];
}

/** Everything that the scripts received from one server, in order. */
export class Tape {
  readonly exchanges: Exchange[] = [];
  readonly #facts = new RunFacts();
  #subject = '';

  /** Starts the part of the next script. */
  begin(subject: string): void {
    this.#subject = subject;
  }

  add({ request, responses }: Exchange): void {
    for (const response of responses) {
      if (typeof response !== 'string' && response.shape === 'connect') this.#facts.learn(response.frame);
      this.cut(response); // learns the times in the response
    }
    this.exchanges.push({ request: `${this.#subject}: ${request}`, responses });
  }

  /** Ends the recording. */
  end(): void {
    this.#facts.end();
  }

  /** Cuts a response of this run into pieces. */
  cut(response: TapedResponse): Response {
    return typeof response === 'string' ? response : cutResponse(response.frame, response.shape, this.#facts);
  }
}
