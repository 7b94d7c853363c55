import { ConnectorError } from '../common/errors';
import type { BrokerEndpoint } from '../kafka/connection/brokerVersions';
import { MechanismInterrupted } from '../kafka/connection/logIn';
import { inOrderToTry, type Connect } from './metadataFromAnyOf';

/** Enough brokers to tell wrong settings from a faulty broker. */
const MAX_BROKERS_TO_TRY = 3;
/** A broker that has not responded by then counts as unreachable. */
const LIMIT_MS = 5_000;

/**
 * Tries to connect and authenticate at some of the brokers in parallel. Returns no errors if one of them succeeds. Otherwise
 * returns one per broker: BROKER_ERROR for a permanent refusal (credentials, certificate, protocol), BROKER_UNREACHABLE for
 * a broker that cannot be reached.
 */
export async function connectionErrors(
  brokers: readonly BrokerEndpoint[],
  connect: Connect,
  signal: AbortSignal,
): Promise<readonly ConnectorError[]> {
  const asked = inOrderToTry(brokers).slice(0, MAX_BROKERS_TO_TRY);
  const failures = await tryAll(asked, connect, signal, LIMIT_MS);
  // A slow KDC or token source says nothing about the broker. Its result decides, and `connect` limits the wait.
  const undecided = asked.filter((_, at) => failures[at]?.cause instanceof MechanismInterrupted);
  const final =
    undecided.length === 0 || signal.aborted ? failures : await tryAll(undecided, connect, signal);
  return final.filter((error) => ConnectorError.is(error));
}

/** The errors in the order of the brokers; none if one of them lets this client in. */
async function tryAll(
  brokers: readonly BrokerEndpoint[],
  connect: Connect,
  signal: AbortSignal,
  limitMs?: number,
): Promise<readonly Error[]> {
  const stopping = new AbortController();
  const stop = (): void => stopping.abort(signal.reason);
  const timer =
    limitMs && setTimeout(() => stopping.abort(new Error(`no response within ${limitMs} ms`)), limitMs);
  signal.addEventListener('abort', stop);
  if (signal.aborted) stop();
  const tries = brokers.map((broker) => connect(broker, stopping.signal));
  for (const attempt of tries) void attempt.then((connection) => connection.close()).catch(() => undefined);
  try {
    await Promise.any(tries);
    return [];
  } catch (failure) {
    return (failure as { errors: readonly Error[] }).errors;
  } finally {
    clearTimeout(timer);
    signal.removeEventListener('abort', stop);
    stop();
  }
}
