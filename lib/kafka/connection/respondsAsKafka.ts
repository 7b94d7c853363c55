import { PLAINTEXT } from '../../security/connectionSecurity';
import { apiVersionsRequest } from '../protocol/apiVersions';
import { listOffsetsRequest } from '../protocol/listOffsets';
import type { KafkaRequest } from '../protocol/wire';
import { BrokerRequests } from './BrokerRequests';
import { openBrokerSocket, type BrokerSocketOptions } from './brokerSocket';
import { brokerAddress } from './brokerVersions';

type Options = Omit<BrokerSocketOptions, 'tls'> & { readonly signal: AbortSignal };

/**
 * Whether a Kafka broker or controller listens at this address, without TLS. No request works with all of them: 0.8 and 0.9
 * lack ApiVersions, and Kafka 4 lacks the first version of ListOffsets. Both are too short to open a session in ZooKeeper.
 */
export async function respondsAsKafka(options: Options): Promise<boolean> {
  return (
    (await respondsTo(listOffsetsRequest([], 'read_uncommitted'), options)) ||
    respondsTo(apiVersionsRequest(), options)
  );
}

async function respondsTo(request: KafkaRequest<unknown>, options: Options): Promise<boolean> {
  const { timeoutMs, signal } = options;
  if (signal.aborted) return false;
  let requests: BrokerRequests | undefined;
  try {
    requests = new BrokerRequests(await openBrokerSocket({ ...options, tls: undefined }), {
      address: brokerAddress(options),
      clientId: '',
      timeoutMs,
      security: PLAINTEXT,
      onFailure: () => undefined,
    });
    await requests.request(request, { signal });
    return true;
  } catch {
    return false;
  } finally {
    requests?.close();
  }
}
