import { isIP } from 'node:net';

import { backoff } from '../../common/backoff';
import { Deadline } from '../../common/Deadline';
import { delay } from '../../common/delay';
import { ConnectorError } from '../../common/errors';
import { errorText } from '../../common/errorText';
import type { HostAddresses, Server } from '../../common/HostAddresses';
import { untilAnyAborted } from '../../common/signals';
import type { SocketFactory } from '../../common/socketFactory';
import { connectFailure, loadSocketSource } from './brokerSocket';
import { abortText, ConnectTimeout } from './ConnectTimeout';
import { firstToConnect } from './firstToConnect';

/** If an address has not responded after this time, the host's next address is tried in parallel. */
const HEAD_START_MS = 250;
/** While one attempt is still pending, unreachable addresses are retried with this backoff, in case they recover. */
const RETRY_BACKOFF = { firstMs: 1_000, maxMs: 4_000 };

export interface AnyAddressOptions {
  readonly addresses: HostAddresses;
  /** The application's socket factory. If it is set, no DNS lookup is made, because the factory gets the host name. */
  readonly socketFactory?: SocketFactory | undefined;
  /** The timeout for the DNS lookup. */
  readonly timeoutMs: number;
  readonly signal?: AbortSignal | undefined;
}

/** The parameters of one attempt to connect to a broker. */
export interface Route {
  readonly address?: string | undefined;
  /**
   * True if the host has other IP addresses to try. In that case, the attempt must wait for a valid Kafka response
   * before it reports success. This keeps a broken address from being chosen over a working one.
   */
  readonly hasAlternatives?: boolean;
  readonly signal?: AbortSignal;
}

/**
 * Resolves a broker's host name, calls `attempt` for its IP addresses, and returns the first connection that succeeds.
 */
export async function throughAnyAddress<T extends { close(): void }>(
  { host, port }: Server,
  { addresses, socketFactory, timeoutMs, signal = new AbortController().signal }: AnyAddressOptions,
  attempt: (route: Route) => Promise<T>,
): Promise<T> {
  if (socketFactory || isIP(host) !== 0) return attempt({});
  const broker = { host, port };
  const race = (among: readonly Server[], ending: AbortSignal): Promise<T> =>
    raceAddresses(among, ending, async (server, lost) => {
      try {
        const hasAlternatives = among.length > 1;
        const connection = await attempt({ address: server.address, hasAlternatives, signal: lost });
        addresses.responded(server);
        return connection;
      } catch (error) {
        addresses.failed(server);
        throw error;
      }
    });

  // Load the kafka-node module before the timeout starts, because loading it blocks the event loop.
  loadSocketSource();
  const late = (): Error => new ConnectTimeout(timeoutMs);
  const known = await new Deadline(timeoutMs, signal)
    .run((ending) => addresses.of(broker, ending), late)
    .catch((error: unknown) => {
      const otherwise = signal.aborted ? 'aborted' : errorText(error);
      const why = abortText(error, 'the look-up of its name has not finished', otherwise);
      throw connectFailure(broker, why, error);
    });
  // Start again if a DNS lookup that is still running finds a new address. The addresses in `known` then came from the
  // cache, and the broker may have moved. An attempt at its old address could hang for the whole timeout.
  const moved = new AbortController();
  const answer = addresses.awaitPendingLookUp(broker).then((found) => {
    if (found.some(({ address }) => known.every((old) => old.address !== address))) moved.abort();
    return found;
  });
  try {
    return await untilAnyAborted([signal, moved.signal], (ending) => race(known, ending));
  } catch (error) {
    if (signal.aborted || !moved.signal.aborted) throw error;
    return race(await answer, signal);
  }
}

/**
 * Connects to whichever IP address of a broker responds first. While the first attempt at one address is still pending,
 * the unreachable addresses are retried. The pending attempt may hang for the whole timeout, and the broker may
 * meanwhile finish a restart and accept connections at another address.
 */
function raceAddresses<T extends { close(): void }>(
  servers: readonly Server[],
  signal: AbortSignal,
  connect: (server: Server, signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const discard = (surplus: T): void => surplus.close();
  const unreachable = new Set<Server>();
  const attempt = (server: Server, lost: AbortSignal): Promise<T> =>
    connect(server, lost).catch((error: unknown) => {
      if (ConnectorError.is(error) && error.code === 'BROKER_UNREACHABLE') unreachable.add(server);
      throw error;
    });
  const tryAll = (among: readonly Server[], ending: AbortSignal): Promise<T> =>
    firstToConnect({ among, attempt, headStartMs: HEAD_START_MS, signal: ending, discard });
  if (servers.length < 2) return tryAll(servers, signal);

  const allFailed = new AbortController();
  const first = (ending: AbortSignal): Promise<T> =>
    tryAll(servers, ending).catch((error: unknown) => {
      allFailed.abort();
      throw error;
    });
  const again = (lost: AbortSignal): Promise<T> =>
    untilAnyAborted([lost, allFailed.signal], async (ending) => {
      for (let retries = 0; ; retries += 1) {
        await delay(backoff(retries, RETRY_BACKOFF), ending);
        // Stop retrying. The caller should see only the errors of the first attempts, and not this one. So throw a
        // plain Error: `firstToConnect` prefers ConnectorErrors, and otherwise reports the error of its first attempt.
        if (ending.aborted) throw new Error('the first attempts have ended');
        const connection = await tryAll([...unreachable], ending).catch(() => null);
        if (connection !== null) return connection;
      }
    });
  return firstToConnect({
    among: [first, again],
    attempt: (run, ending) => run(ending),
    headStartMs: HEAD_START_MS,
    signal,
    discard,
  });
}
