import { ConnectorError } from '../common/errors';
import { brokerAddress, type BrokerEndpoint } from '../kafka/connection/brokerVersions';
import { ConnectTimeout } from '../kafka/connection/ConnectTimeout';
import { withAdvice, type BrokerHints, type Hint } from './BrokerHints';
import type { Connect } from './connectWith';

const SILENCE_CHECK_MS = 1_000;

/**
 * Wraps `connect` so that it says where an unreachable address comes from. Users of a broker in a container otherwise
 * see errors about an address that they have never typed.
 *
 * @param typed - the addresses in the client's own settings
 */
export function withAddressHints(
  connect: Connect,
  hints: BrokerHints,
  typed: readonly BrokerEndpoint[],
): Connect {
  for (const broker of typed) hints.ruleOut(hintAbout(broker));
  return async (broker, signal) => {
    const hint = hintAbout(broker);
    if (hints.isRuledOut(hint)) return connect(broker, signal);
    // One reachable listener of a broker is enough.
    const onResponse = (): void => {
      for (const listener of [broker, ...(broker.others ?? [])]) hints.ruleOut(hintAbout(listener));
    };
    const silence = setInterval(() => hints.see(hint), SILENCE_CHECK_MS);
    try {
      return await connect(broker, signal, onResponse);
    } catch (error) {
      const isCancelled = signal.aborted && !(signal.reason instanceof ConnectTimeout);
      const isUnreachable = ConnectorError.is(error) && error.code === 'BROKER_UNREACHABLE';
      if (isCancelled || !isUnreachable || hints.isRuledOut(hint)) throw error;
      hints.see(hint);
      throw withAdvice(error, hint);
    } finally {
      clearInterval(silence);
    }
  };
}

function hintAbout(broker: BrokerEndpoint): Hint {
  const address = brokerAddress(broker);
  return {
    problem: `broker ${address.toLowerCase()} has never responded to this client`,
    advice:
      "the address comes from the broker's advertised.listeners: if the broker is running, make it advertise one " +
      'that can be reached from here',
    causes: ({ context }) => context.broker === address,
  };
}
