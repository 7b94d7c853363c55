import PQueue from 'p-queue';

import type { Cluster } from '../../../cluster/Cluster';
import { GroupCoordinator, type CoordinatorResponse } from '../../../cluster/GroupCoordinator';
import { backoff } from '../../../common/backoff';
import { MAX_INT, delay } from '../../../common/delay';
import { ConnectorError } from '../../../common/errors';
import { thisMoment, type Moment } from '../../../common/lease';
import { untilAnyAborted } from '../../../common/withinTime';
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
import { reactionTo, type MemberRequest, type Outcome } from './reactions';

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

export interface MemberResponse<R> {
  readonly response: R;
  readonly outcome: Outcome;
  /** The coordinator counts its timeouts from when the request arrived, which is later. */
  readonly sentAt: Moment;
}

export interface MemberRequestsOptions {
  readonly cluster: Cluster;
  /** Empty if this member has none. */
  readonly memberId: () => string;
  /** Another process has joined with the same `group.instance.id`. */
  readonly onFenced: (error: ConnectorError) => void;
}

/** The coordinator handles the requests of a connection one after the other, so only one is sent at a time. */
interface Channel {
  readonly coordinator: GroupCoordinator;
  readonly queue: PQueue;
}

export interface Limits {
  /** For the response to one request, with the search for the coordinator. A rebalance that waits for others may take longer. */
  readonly limitMs: number;
  readonly signal: AbortSignal;
  /** Whether it must not wait for a JoinGroup or SyncGroup of a cooperative member. */
  readonly isUrgent?: boolean;
}

/**
 * Sends the requests of a member to the coordinator of its group. All of them follow the same rule: while the coordinator is
 * loading the group, ask it again; if it has moved or its connection is lost, find it again; then repeat the request.
 */
export class MemberRequests {
  readonly #context: Context;
  readonly #options: MemberRequestsOptions;
  readonly #main: Channel;
  /** A cooperative member needs its lease while its join waits, so it has a second connection. */
  readonly #urgent: Channel;
  readonly #abandoned = new AbandonedJoins();
  /** Of the last coordinator that was asked. */
  #versions: BrokerVersions | null = null;

  constructor(context: Context, options: MemberRequestsOptions) {
    this.#context = context;
    this.#options = options;
    const channel = (): Channel => ({
      coordinator: new GroupCoordinator(options.cluster, context.config['group.id']),
      queue: new PQueue({ concurrency: 1 }),
    });
    this.#main = channel();
    this.#urgent = isCooperative(context.config) ? channel() : this.#main;
  }

  /** Whether the coordinator knows `group.instance.id` (Kafka 2.3 and later). */
  get supportsStaticMembers(): boolean {
    return (this.#versions?.of(JOIN_GROUP) ?? 0) >= 5;
  }

  /**
   * Whether each heartbeat that gets REBALANCE_IN_PROGRESS renews the session. Up to Kafka 2.6.0, those between JoinGroup and
   * SyncGroup do not. The first later version of JoinGroup came with 3.2.
   */
  get renewsInEveryRebalance(): boolean {
    return (this.#versions?.of(JOIN_GROUP) ?? 0) >= 8;
  }

  /** Kafka 0.9 and 0.10.0 wait for members in a rebalance for the session timeout. */
  get supportsRebalanceTimeout(): boolean {
    return (this.#versions?.of(JOIN_GROUP) ?? 0) >= 1;
  }

  /**
   * Rejects with BROKER_UNREACHABLE if there is no usable response in time, with BROKER_ERROR if a person must change something.
   *
   * @param request - called right before the request is sent
   */
  send<R extends { readonly errorCode: number }>(
    name: MemberRequest,
    request: () => KafkaRequest<R>,
    limits: Limits,
  ): Promise<MemberResponse<R>> {
    const { coordinator, queue } = limits.isUrgent === true ? this.#urgent : this.#main;
    return queue.add(() => this.#send(name, request, { ...limits, coordinator }));
  }

  close(): void {
    this.#main.coordinator.close();
    this.#urgent.coordinator.close();
  }

  async #send<R extends { readonly errorCode: number }>(
    name: MemberRequest,
    request: () => KafkaRequest<R>,
    { limitMs, signal, coordinator }: Limits & Pick<Channel, 'coordinator'>,
  ): Promise<MemberResponse<R>> {
    const { config, logger } = this.#context;
    const { memberId, onFenced } = this.#options;
    const isFirstJoin = name === 'JoinGroup' && memberId() === '';
    const retryUntilMs = performance.now() + Math.min(limitMs, RETRY_LIMIT_MS);
    for (let retries = 0; ; retries += 1) {
      let sentAt = thisMoment();
      const { response, broker } = await this.#request(
        name,
        (versions) => {
          if (versions.of(JOIN_GROUP) === null) throw tooOld(name);
          this.#versions = versions;
          sentAt = thisMoment();
          if (isFirstJoin) this.#abandoned.sent();
          return request();
        },
        { limitMs, signal, coordinator },
      );
      if (isFirstJoin) this.#abandoned.responded();
      let reaction = reactionTo(name, response.errorCode);
      if (reaction === 'stop' && this.#abandoned.takeOne()) reaction = 'join as a new member';
      if (reaction === 'find coordinator') coordinator.drop();
      else if (reaction === 'stop' || reaction === 'fail') {
        const error = groupFailure(name, response.errorCode, { config, broker });
        if (reaction === 'stop') onFenced(error);
        throw error;
      } else if (reaction !== 'retry') return { response, outcome: reaction, sentAt };

      const text = `broker ${broker} responded to ${name} with ${errorName(response.errorCode)}`;
      const pauseMs = backoff(retries, BACKOFF);
      if (performance.now() + pauseMs >= retryUntilMs) {
        throw new ConnectorError('BROKER_UNREACHABLE', text, { broker, brokerCode: response.errorCode });
      }
      logger.debug(`${text}: the request is repeated`);
      await delay(pauseMs, signal);
      signal.throwIfAborted();
    }
  }

  /**
   * A request that the coordinator holds back may never get a response: older coordinators forget the join of a member
   * that they remove, 0.9 loses requests that it reads together with ApiVersions, and connections die in silence. So it
   * is repeated on a new connection, instead of waiting for `max.poll.interval.ms`.
   */
  async #request<R>(
    name: MemberRequest,
    request: (versions: BrokerVersions) => KafkaRequest<R>,
    { limitMs, signal, coordinator }: Limits & Pick<Channel, 'coordinator'>,
  ): Promise<CoordinatorResponse<R>> {
    const untilMs = performance.now() + limitMs;
    const states = HELD_BACK_IN[name];
    if (states === undefined) return coordinator.request(request, { signal, untilMs });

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
          coordinator.request(watched, {
            signal: ending,
            // The coordinator waits for the longest rebalance timeout in the group, which may not be ours.
            untilMs: hasId ? performance.now() + MAX_INT - 1 : untilMs,
            checkAfterMs: config['socket.timeout.ms'],
          }),
        );
      } catch (error) {
        if (signal.aborted || !lost.signal.aborted) throw error;
        coordinator.drop();
        const text = `the group coordinator has not responded to ${name}`;
        if (performance.now() >= untilMs)
          throw new ConnectorError('BROKER_UNREACHABLE', `${text} within ${limitMs} ms`);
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
      const group = await this.#main.coordinator.requestMeanwhile(request, signal);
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
