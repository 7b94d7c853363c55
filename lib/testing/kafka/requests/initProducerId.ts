/*
 * Handles InitProducerId, versions 0 to 5, for Kafka 1.1 and later. Not implemented: transactions (a transactional id
 * is rejected) and quotas.
 */
import type { Api, ResponseOf } from '../protocol/Api';
import { INVALID_REQUEST, NONE, TRANSACTIONAL_ID_AUTHORIZATION_FAILED } from '../protocol/errorCodes';
import { field, struct } from '../../../kafka/protocol/encoding/struct';
import { int16, int32, int64, nullableString } from '../../../kafka/protocol/encoding/types';
import { requestHandler } from './RequestHandler';

const request = struct({
  transactionalId: field(nullableString, { fallback: '' }),
  transactionTimeoutMs: field(int32),
  producerId: field(int64, { since: 3, fallback: -1 }),
  producerEpoch: field(int16, { since: 3, fallback: -1 }),
});

const response = struct({
  throttleTimeMs: field(int32),
  errorCode: field(int16),
  producerId: field(int64, { fallback: -1 }),
  producerEpoch: field(int16),
});

export const initProducerId = {
  key: 22,
  name: 'InitProducerId',
  flexibleSince: 2,
  newest: { '0.8': null, '0.9': null, '0.10.2': null, '1.1': 0, '3.9': 5, '4': 5 },
  request,
  response,
} satisfies Api<unknown, never>;

export const initProducerIdHandler = requestHandler(initProducerId, {
  respond({ transactionalId, producerId, producerEpoch }, { cluster, brokerId }) {
    if (transactionalId === '') return failed(INVALID_REQUEST);
    // Transactions are not supported. Respond with an error that producers treat as fatal, so that they do not retry.
    if (transactionalId !== null) return failed(TRANSACTIONAL_ID_AUTHORIZATION_FAILED);
    // The request must contain both a producer id and a producer epoch, or neither.
    if (producerId < 0 !== producerEpoch < 0) return failed(INVALID_REQUEST);
    return { errorCode: NONE, producerId: cluster.nextProducerId(brokerId), producerEpoch: 0 };
  },

  fail: (_request, errorCode) => failed(errorCode),
});

function failed(errorCode: number): ResponseOf<typeof initProducerId> {
  return { errorCode, producerId: -1, producerEpoch: -1 };
}
