import { errorCodeOf, NONE } from '../../../lib/testing/kafka/protocol/errorCodes';
import type { KafkaRequest } from './kafkaFrames';

/**
 * Builds the response of a group coordinator that has been replaced but has not noticed yet: heartbeats succeed, and
 * commits fail because they cannot be replicated. Returns null for all other requests.
 *
 * A real broker can behave like this when it is cut off from the cluster. The embedded test broker gives up its
 * coordinator role instead, so specs have to fake these responses.
 */
export function responseOfDeposed(request: KafkaRequest, kafka: string): Buffer | null {
  if (request.api === 'Heartbeat') return request.writeResponse('Heartbeat', { errorCode: NONE });
  if (request.api === 'OffsetCommit')
    return request.refusal(errorCodeOf(kafka === '4' ? 'COORDINATOR_NOT_AVAILABLE' : 'REQUEST_TIMED_OUT'));
  const heartbeat = request.as('ConsumerGroupHeartbeat');
  if (heartbeat === null || heartbeat.memberEpoch <= 0) return null;
  const { memberId, memberEpoch } = heartbeat;
  const unchanged = { errorCode: NONE, memberId, memberEpoch, heartbeatIntervalMs: 3_000, assignment: null };
  return request.writeResponse('ConsumerGroupHeartbeat', unchanged);
}
