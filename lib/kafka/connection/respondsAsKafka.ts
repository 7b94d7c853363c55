import type { Server } from '../../common/HostAddresses';
import { PLAINTEXT } from '../../security/connectionSecurity';
import { apiVersionsRequest } from '../protocol/apiVersions';
import { listOffsetsRequest } from '../protocol/listOffsets';
import type { KafkaRequest } from '../protocol/wire';
import { BrokerRequests } from './BrokerRequests';
import { openBrokerSocket } from './brokerSocket';
import { brokerAddress } from './brokerVersions';
import { throughAnyAddress, type AnyAddressOptions } from './throughAnyAddress';

type Options = Server & AnyAddressOptions & { readonly signal: AbortSignal };

/**
 * Resolves with true if a Kafka broker or controller listens at the address without TLS. It tries two requests, because
 * no single request works with every release: Kafka 4 lacks ListOffsets v0, and Kafka 0.8 and 0.9 lack ApiVersions.
 *
 * The check does no harm if the address belongs to a ZooKeeper server. Both requests are too short for ZooKeeper to
 * mistake them for a request to open a session.
 */
export async function respondsAsKafka(options: Options): Promise<boolean> {
  return (
    (await respondsTo(listOffsetsRequest([], 'read_uncommitted'), options)) ||
    respondsTo(apiVersionsRequest(), options)
  );
}

async function respondsTo(request: KafkaRequest<unknown>, options: Options): Promise<boolean> {
  const { timeoutMs } = options;
  if (options.signal.aborted) return false;
  try {
    await throughAnyAddress(options, options, async ({ address, signal = options.signal }) => {
      const requests = new BrokerRequests(await openBrokerSocket({ ...options, address, signal }), {
        address: brokerAddress(options),
        clientId: '',
        timeoutMs,
        security: PLAINTEXT,
        onFailure: () => undefined,
      });
      await requests.request(request, { signal }).finally(() => requests.close());
      return requests;
    });
    return true;
  } catch {
    return false;
  }
}
