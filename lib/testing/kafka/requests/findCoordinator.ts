/*
 * Handles FindCoordinator, versions 0 to 6. Not implemented: transaction and share group coordinators (they are always
 * reported as unavailable) and quotas.
 */
import { FIND_COORDINATOR } from '../../../kafka/protocol/findCoordinator';
import type { KafkaState } from '../cluster/KafkaState';
import { OFFSETS_TOPIC } from '../cluster/Topic';
import { coordinatorPartition } from '../groups/GroupCoordinator';
import type { Api } from '../protocol/Api';
import { COORDINATOR_NOT_AVAILABLE, INVALID_REQUEST, NONE } from '../protocol/errorCodes';
import { isSince } from '../protocol/Generation';
import { requestHandler } from './RequestHandler';

export const findCoordinator = {
  ...FIND_COORDINATOR,
  newest: { '0.8': 0, '0.9': 0, '0.10.2': 0, '1.1': 1, '3.9': 6, '4': 6 },
} satisfies Api<unknown, never>;

/* Values of the request's key type field. The value 1, not listed here, means a transactional id. */
const GROUP = 0;
const SHARE = 2;
const FIRST_WITH_SHARE = 6;

const INVALID_REQUEST_TEXT =
  'This most likely occurs because of a request being malformed by the client library or the message was sent to an ' +
  'incompatible broker. See the broker logs for more details.';

/** The error messages that Kafka 3.9 and later send in response versions 1 to 3, keyed by error code. */
const MESSAGES: ReadonlyMap<number, string> = new Map([
  [NONE, 'NONE'],
  [COORDINATOR_NOT_AVAILABLE, 'The coordinator is not available.'],
  [INVALID_REQUEST, INVALID_REQUEST_TEXT],
]);

interface Found {
  readonly errorCode: number;
  readonly nodeId: number;
  readonly host: string;
  readonly port: number;
}

export const findCoordinatorHandler = requestHandler(findCoordinator, {
  respond({ key, keyType, coordinatorKeys }, { header, generation, cluster }) {
    // The key type for share groups is accepted only when the brokers imitate Kafka 3.9. Older releases do not know it,
    // and real Kafka 4.0 with default settings rejects it in every request version.
    const knowsShare = generation === '3.9' && header.version >= FIRST_WITH_SHARE;
    const isKnownType = keyType >= GROUP && (keyType < SHARE || (keyType === SHARE && knowsShare));
    // Up to Kafka 1.1, a broker fails to parse a request with an unknown key type, and closes the connection.
    if (!isKnownType && !isSince(generation, '3.9')) throw new RangeError(`unknown key type ${keyType}`);
    const found = isKnownType ? find(cluster, keyType, key) : notFound(INVALID_REQUEST);
    return {
      ...found,
      errorMessage: isSince(generation, '3.9') ? (MESSAGES.get(found.errorCode) ?? '') : null,
      coordinators: coordinatorKeys.map((one) => ({
        key: one,
        ...(isKnownType ? find(cluster, keyType, one) : notFound(INVALID_REQUEST)),
        ...(!isKnownType && keyType !== SHARE && { errorMessage: INVALID_REQUEST_TEXT }),
      })),
    };
  },

  fail: ({ coordinatorKeys }, errorCode) => ({
    ...notFound(errorCode),
    coordinators: coordinatorKeys.map((key) => ({ key, ...notFound(errorCode) })),
  }),
});

/** Looks up the coordinator for a key. The first lookup of a group auto-creates __consumer_offsets. */
function find(cluster: KafkaState, keyType: number, key: string): Found {
  if (keyType !== GROUP) return notFound(COORDINATOR_NOT_AVAILABLE);
  if (!cluster.topics.has(OFFSETS_TOPIC)) cluster.autoCreate(OFFSETS_TOPIC);
  const leader = coordinatorPartition(cluster, key)?.leader;
  const broker = cluster.liveBrokers.find(({ id }) => id === leader);
  if (broker === undefined) return notFound(COORDINATOR_NOT_AVAILABLE);
  return { errorCode: NONE, nodeId: broker.id, host: broker.host, port: broker.port };
}

function notFound(errorCode: number): Found {
  return { errorCode, nodeId: -1, host: '', port: -1 };
}
