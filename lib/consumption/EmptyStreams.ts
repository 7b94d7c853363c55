import type { Cluster } from '../cluster/Cluster';
import { delay, type MonotonicMs } from '../common/delay';
import { ConnectorError } from '../common/errors';
import { excerpt } from '../common/excerpt';
import { orError } from '../common/orError';
import type { TopicPartition } from '../common/types';
import type { Context } from '../config/Context';

/** How long a topic must stay missing. A broker that has just started may not know it yet. */
const MISSING_MS = 3_000;
const POLL_MS = 500;

/** Decides whether a loop with `until` may end although its stream has no partitions. */
export class EmptyStreams {
  readonly #context: Context;
  /**
   * When every member that had crashed before this one started has lost its session. Until then, such a member may hold
   * all partitions. Null before the first session.
   */
  #crashedGoneMs: MonotonicMs | null = null;

  constructor(context: Context) {
    this.#context = context;
    const { config, events } = context;
    const membership = config['group.membership'];
    // With the classic protocol, the join itself waits for crashed members.
    if (membership === 'none' || (membership === 'coordinator' && config['group.protocol'] === 'classic'))
      return;
    events.on('session:connected', ({ timeoutMs }) => {
      // The servers notice the timeout, and this member learns of it, within half a session.
      this.#crashedGoneMs ??= performance.now() + 1.5 * timeoutMs + POLL_MS;
    });
    events.on('rebalance:finished', ({ owned }) => {
      if (owned.length > 0) this.#crashedGoneMs = 0;
    });
  }

  /**
   * Resolves with null when the loop may end, or with the error that it must throw. The next assignment aborts `signal`.
   *
   * @param topic - null for the stream of a topic filter
   */
  async confirm(
    topic: string | null,
    owned: readonly TopicPartition[],
    cluster: Cluster,
    signal: AbortSignal,
  ): Promise<ConnectorError | null> {
    const isKnown = topic === null || owned.some((at) => at.topic === topic);
    const error = isKnown ? null : await this.#confirmTopic(topic, cluster, signal);
    const leftMs = (this.#crashedGoneMs ?? 0) - performance.now();
    if (error === null && owned.length === 0 && leftMs > 0) {
      this.#context.logger.info(
        'this member has no partitions, so its loop with until waits for crashed members to time out',
      );
      await delay(Math.ceil(leftMs), signal);
    }
    return error;
  }

  async #confirmTopic(topic: string, cluster: Cluster, signal: AbortSignal): Promise<ConnectorError | null> {
    for (let missingMs = 0; !signal.aborted; await delay(POLL_MS, signal)) {
      const found = await orError(cluster.partitionsOf([topic], signal).then((all) => all.get(topic)));
      if (ConnectorError.is(found)) {
        if (!found.retriable) return found;
        // Without any sign that the topic is missing, an outage must not keep an idle member from ending.
        if (missingMs === 0) break;
      } else if (found?.length !== 0) {
        // If the topic has only just appeared, a rebalance will follow.
        if (missingMs > 0) await delay(this.#context.config['metadata.max.age.ms'] + MISSING_MS, signal);
        break;
      } else if ((missingMs += POLL_MS) > MISSING_MS) {
        const text = `topic ${excerpt(topic)} does not exist, or the client needs Describe permission for it. A loop with until does not wait for it`;
        return new ConnectorError('BROKER_ERROR', text, { topic });
      }
    }
    return null;
  }
}
