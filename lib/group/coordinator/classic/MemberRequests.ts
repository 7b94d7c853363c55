import type { Cluster } from '../../../cluster/Cluster';
import {
  GroupCoordinator,
  type CoordinatorResponse,
  type CoordinatorTurn,
} from '../../../cluster/GroupCoordinator';
import { backoff } from '../../../common/backoff';
import { Deadline, retry } from '../../../common/Deadline';
import { MAX_INT, delay } from '../../../common/delay';
import { ConnectorError } from '../../../common/errors';
import { untilAnyAborted } from '../../../common/signals';
import { isCooperative, type ResolvedConfig } from '../../../config/configTable';
import type { Context } from '../../../config/Context';
import type { BrokerVersions } from '../../../kafka/connection/brokerVersions';
import { describeGroupRequest } from '../../../kafka/protocol/describeGroups';
import {
  FENCED_INSTANCE_ID,
  GROUP_AUTHORIZATION_FAILED,
  GROUP_MAX_SIZE_REACHED,
  INCONSISTENT_GROUP_PROTOCOL,
  INVALID_GROUP_ID,
  INVALID_SESSION_TIMEOUT,
} from '../../../kafka/protocol/errorCodes';
import { errorName } from '../../../kafka/protocol/errorNames';
import { JOIN_GROUP } from '../../../kafka/protocol/groupRequests';
import type { KafkaRequest } from '../../../kafka/protocol/wire';
import { AbandonedJoins } from './AbandonedJoins';
import { reactionTo, type MemberRequest, type Outcome, type Reaction } from './reactions';

const BACKOFF = { firstMs: 50, maxMs: 1_000 };
/** Errors that should be temporary are reported after this time, and the caller starts over. */
const RETRY_LIMIT_MS = 10_000;

/** The coordinator responds to these when other members have sent theirs. Until then the group is in one of these states. */
const HELD_BACK_IN: Readonly<Partial<Record<MemberRequest, readonly string[]>>> = {
  JoinGroup: ['PreparingRebalance'],
  SyncGroup: ['CompletingRebalance', 'AwaitingSync'],
};
/** The longest session that Kafka 0.9 allows by default, and a margin for the network. */
const MAX_SESSION_OF_09_MS = 30_000;
const MARGIN_MS = 5_000;

export interface MemberResponse<R> extends CoordinatorResponse<R> {
  readonly outcome: Outcome;
}

interface Response {
  readonly errorCode: number;
}

export interface MemberRequestsOptions {
  readonly cluster: Cluster;
  /** Empty if this member has none. */
  readonly memberId: () => string;
  /** Another process has joined with the same `group.instance.id`. */
  readonly onFenced: (error: ConnectorError) => void;
}

/** Sends the requests of a classic member to its coordinator. Repeats them after temporary errors, and if they get lost. */
export class MemberRequests {
  readonly #context: Context;
  readonly #options: MemberRequestsOptions;
  readonly #main: GroupCoordinator;
  /** A cooperative member needs its lease while its join waits, so its heartbeats have a second connection. */
  readonly #urgent: GroupCoordinator;
  readonly #abandoned = new AbandonedJoins();

  constructor(context: Context, options: MemberRequestsOptions) {
    const { config } = context;
    const coordinator = (): GroupCoordinator => new GroupCoordinator(options.cluster, config['group.id']);
    this.#context = context;
    this.#options = options;
    this.#main = coordinator();
    this.#urgent = isCooperative(config) ? coordinator() : this.#main;
  }

  /** Whether the coordinator knows `group.instance.id` (Kafka 2.3 and later). */
  get supportsStaticMembers(): boolean {
    return this.#joinVersion >= 5;
  }

  /**
   * Whether each heartbeat that gets REBALANCE_IN_PROGRESS renews the session. Up to Kafka 2.6.0, those between JoinGroup and
   * SyncGroup do not. The first later version of JoinGroup came with 3.2.
   */
  get renewsInEveryRebalance(): boolean {
    return this.#joinVersion >= 8;
  }

  /** Kafka 0.9 and 0.10.0 wait for members in a rebalance for the session timeout. */
  get supportsRebalanceTimeout(): boolean {
    return this.#joinVersion >= 1;
  }

  /**
   * Rejects with BROKER_UNREACHABLE if there is no usable response in time, with BROKER_ERROR if a person must change something.
   *
   * @param request - called right before the request is sent
   * @param deadline - starts again for each request. A rebalance that waits for other members may take longer.
   * @param isUrgent - whether it must not wait for a JoinGroup or SyncGroup of a cooperative member
   */
  send<R extends Response>(
    name: MemberRequest,
    request: () => KafkaRequest<R>,
    deadline: Deadline,
    isUrgent = false,
  ): Promise<MemberResponse<R>> {
    const { config, logger } = this.#context;
    const textOf = ({ broker, response }: CoordinatorResponse<R>): string =>
      `broker ${broker} responded to ${name} with ${errorName(response.errorCode)}`;
    return (isUrgent ? this.#urgent : this.#main).inTurn(async (turn) => {
      const { reaction, ...result } = await retry(
        deadline.restarted().atMost(RETRY_LIMIT_MS),
        () => this.#sendOnce(turn, name, request, deadline.restarted()),
        {
          pauseMs: (last, retries) => (last.reaction === 'retry' ? backoff(retries, BACKOFF) : null),
          onRetry: (last) => logger.debug(`${textOf(last)}: the request is repeated`),
        },
      );
      const { broker, response } = result;
      if (reaction === 'retry')
        throw new ConnectorError('BROKER_UNREACHABLE', textOf(result), {
          broker,
          brokerCode: response.errorCode,
        });
      if (reaction !== 'stop' && reaction !== 'fail') return { ...result, outcome: reaction };
      const error = groupFailure(name, response.errorCode, { config, broker });
      if (reaction === 'stop') this.#options.onFenced(error);
      throw error;
    });
  }

  /**
   * Opens the second connection in the background, before the first message. Later, work that blocks the event loop could
   * delay each of its round trips. If this fails, the first heartbeat tries again.
   */
  prepareHeartbeats(deadline: Deadline): void {
    if (this.#urgent !== this.#main) this.#urgent.prepare(deadline);
  }

  close(): void {
    this.#main.close();
    this.#urgent.close();
  }

  get #joinVersion(): number {
    return this.#main.versions?.of(JOIN_GROUP) ?? 0;
  }

  async #sendOnce<R extends Response>(
    turn: CoordinatorTurn,
    name: MemberRequest,
    request: () => KafkaRequest<R>,
    deadline: Deadline,
  ): Promise<CoordinatorResponse<R> & { readonly reaction: Reaction }> {
    const isFirstJoin = name === 'JoinGroup' && this.#options.memberId() === '';
    const checked = (versions: BrokerVersions): KafkaRequest<R> => {
      if (versions.of(JOIN_GROUP) === null) throw tooOld(name);
      const built = request();
      if (isFirstJoin) this.#abandoned.sent();
      return built;
    };
    const result = await (name in HELD_BACK_IN
      ? this.#sendHeldBack(turn, name, checked, deadline)
      : turn.send(checked, deadline));
    if (isFirstJoin) this.#abandoned.responded();
    const reaction = reactionTo(name, result.response.errorCode);
    const isOwnJoin = reaction === 'stop' && this.#abandoned.takeOne();
    return { ...result, reaction: isOwnJoin ? 'join as a new member' : reaction };
  }

  /**
   * A request that the coordinator holds back may never get a response: older coordinators forget the join of a member
   * that they remove, 0.9 loses requests that it reads together with ApiVersions, and connections die in silence. So it
   * is repeated on a new connection, instead of waiting for `max.poll.interval.ms`.
   */
  async #sendHeldBack<R extends Response>(
    turn: CoordinatorTurn,
    name: MemberRequest,
    request: (versions: BrokerVersions) => KafkaRequest<R>,
    deadline: Deadline,
  ): Promise<CoordinatorResponse<R>> {
    const { limitMs, signal } = deadline;
    const states = HELD_BACK_IN[name] ?? [];
    const { config, logger } = this.#context;
    const hasId = this.#options.memberId() !== '';
    for (;;) {
      const lost = new AbortController();
      let watching = new AbortController();
      const watched = (versions: BrokerVersions): KafkaRequest<R> => {
        watching.abort();
        watching = new AbortController();
        const intervalMs = hasId
          ? Math.min(config['session.timeout.ms'], limitMs)
          : this.#firstJoinLostAfterMs(versions);
        void this.#watch(states, { intervalMs, signal: watching.signal, onLost: () => lost.abort() });
        return request(versions);
      };
      try {
        return await untilAnyAborted([signal, lost.signal], (ending) =>
          // The coordinator waits for the longest rebalance timeout in the group, which may not be ours.
          turn.send(
            watched,
            new Deadline(hasId ? MAX_INT : deadline.leftMs, ending),
            config['socket.timeout.ms'],
          ),
        );
      } catch (error) {
        if (signal.aborted || !lost.signal.aborted) throw error;
        const text = `the group coordinator has not responded to ${name}`;
        if (deadline.isOver) throw new ConnectorError('BROKER_UNREACHABLE', `${text} within ${limitMs} ms`);
        logger.info(`${text} yet: the request is repeated`);
      } finally {
        watching.abort();
      }
    }
  }

  /**
   * A request is not lost while the group has this member and is in one of these states. Repeating it then would replace
   * it: the broker would never respond to it, and so never close its connection. If it has not arrived, the coordinator
   * removes this member after its session timeout.
   */
  async #watch(
    states: readonly string[],
    {
      intervalMs,
      signal,
      onLost,
    }: { readonly intervalMs: number; readonly signal: AbortSignal; readonly onLost: () => void },
  ): Promise<void> {
    const id = this.#options.memberId();
    const isHeldBack = async (): Promise<boolean> => {
      const request = describeGroupRequest(this.#context.config['group.id']);
      const group = await this.#main.sendMeanwhile(() => request, signal);
      return (
        group !== null &&
        states.includes(group.state) &&
        group.members.some(({ memberId }) => memberId === id)
      );
    };
    do await delay(intervalMs, signal);
    while (!signal.aborted && id !== '' && (await isHeldBack()));
    if (!signal.aborted) onLost();
  }

  /**
   * Without a member id, a second request would add a second member, so it is sent only if the first is certainly lost:
   * 0.9 holds a response back only for the longest session in the group.
   */
  #firstJoinLostAfterMs({ legacy }: BrokerVersions): number {
    if (legacy !== '0.9') return MAX_INT;
    return Math.max(this.#context.config['session.timeout.ms'], MAX_SESSION_OF_09_MS) + MARGIN_MS;
  }
}

function tooOld(name: MemberRequest): ConnectorError {
  const text = `the group coordinator does not support ${name}: group.membership=coordinator requires Kafka 0.9 or later`;
  return new ConnectorError('BROKER_ERROR', text);
}

/** What to change, by error code. */
const ADVICE: Readonly<Record<number, (config: ResolvedConfig) => string>> = {
  [INCONSISTENT_GROUP_PROTOCOL]: (config) =>
    `no assignor is common to all members: this one offers ${config['partition.assignment.strategy'].join(', ')}. Add one that the ` +
    'others have to its partition.assignment.strategy. To change the strategy of a running group, first restart all members with ' +
    'the new and the old one. Or the group belongs to another kind of client, such as Kafka Connect',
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
function groupFailure(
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
