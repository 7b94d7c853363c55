import { nullIfRefused } from '../../../cluster/coordinatorErrors';
import type { GroupCoordinator } from '../../../cluster/GroupCoordinator';
import type { Deadline } from '../../../common/Deadline';
import type { MonotonicMs } from '../../../common/delay';
import type { Context } from '../../../config/Context';
import type { BrokerEndpoint } from '../../../kafka/connection/brokerVersions';
import { describeConfigRequest, type DescribedConfig } from '../../../kafka/protocol/describeConfigs';
import {
  CLUSTER_AUTHORIZATION_FAILED,
  GROUP_AUTHORIZATION_FAILED,
  NONE,
} from '../../../kafka/protocol/errorCodes';
import { errorName } from '../../../kafka/protocol/errorNames';
import type { KafkaRequest } from '../../../kafka/protocol/wire';
import { sendInOrder } from './sendInOrder';

const OF_GROUP = 'consumer.session.timeout.ms';
/**
 * The name of the broker setting that caps a group's session timeout. The client must read the cap too, because
 * DescribeConfigs returns a group's timeout uncapped, although Kafka 4.4 enforces the cap.
 */
const OF_BROKER = 'group.consumer.max.session.timeout.ms';
const OF_MEMBER = 'session.timeout.ms';
/** The brokers' default session timeout, which by default is also the minimum that a group may configure. */
const USUAL_MS = 45_000;
/** The brokers' default heartbeat interval. A shorter interval suggests that the session timeout is shorter too. */
const USUAL_INTERVAL_MS = 5_000;
/** How often the settings are read again, because operators can change them while the group runs. */
const MAX_AGE_MS = 30_000;
/**
 * How long to wait before requesting a setting again after access was denied. It is long because brokers write each
 * denial to their audit log.
 */
const DENIED_PAUSE_MS = 3_600_000;

type ServerSetting = typeof OF_GROUP | typeof OF_BROKER;
type Send = (
  request: (coordinator: BrokerEndpoint) => KafkaRequest<DescribedConfig>,
) => Promise<DescribedConfig | null>;

/**
 * Determines the session timeout of a KIP-848 group. Heartbeat responses do not include it, so this class reads the
 * relevant settings with DescribeConfigs, and uses the smallest known value. The member stops delivering when its
 * heartbeats have failed for that long. Java and librdkafka members keep delivering, even beside the next owner.
 */
export class ConsumerSessionTimeout {
  readonly #context: Pick<Context, 'config' | 'logger'>;
  readonly #coordinator: GroupCoordinator;
  /** The known timeouts in ms, by setting name. */
  readonly #values = new Map<ServerSetting | typeof OF_MEMBER, number>([[OF_GROUP, USUAL_MS]]);
  /** When access to each setting was last denied. */
  readonly #deniedMs = new Map<ServerSetting, MonotonicMs>();
  /** When the settings were last requested. Null before the first request. */
  #askedMs: MonotonicMs | null = null;
  /** The address of the coordinator that responded last. */
  #broker: string | null = null;
  /**
   * Why the group's timeout could not be read and is only assumed. Null if it was read, or if the user has set
   * `session.timeout.ms`.
   */
  #doubt: string | null = null;
  #hasWarned = false;

  constructor(context: Pick<Context, 'config' | 'logger'>, coordinator: GroupCoordinator) {
    const { config } = context;
    this.#context = context;
    this.#coordinator = coordinator;
    if (config.given.has(OF_MEMBER)) this.#values.set(OF_MEMBER, config[OF_MEMBER]);
  }

  get ms(): number {
    return Math.min(...this.#values.values());
  }

  /** The name of the setting that determines the timeout. */
  get setting(): string {
    return [...this.#values].find(([, ms]) => ms === this.ms)?.[0] ?? OF_GROUP;
  }

  get isDue(): boolean {
    return this.#askedMs === null || performance.now() - this.#askedMs >= MAX_AGE_MS;
  }

  /**
   * Reads the settings from the coordinator. Keeps the previous values if the request is refused, and rejects if there
   * is no response.
   */
  update(deadline: Deadline): Promise<void> {
    return this.#update(async (request) => {
      const result = await sendInOrder(this.#coordinator, request, deadline).catch(nullIfRefused);
      this.#broker = result?.broker ?? this.#broker;
      return result?.response ?? null;
    });
  }

  /**
   * Works like `update`, but in the background and on another connection, so that it delays no heartbeat. Keeps the
   * previous values if there is no response.
   */
  updateMeanwhile(signal: AbortSignal): void {
    this.#askedMs = performance.now();
    void this.#update((request) => this.#coordinator.sendMeanwhile(request, signal));
  }

  async #update(send: Send): Promise<void> {
    const { config, logger } = this.#context;
    const ofGroup = await this.#read(OF_GROUP, send);
    // Read the brokers' maximum session timeout only if the group has its own timeout setting. Otherwise the group uses
    // the brokers' default timeout, which never exceeds the maximum.
    if (ofGroup?.isOfGroup === true) await this.#read(OF_BROKER, send);
    else if (isTold(ofGroup)) this.#values.delete(OF_BROKER);
    const isFirst = this.#askedMs === null;
    this.#askedMs = performance.now();
    const givenMs = this.#values.get(OF_MEMBER);
    if (isTold(ofGroup)) {
      this.#doubt = null;
      if (isFirst && givenMs !== undefined && givenMs > this.ms)
        logger.warn(
          `${OF_MEMBER} has no effect with group.protocol=consumer: the brokers' ${this.setting} for this group is ${this.ms}.`,
        );
    } else if (isFirst && !config.given.has(OF_MEMBER)) this.#doubt = whyUntold(ofGroup);
  }

  /**
   * Called after each accepted heartbeat. Schedules a new read of the settings if the coordinator has changed, and logs
   * once if the timeout is only assumed.
   */
  confirmedBy(broker: string, intervalMs: number): void {
    if (broker !== (this.#broker ?? broker)) this.#askedMs = -Infinity;
    this.#broker = broker;
    if (this.#doubt === null || this.#hasWarned) return;
    this.#hasWarned = true;
    this.#context.logger[intervalMs < USUAL_INTERVAL_MS ? 'warn' : 'info'](
      `the coordinator does not report the group's ${OF_GROUP} (${this.#doubt}), so this member ` +
        `assumes ${this.ms}. If it is lower, two members may read a partition during an outage: ` +
        `grant DescribeConfigs for the group, or set ${OF_MEMBER} to that value`,
    );
  }

  /**
   * Reads one setting. Returns null if the coordinator does not support DescribeConfigs, or has recently denied access.
   */
  async #read(setting: ServerSetting, send: Send): Promise<DescribedConfig | null> {
    if (performance.now() - (this.#deniedMs.get(setting) ?? -Infinity) < DENIED_PAUSE_MS) return null;
    const group = this.#context.config['group.id'];
    const response = await send(({ id = -1 }) =>
      describeConfigRequest(setting === OF_GROUP ? { group } : { brokerId: id }, setting),
    );
    if (response === null) return null;
    if (isTold(response)) this.#values.set(setting, Number(response.value));
    if ([GROUP_AUTHORIZATION_FAILED, CLUSTER_AUTHORIZATION_FAILED].includes(response.errorCode))
      this.#deniedMs.set(setting, performance.now());
    return response;
  }
}

function isTold(config: DescribedConfig | null): boolean {
  return config?.errorCode === NONE && Number(config.value) > 0;
}

function whyUntold(config: DescribedConfig | null): string {
  if (config === null) return 'it does not support DescribeConfigs';
  return config.errorCode === NONE ? 'no value' : errorName(config.errorCode);
}
