/** A part of a response. The pieces of a response are in order and cover all of its bytes. */
export interface Piece {
  /** Such as "stat.version" or "topics[0].partitions[2].errorCode". */
  readonly field: string;
  readonly bytes: Buffer;
}

/** A response of a server, or the reason why there was none. */
export type Response = readonly Piece[] | 'closed' | 'silent';

export interface Difference {
  /** The request that got different responses. */
  readonly request: string;
  readonly field: string;
  readonly real: string;
  readonly embedded: string;
}

/** Compares responses of a real server with those of an embedded one, and counts what it has compared. */
export class Comparison {
  readonly differences: Difference[] = [];
  /** Number of compared responses. */
  responses = 0;
  /** Number of compared bytes. */
  bytes = 0;
  /** Number of skipped fields, by name without indices. */
  readonly leftOut = new Map<string, number>();
  readonly #isLeftOut: (field: string) => boolean;

  /** @param isLeftOut - whether a field must differ between servers, by its name without indices */
  constructor(isLeftOut: (field: string) => boolean) {
    this.#isLeftOut = isLeftOut;
  }

  add(request: string, real: Response, embedded: Response): void {
    this.responses += 1;
    if (typeof real === 'string' || typeof embedded === 'string') {
      if (real !== embedded) this.#differ(request, '(whole)', show(real), show(embedded));
      return;
    }
    for (let index = 0; index < Math.max(real.length, embedded.length); index++) {
      const [one, other] = [real[index], embedded[index]];
      if (one?.field !== other?.field || one === undefined || other === undefined) {
        this.#differ(
          request,
          one?.field ?? other?.field ?? '',
          one?.field ?? 'nothing',
          other?.field ?? 'nothing',
        );
        return;
      }
      this.#addPiece(request, one, other);
    }
  }

  /** What was compared and what was skipped, for the test output. */
  summary(): string {
    const left = [...this.leftOut].sort().map(([field, count]) => `${field} (${count})`);
    return `${this.responses} responses, ${this.bytes} bytes compared; left out: ${left.join(', ') || 'nothing'}`;
  }

  #addPiece(request: string, real: Piece, embedded: Piece): void {
    const name = withoutIndices(real.field);
    if (this.#isLeftOut(name)) {
      this.leftOut.set(name, (this.leftOut.get(name) ?? 0) + 1);
      return;
    }
    this.bytes += real.bytes.length;
    if (!real.bytes.equals(embedded.bytes)) {
      this.#differ(request, real.field, real.bytes.toString('hex'), embedded.bytes.toString('hex'));
    }
  }

  #differ(request: string, field: string, real: string, embedded: string): void {
    this.differences.push({ request, field, real, embedded });
  }
}

/** One name for the same field in all items of a list: "topics[].partitions[].errorCode". */
export function withoutIndices(field: string): string {
  return field.replaceAll(/\[\d+\]/g, '[]');
}

function show(response: Response): string {
  return typeof response === 'string' ? response : response.map(({ field }) => field).join(' ');
}
