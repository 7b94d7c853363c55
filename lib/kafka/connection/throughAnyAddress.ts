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
  /** It gets the name, so nothing is looked up. */
  readonly socketFactory?: SocketFactory | undefined;
  /** The time for the look-up. */
  readonly timeoutMs: number;
  readonly signal?: AbortSignal | undefined;
}

/** One attempt to reach a broker. */
export interface Route {
  readonly address?: string | undefined;
  /** Whether the host has other addresses. If so, the attempt may succeed only after a valid response. */
  readonly hasAlternatives?: boolean;
  readonly signal?: AbortSignal;
}

/** Connects to a broker through the first address of its host at which `attempt` succeeds. */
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

  loadSocketSource(); // before the deadline starts
  const late = (): Error => new ConnectTimeout(timeoutMs);
  const known = await new Deadline(timeoutMs, signal)
    .run((ending) => addresses.of(broker, ending), late)
    .catch((error: unknown) => {
      const otherwise = signal.aborted ? 'aborted' : errorText(error);
      const why = abortText(error, 'the look-up of its name has not finished', otherwise);
      throw connectFailure(broker, why, error);
    });
  // If the broker has moved, its last known address may stay silent for the whole timeout.
  const moved = new AbortController();
  const answer = addresses.lateAnswer(broker).then((found) => {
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
 * Connects to whichever address responds first. A silent one takes the whole timeout to fail. Meanwhile, those that could
 * not be reached are tried again, because their broker may only have been restarting.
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
        // Not a ConnectorError, so the caller gets the errors of the first attempts.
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
