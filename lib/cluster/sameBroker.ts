import { brokerAddress, type BrokerEndpoint } from '../kafka/connection/brokerVersions';

export function isSameAddress(a: BrokerEndpoint, b: BrokerEndpoint): boolean {
  return brokerAddress(a) === brokerAddress(b);
}

/** A gateway may name one broker under several addresses, and a bootstrap server has no id. So either may match. */
export function isSameBroker(a: BrokerEndpoint, b: BrokerEndpoint): boolean {
  return (a.id !== undefined && a.id === b.id) || isSameAddress(a, b);
}
