import { errorCodeOf, NONE } from '../../../lib/testing/kafka/protocol/errorCodes';
import type { KafkaRequest } from './kafkaFrames';

/**
 * Answers `request` like a real group coordinator that has been replaced but has not noticed yet. Such a coordinator
 * accepts heartbeats, but fails commits because it cannot replicate them. Returns null for other requests. Specs need
 * this imitation because the embedded broker gives up its coordinator role when it is isolated.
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
