import { delay } from '../../common/delay';
import { ConnectorError } from '../../common/errors';

export interface Race<A, T> {
  /** The addresses, in the order in which they are tried. */
  readonly among: readonly A[];
  /**
   * Connects to one address. It must stop soon after `signal` is aborted, but must not close an established connection.
   */
  readonly attempt: (one: A, signal: AbortSignal) => Promise<T>;
  /** The next address is tried when the previous one has failed or has taken this long. */
  readonly headStartMs: number;
  /** Closes a surplus connection, in case two succeed at the same moment. */
  readonly discard: (surplus: T) => void;
  readonly signal?: AbortSignal | undefined;
}

/**
 * Connects to whichever of several equivalent addresses responds first ("happy eyeballs", RFC 8305). The attempts start
 * `headStartMs` apart and then run in parallel, so an unresponsive address causes only a short delay, and a slow
 * address can still succeed.
 */
export async function firstToConnect<A, T>(race: Race<A, T>): Promise<T> {
  const { among, attempt, headStartMs, discard, signal } = race;
  const ending = new AbortController();
  const stop = (): void => ending.abort(signal?.reason);
  signal?.addEventListener('abort', stop, { once: true });
  if (signal?.aborted) stop();
  const running: Promise<T>[] = [];
  /** The established connections, in the order in which they succeeded. Only the first is kept. */
  const connected: T[] = [];
  let headStart = new AbortController();
  try {
    for (const one of among) {
      const own = (headStart = new AbortController());
      const connecting = attempt(one, ending.signal);
      running.push(connecting);
      connecting.then(
        (connection) => {
          if (connected.push(connection) > 1) discard(connection);
          headStart.abort();
        },
        () => own.abort(),
      );
      await delay(headStartMs, own.signal);
      if (connected.length > 0) break;
    }
    return await Promise.any(running);
  } catch (failure) {
    throw joined((failure as { errors: readonly unknown[] }).errors);
  } finally {
    signal?.removeEventListener('abort', stop);
    ending.abort();
  }
}

/**
 * Combines the connection errors from all addresses into one error. The combined error has the code BROKER_ERROR if any
 * of the errors has that code, for example because of a rejected certificate. BROKER_ERROR takes precedence over
 * BROKER_UNREACHABLE, because such an error is usually permanent.
 */
function joined(errors: readonly unknown[]): unknown {
  const known = errors.filter((error) => ConnectorError.is(error));
  const primary = known.find(({ code }) => code === 'BROKER_ERROR') ?? known[0];
  if (primary === undefined || known.length < 2) return primary ?? errors[0];
  return new ConnectorError(primary.code, joinMessages(known), { ...primary.context, cause: primary.cause });
}

/**
 * Joins error messages with semicolons, without repeating text. Each message is first split at its own semicolons. If
 * the same part occurs in several messages, as advice often does, only its last occurrence is kept.
 */
export function joinMessages(errors: readonly Error[]): string {
  const parts = [...new Set(errors.map(({ message }) => message))].flatMap((one) => one.split('; '));
  return parts.filter((part, index) => parts.lastIndexOf(part) === index).join('; ');
}
