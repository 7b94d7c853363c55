import type { Context } from '../../../config/Context';
import { groupConfigsRequest } from '../../../kafka/protocol/describeConfigs';
import { NONE } from '../../../kafka/protocol/errorCodes';
import { errorName } from '../../../kafka/protocol/errorNames';
import type { CoordinatorChannel, Limits } from './CoordinatorChannel';

const GROUP_SETTING = 'consumer.session.timeout.ms';
/** The default of the brokers, and by default also the least that a group may have. */
const USUAL_MS = 45_000;
/** Likewise for the interval of heartbeats. A shorter one is a sign of shorter sessions. */
const USUAL_INTERVAL_MS = 5_000;
/** Operators can change it while the group runs. */
const MAX_AGE_MS = 30_000;

/** After how long without a heartbeat the coordinator removes a member. Responses to heartbeats do not contain it. */
export class SessionTimeout {
  /** The name of the setting that it comes from. */
  setting: string;
  ms: number;
  readonly #context: Pick<Context, 'config' | 'logger'>;
  readonly #channel: CoordinatorChannel;
  /** The coordinator that was asked last, and when by performance.now(). */
  #asked: { readonly broker: string; readonly atMs: number } | null = null;
  /** Why it is only assumed; null if it is not, or the user knows. */
  #doubt: string | null = null;
  #hasWarned = false;

  constructor(context: Pick<Context, 'config' | 'logger'>, channel: CoordinatorChannel) {
    const { config } = context;
    this.#context = context;
    this.#channel = channel;
    const isLowered = config.given.has('session.timeout.ms') && config['session.timeout.ms'] < USUAL_MS;
    this.setting = isLowered ? 'session.timeout.ms' : GROUP_SETTING;
    this.ms = isLowered ? config['session.timeout.ms'] : USUAL_MS;
  }

  get isDue(): boolean {
    return this.#asked === null || performance.now() - this.#asked.atMs >= MAX_AGE_MS;
  }

  /** Asks the coordinator. If that refuses to tell, the last value stays. Rejects if there is no response. */
  async update(limits: Limits): Promise<void> {
    const { config, logger } = this.#context;
    const request = groupConfigsRequest(config['group.id'], [GROUP_SETTING]);
    const { response, broker } = await this.#channel.send(() => request, limits);
    const { errorCode, values } = response;
    const ms = Number(values.get(GROUP_SETTING));
    if (errorCode === NONE && ms > 0) {
      if (
        this.#asked === null &&
        config.given.has('session.timeout.ms') &&
        config['session.timeout.ms'] !== ms
      ) {
        logger.warn(
          `session.timeout.ms has no effect with group.protocol=consumer: the brokers' ${GROUP_SETTING} for this group is ${ms}.`,
        );
      }
      this.setting = GROUP_SETTING;
      this.ms = ms;
      this.#doubt = null;
    } else if (this.#asked === null && !config.given.has('session.timeout.ms'))
      this.#doubt = errorCode === NONE ? 'no value' : errorName(errorCode);
    this.#asked = { broker, atMs: performance.now() };
  }

  /** This broker has accepted a heartbeat. A new coordinator may have other settings. */
  confirmedBy(broker: string, intervalMs: number): void {
    if (this.#asked !== null && broker !== this.#asked.broker) this.#asked = { broker, atMs: -Infinity };
    if (this.#doubt === null || this.#hasWarned) return;
    this.#hasWarned = true;
    this.#context.logger[intervalMs < USUAL_INTERVAL_MS ? 'warn' : 'info'](
      `the coordinator does not tell the group's ${GROUP_SETTING} (${this.#doubt}), so this member assumes ${this.ms}. If it ` +
        'is lower, two members may read a partition during an outage: grant DescribeConfigs for the group, or set session.timeout.ms to that value',
    );
  }
}
