import { ConnectorError } from '../../common/errors';
import { apiVersionsRequest, type ApiVersionsResponse } from '../protocol/apiVersions';
import { heartbeatRequest } from '../protocol/groupRequests';
import type { KafkaRequest } from '../protocol/wire';
import type { BrokerRequests } from './BrokerRequests';

/** The probe is repeated, because 0.9 loses requests that it reads together with ApiVersions of any client. */
const PROBE_INTERVAL_MS = 1_000;
const EARLY_PROBE_MS = 50;
/** All brokers since 0.9 refuse this request with nothing but an error code. */
const PROBE = heartbeatRequest(0, { group: '', generationId: -1, memberId: '', instanceId: null });
const PROBE_RESPONSE_BYTES = 2;

/**
 * Asks a broker of 0.9 or later for its versions. Returns null for 0.9, which ignores the request. A timeout alone
 * cannot tell, since the network may be slow. But responses keep their order, so a broker that responds to a later
 * request first has ignored this one.
 *
 * Closes the connection if it has sent a probe, or has failed.
 */
export async function versionsSince09(
  requests: BrokerRequests,
  {
    timeoutMs,
    signal,
    is09Likely,
  }: { readonly timeoutMs: number; readonly signal?: AbortSignal; readonly is09Likely: boolean },
): Promise<ApiVersionsResponse | null> {
  const versions = apiVersionsRequest();
  const either: KafkaRequest<ApiVersionsResponse | null> = {
    ...versions,
    read(reader) {
      if (reader.remaining !== PROBE_RESPONSE_BYTES) return versions.read(reader);
      PROBE.read(reader);
      return null;
    },
  };
  let probes = 0;
  const probe = (): void => {
    probes += 1;
    requests.sendAlternative(PROBE);
    timer = setTimeout(probe, PROBE_INTERVAL_MS);
  };
  let timer = setTimeout(probe, Math.min(is09Likely ? EARLY_PROBE_MS : PROBE_INTERVAL_MS, timeoutMs / 3));
  try {
    return await requests.request(either, { timeoutMs, ...(signal && { signal }) });
  } catch (error) {
    if (is09Likely || !requests.isHungUp || !ConnectorError.is(error) || error.code !== 'BROKER_UNREACHABLE')
      throw error;
    const text = `${error.message}. Kafka 0.8 also does this: group.membership=coordinator requires 0.9 or later`;
    throw new ConnectorError(error.code, text, { ...error.context, cause: error });
  } finally {
    clearTimeout(timer);
    if (probes > 0) requests.close();
  }
}
