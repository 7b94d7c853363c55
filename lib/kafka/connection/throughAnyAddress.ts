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
   * True if the host has other IP addresses to try. The attempt must then succeed only after a valid Kafka response, so
   * that a broken address is not chosen over a working one.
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

  loadSocketSource(); // Loading blocks the event loop, so it must happen before the timeout starts.
  const late = (): Error => new ConnectTimeout(timeoutMs);
  const known = await new Deadline(timeoutMs, signal)
    .run((ending) => addresses.of(broker, ending), late)
    .catch((error: unknown) => {
      const otherwise = signal.aborted ? 'aborted' : errorText(error);
      const why = abortText(error, 'the look-up of its name has not finished', otherwise);
      throw connectFailure(broker, why, error);
    });
  // The addresses in `known` may come from the cache while a DNS lookup is still running. If that lookup finds a new
  // address, the broker may have moved, and an attempt at its old address could hang for the whole timeout. So abort
  // the attempts in that case, and start again with the new addresses.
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
 * Connects to whichever IP address of a broker responds first. An address that fails as unreachable is retried for as
 * long as the attempt at another address is still pending. The retry is worthwhile because the broker may only have
 * been restarting, and the pending attempt may take the whole timeout to fail.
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
        // Stop retrying. Throw a plain Error, because `firstToConnect` reports only ConnectorErrors. The caller then
        // sees only why the first attempt at each address failed.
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
