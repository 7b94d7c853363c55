import { assertServed } from '../../cluster/assertServed';
import { Cluster } from '../../cluster/Cluster';
import type { ConnectorError } from '../../common/errors';
import type { RebalanceTrigger } from '../../common/events';
import type { SessionState } from '../../common/lease';
import type { Context } from '../../config/Context';
import type { GenerationIdentity } from '../../kafka/protocol/groupRequests';
import type { GroupMembership, GroupMembershipOptions } from '../GroupMembership';
import { Handover } from '../Handover';
import { RebalanceRuns } from '../RebalanceRuns';
import { ClassicDriver, type CoordinatorMigration } from './classic/ClassicDriver';
import { ConsumerDriver } from './consumer/ConsumerDriver';
import { ProtocolRefusal } from './consumer/CoordinatorChannel';
import { ActiveStreams } from './shared/ActiveStreams';
import type { Driver, MemberParts } from './shared/Driver';
import { MemberSubscription } from './shared/MemberSubscription';

const HAS_EAGER_LISTENER =
  'it has a rebalance listener, which would get only the partitions that go or come. Make sure that the listener seeks ' +
  'only those, then set rebalance.protocol=cooperative';

export interface CoordinatorMembershipOptions extends GroupMembershipOptions {
  readonly migration?: CoordinatorMigration;
  /** Another process has taken the place of this static member, which must stop. */
  readonly onFenced: (error: ConnectorError) => void;
}

/** A member of a group that the brokers coordinate. A driver for its `group.protocol` decides which partitions it owns. */
export class CoordinatorMembership implements GroupMembership {
  readonly #context: Context;
  readonly #migration: CoordinatorMigration | undefined;
  readonly #parts: MemberParts;
  #driver: Driver;

  constructor(context: Context, options: CoordinatorMembershipOptions) {
    const { config } = context;
    const { callbacks, consumption } = options;
    this.#context = context;
    this.#migration = options.migration;
    const runs = new RebalanceRuns(context, {
      rebalance: (trigger) => this.#parts.streams.include(() => this.#rebalance(trigger)),
      pauseFor: (ms) => Promise.resolve(ms),
    });
    const handover = new Handover(runs, options);
    const cluster = new Cluster(context, {
      connect: options.connect,
      onRecreated: (topic) => this.#driver.topicRecreated?.(topic),
      onReplaced: () => {
        handover.forget();
        this.#driver.startOver();
      },
    });
    const streams = new ActiveStreams({
      streams: () => consumption.streams,
      limitMs: config['max.poll.interval.ms'],
      onChange: () => this.trigger('streams-changed'),
    });
    const subscription = new MemberSubscription(runs.context, { ...options, cluster, streams });
    const onFenced = (error: ConnectorError): void => {
      handover.abandon();
      options.onFenced(error);
    };
    this.#parts = { runs, handover, consumption, cluster, streams, subscription, onFenced };

    if (config['group.protocol'] === 'classic') this.#driver = this.#classic();
    else if (callbacks.hasListener && config['rebalance.protocol'] !== 'cooperative')
      this.#driver = this.#classicBecause(HAS_EAGER_LISTENER);
    else this.#driver = this.#use(new ConsumerDriver(context, this.#parts));
  }

  get sessionState(): SessionState | null {
    return this.#driver.session.state;
  }

  get lastHeartbeatMs(): number | null {
    return this.#driver.session.lease.renewedAtMs;
  }

  get absentTopics(): readonly string[] {
    return this.#parts.subscription.absentTopics;
  }

  get generation(): GenerationIdentity | null {
    return this.#driver.session.generation;
  }

  get attempt(): Promise<void> {
    return this.#parts.runs.attempt;
  }

  async join(): Promise<void> {
    const { runs, cluster, streams } = this.#parts;
    await runs.join(() => assertServed(cluster, runs.context), this.#context.config['socket.timeout.ms']);
    void streams.watch(runs.context.signal);
  }

  trigger(trigger: RebalanceTrigger): void {
    this.#driver.triggered?.();
    this.#parts.runs.trigger(trigger);
  }

  request(trigger: RebalanceTrigger, isEnough?: () => boolean): Promise<ConnectorError | null> {
    this.#driver.triggered?.();
    return this.#parts.runs.request(trigger, isEnough);
  }

  close(): Promise<void> {
    const { config } = this.#context;
    this.#parts.handover.beginShutdown();
    return this.#parts.runs.close(() => this.#leave(), {
      limitMs: config['rebalance.drain.timeout.ms'] + config['offsets.channel.socket.timeout.ms'],
      giveUp: () => this.#driver.store.close(),
    });
  }

  /** The brokers may refuse the newer protocol at any join. A member that joins has no partitions. */
  async #rebalance(trigger: RebalanceTrigger): Promise<void> {
    try {
      await this.#driver.rebalance(trigger);
    } catch (error) {
      if (!(error instanceof ProtocolRefusal)) throw error;
      await this.#driver.leave();
      this.#driver = this.#classicBecause(error.message);
      await this.#driver.rebalance(trigger);
    }
  }

  #classic(): Driver {
    return this.#use(new ClassicDriver(this.#context, this.#parts, this.#migration));
  }

  #classicBecause(why: string): Driver {
    this.#context.logger.warn(`group.protocol is consumer, but this member uses classic: ${why}`);
    return this.#classic();
  }

  #use(driver: Driver): Driver {
    this.#parts.consumption.isCooperative = driver.isCooperative;
    return driver;
  }

  async #leave(): Promise<void> {
    const { handover, consumption, cluster } = this.#parts;
    const closing = consumption.closeFetchSessions(cluster);
    await handover.revoke(consumption.partitions, { reason: 'shutdown' });
    await Promise.all([this.#driver.leave(), closing]);
    cluster.close();
  }
}
