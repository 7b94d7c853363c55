import type { Cluster } from '../cluster/Cluster';
import { delay, type MonotonicMs } from '../common/delay';
import { ConnectorError } from '../common/errors';
import { excerpt } from '../common/excerpt';
import { orError } from '../common/orError';
import type { TopicPartition } from '../common/types';
import type { Context } from '../config/Context';
import type { Claim } from './Claim';

/** How long a topic must stay missing. A broker that has just started may not know it yet. */
const MISSING_MS = 3_000;
const POLL_MS = 500;
/** After a session has timed out, the servers notice it, and tell the other members, within half a session. */
const SESSIONS_PER_CRASH = 1.5;

/**
 * Decides when a loop with `until` may end although its stream has no partitions. That is right for a spare stream or a
 * surplus member. But it would report success with nothing read if the topic is missing, or if a crashed member still
 * has the partitions.
 *
 * The member knows only its own session timeout, so the loop can end too early if the crashed member's was longer.
 */
export class EmptyStreams {
  /**
   * The topics that did not exist at the last rebalance. The assignment lacks them even if they have been created since.
   * `Member` sets this.
   */
  absentTopics: readonly string[] = [];
  readonly #context: Context;
  /**
   * When the members that had crashed before this one started are gone from the group. Null before the first session,
   * and without a group.
   */
  #predecessorsGoneMs: MonotonicMs | null = null;

  constructor(context: Context) {
    this.#context = context;
    const { config, events } = context;
    if (config['group.membership'] === 'none') return;
    events.on('session:connected', ({ timeoutMs }) => {
      this.#predecessorsGoneMs ??= performance.now() + SESSIONS_PER_CRASH * timeoutMs + POLL_MS;
    });
    events.on('rebalance:finished', ({ owned }) => {
      // A member that has had partitions has lost them to a living one.
      if (owned.length > 0) this.#predecessorsGoneMs = -Infinity;
    });
  }

  /**
   * Resolves when the loop may end (see `ConfirmEmpty`).
   *
   * @param topic - the stream's topic, or null for the stream of a topic filter
   * @param owned - the partitions of all streams of this member
   * @throws ConnectorError BROKER_ERROR if the topic does not exist, or if the brokers refuse to describe it
   */
  async confirm(
    topic: string | null,
    owned: readonly TopicPartition[],
    { cluster, hasOutwaitedCrashes = false }: Claim,
    signal: AbortSignal,
  ): Promise<void> {
    if (topic !== null && !owned.some((at) => at.topic === topic)) {
      const presence = await presenceOf(topic, cluster, signal);
      // Without a sign that the topic is missing, an outage must not keep an idle member from ending.
      if (presence === 'missing' || this.absentTopics.includes(topic))
        await this.#awaitTopic(topic, cluster, signal);
    }
    if (owned.length === 0 && !hasOutwaitedCrashes) await this.#outwaitPredecessors(signal);
  }

  async #awaitTopic(topic: string, cluster: Cluster, signal: AbortSignal): Promise<void> {
    for (let missingMs = 0; !signal.aborted;) {
      await delay(POLL_MS, signal);
      const presence = await presenceOf(topic, cluster, signal);
      if (presence === 'present') break;
      if (presence === 'missing' && (missingMs += POLL_MS) >= MISSING_MS) throw missingTopic(topic);
    }
    // The topic has just appeared, so a rebalance follows as soon as the group has noticed it.
    await delay(this.#context.config['metadata.max.age.ms'] + MISSING_MS, signal);
  }

  async #outwaitPredecessors(signal: AbortSignal): Promise<void> {
    const leftMs = Math.ceil((this.#predecessorsGoneMs ?? -Infinity) - performance.now());
    if (leftMs <= 0 || signal.aborted) return;
    this.#context.logger.info(
      `this member has no partitions, and a member that has crashed may still have them. So its loop with until waits ` +
        `for ${Math.ceil(leftMs / 1000)} s, until such a member has timed out`,
    );
    await delay(leftMs, signal);
  }
}

/** Resolves with `unknown` during an outage. Rejects for an error that will not pass, such as a missing permission. */
async function presenceOf(
  topic: string,
  cluster: Cluster,
  signal: AbortSignal,
): Promise<'present' | 'missing' | 'unknown'> {
  const found = await orError(cluster.partitionsOf([topic], signal).then((all) => all.get(topic)));
  if (!ConnectorError.is(found)) return found?.length === 0 ? 'missing' : 'present';
  if (found.retriable) return 'unknown';
  throw found;
}

function missingTopic(topic: string): ConnectorError {
  return new ConnectorError(
    'BROKER_ERROR',
    `topic ${excerpt(topic)} does not exist, or the client needs Describe permission for it. A loop with until does not wait for it`,
    { topic },
  );
}
