import { ConnectorError } from '../../common/errors';
import type { ResolvedConfig } from '../../config/configTable';
import {
  FENCED_INSTANCE_ID,
  GROUP_AUTHORIZATION_FAILED,
  GROUP_MAX_SIZE_REACHED,
  INCONSISTENT_GROUP_PROTOCOL,
  INVALID_GROUP_ID,
  INVALID_SESSION_TIMEOUT,
} from '../../kafka/protocol/errorCodes';
import { errorName } from '../../kafka/protocol/errorNames';
import type { MemberRequest } from './reactions';

/** What to change, by error code. */
const ADVICE: Readonly<Record<number, (config: ResolvedConfig) => string>> = {
  [INCONSISTENT_GROUP_PROTOCOL]: () =>
    'no assignor is common to all members: this client supports range and roundrobin, so add one of them to ' +
    'partition.assignment.strategy of the other members; or the group belongs to another kind of client, such as Kafka Connect',
  [INVALID_GROUP_ID]: () => 'choose another group.id',
  [INVALID_SESSION_TIMEOUT]: (config) =>
    `the brokers do not allow session.timeout.ms=${config['session.timeout.ms']}: see their group.min.session.timeout.ms and ` +
    'group.max.session.timeout.ms',
  [GROUP_AUTHORIZATION_FAILED]: () => 'the client needs Read permission for the group',
  [GROUP_MAX_SIZE_REACHED]: () => "the group is full: see the brokers' group.max.size",
  [FENCED_INSTANCE_ID]: (config) =>
    `another process has joined with the same group.instance.id "${config['group.instance.id'] ?? ''}", which must be unique in the group`,
};

/** An error that only a person can correct. */
export function groupFailure(
  request: MemberRequest,
  code: number,
  { config, broker }: { readonly config: ResolvedConfig; readonly broker: string },
): ConnectorError {
  const advice = ADVICE[code]?.(config);
  return new ConnectorError(
    'BROKER_ERROR',
    `broker ${broker} responded to ${request} for group "${config['group.id']}" with ${errorName(code)}` +
      (advice === undefined ? '' : `: ${advice}`),
    { broker, brokerCode: code },
  );
}
