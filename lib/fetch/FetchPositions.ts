import { ConnectorError } from '../common/errors';
import { namesOf } from '../common/partitionNames';
import type { Context } from '../config/Context';
import { NONE } from '../kafka/protocol/errorCodes';
import { NO_EPOCH } from '../kafka/protocol/leaderEpoch';
import { OFFSET_FOR_LEADER_EPOCH } from '../kafka/protocol/offsetForLeaderEpoch';
import { LogHistory } from '../stream/partition/LogHistory';
import type { BrokerLink } from './BrokerLink';
import { validationFailure, type Failures } from './fetchErrors';
import type { AssignedPartition, FetchOrder } from './FetchOrder';
import { lookUpResets } from './lookUpResets';
import { logTruncated } from './positionErrors';

/** The search for the last position that the leader's log shares with ours. */
interface Validation {
  readonly assigned: AssignedPartition;
  readonly revision: number;
  /** The fetch position. */
  readonly from: number;
  /** The position to ask about next, and the history up to it. */
  readonly offset: number;
  readonly history: LogHistory;
}

/** Makes sure that the partitions of a fetcher have positions, and that these lie in the leader's log. */
export class FetchPositions {
  readonly #context: Context;
  readonly #partitions: FetchOrder;

  constructor(context: Context, partitions: FetchOrder) {
    this.#context = context;
    this.#partitions = partitions;
  }

  /** Those of these partitions that cannot be fetched before `establish`. */
  pendingAmong(partitions: readonly AssignedPartition[], { connection }: BrokerLink): AssignedPartition[] {
    return partitions.filter(({ info, leader }) => {
      if (info.failure !== null) return false;
      if (info.fetch.offset === null) return true;
      if (info.fetch.validatedEpoch === leader.epoch) return false;
      const hasEpochs = leader.epoch !== NO_EPOCH && info.knownEpoch !== NO_EPOCH;
      if (hasEpochs && connection.versions.of(OFFSET_FOR_LEADER_EPOCH) !== null) return true;
      // There is nothing to compare, and all that is fetched from now on comes from this leader.
      info.fetch.validated(leader.epoch);
      return false;
    });
  }

  /** Looks up unknown positions and validates the others. Returns the errors of those for which that has failed. */
  async establish(pending: readonly AssignedPartition[], link: BrokerLink): Promise<Failures> {
    const failures: Failures = new Map();
    const unknown = pending.filter(({ info }) => info.fetch.offset === null);
    let validations = pending.flatMap((assigned): Validation | [] => {
      const { revision, offset: from, history } = assigned.info.fetch;
      return from === null ? [] : { assigned, revision, from, offset: from, history };
    });
    if (unknown.length > 0) await this.#reset(unknown, link, failures);
    while (validations.length > 0) validations = await this.#validate(validations, link, failures);
    return failures;
  }

  /** Looks up the start of partitions whose position is unknown or out of range (`auto.offset.reset`). */
  async #reset(
    partitions: readonly AssignedPartition[],
    link: BrokerLink,
    failures: Failures,
  ): Promise<void> {
    const requested = partitions.map((assigned) => ({ assigned, revision: assigned.info.fetch.revision }));
    const resets = await lookUpResets(this.#context, partitions, link);
    for (const [index, { assigned, revision }] of requested.entries()) {
      const reset = resets[index];
      if (reset === undefined || !this.#isCurrent(assigned, revision)) continue;
      if (ConnectorError.is(reset)) {
        failures.set(assigned, reset);
        continue;
      }
      const { info, leader } = assigned;
      const { topic, partition } = info;
      const from = info.fetch.outOfRangeOffset;
      const { offset: to, leaderEpoch } = reset;
      info.reset(to, new LogHistory(leader.topic, { nextOffset: to, leaderEpoch }));
      info.fetch.validated(leader.epoch);
      const why = from === null ? 'none' : 'out-of-range';
      this.#context.events.emit('offset:reset', { topic, partition, from, to, why });
    }
  }

  /**
   * Asks where the epochs of positions end in the leader's log (KIP-320). Returns the validations that have moved back
   * into an earlier epoch, which the leader may not have in full either.
   */
  async #validate(
    validations: readonly Validation[],
    link: BrokerLink,
    failures: Failures,
  ): Promise<Validation[]> {
    const ends = await link.epochEnds(
      validations.map(({ assigned: { info, leader }, offset, history }) => ({
        topic: info.topic,
        partition: info.partition,
        currentLeaderEpoch: leader.epoch,
        leaderEpoch: history.epochBefore(offset),
      })),
    );
    const unfinished: Validation[] = [];
    const doubtful: Validation[] = [];
    for (const validation of validations) {
      const { assigned, revision, offset, history } = validation;
      if (!this.#isCurrent(assigned, revision)) continue;
      const end = ends.get(assigned.key);
      if (end?.errorCode !== NONE) {
        failures.set(assigned, validationFailure(assigned.info, offset, end?.errorCode ?? NONE, link.broker));
        continue;
      }
      const { leaderEpoch, endOffset } = end;
      if (leaderEpoch < 0 || endOffset < 0) {
        history.forgetEpochs();
        doubtful.push(validation);
        this.#complete(validation);
        continue;
      }
      // If the leader lacks our epoch, the logs diverge where either of them leaves the one that it names.
      const lacksEpoch = leaderEpoch < history.epochBefore(offset);
      const nextOffset = Math.min(endOffset, lacksEpoch ? history.endOf(leaderEpoch) : Infinity);
      if (nextOffset >= offset) {
        this.#complete(validation);
        continue;
      }
      const earlier = {
        ...validation,
        offset: nextOffset,
        history: history.upTo({ nextOffset, leaderEpoch }),
      };
      if ([leaderEpoch, NO_EPOCH].includes(earlier.history.epochBefore(nextOffset))) this.#complete(earlier);
      else unfinished.push(earlier);
    }
    if (doubtful.length > 0) {
      this.#context.logger.warn(
        `broker ${link.broker} does not know the leader epochs of the positions of ${namesOf(doubtful.map(({ assigned }) => assigned.info))}, ` +
          'so reading continues at their offsets. If the logs were truncated or replaced, messages may be skipped',
      );
    }
    return unfinished;
  }

  #complete({ assigned: { info, leader }, from, offset: to, history }: Validation): void {
    if (to === from) info.fetch.validated(leader.epoch);
    else if (this.#context.config['auto.offset.reset'] === 'none') info.fail(logTruncated(info, from, to));
    else {
      info.reset(to, history);
      info.fetch.validated(leader.epoch);
      const { topic, partition } = info;
      this.#context.events.emit('partition:truncated', { topic, partition, from, to });
    }
  }

  /** False if a seek has set the position, the partition has moved, or its topic is gone. */
  #isCurrent(assigned: AssignedPartition, revision: number): boolean {
    return (
      assigned.info.fetch.revision === revision &&
      this.#partitions.has(assigned) &&
      !assigned.leader.topic.isGone
    );
  }
}
