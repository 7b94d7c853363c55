import { ConnectorError } from '../common/errors';
import { excerpt } from '../common/excerpt';
import { shortList } from '../common/partitionNames';
import type { TopicPartition } from '../common/types';
import { wrongArguments } from '../common/wrongArguments';
import { subscriptionOf, type Subscription } from './subscription';

/** This member's subscription. The application can change it at any time, so a rebalance must read it only once. */
export class OwnSubscription {
  /** The current subscription. Each change replaces the object, so changes can be detected by identity. */
  current: Subscription;
  /**
   * The partitions that the application has selected with the option `partitions`, or null to consume all partitions.
   * If a topic is subscribed to by name and has no entry in this list, all its partitions are consumed.
   */
  selected: readonly TopicPartition[] | null;

  constructor(subscription: Subscription, selected: readonly TopicPartition[] | null) {
    this.current = subscription;
    this.selected = selected;
  }

  /**
   * Adds topics to the subscription.
   *
   * @throws ConnectorError STREAMS_EXIST or CONFIG_INVALID, in which case the subscription is unchanged
   */
  add({ subscription: added }: Subscription, selected: readonly TopicPartition[] | null): void {
    const counts = this.#counts('addMessageStreams');
    const topic = [...added.keys()].find((name) => counts.has(name));
    if (topic !== undefined) {
      const text = `topic ${excerpt(topic)} already has streams; to change their number, remove them first`;
      throw new ConnectorError('STREAMS_EXIST', text, { topic });
    }
    this.current = subscriptionOf(new Map([...counts, ...added]));
    if (selected !== null) this.selected = [...(this.selected ?? []), ...selected];
  }

  /**
   * Removes topics from the subscription.
   *
   * @throws ConnectorError CONFIG_INVALID, in which case the subscription is unchanged
   */
  remove(topics: ReadonlySet<string>): void {
    const counts = this.#counts('removeMessageStreams');
    const known = counts.size === 0 ? 'none' : shortList([...counts.keys()]);
    const problems = [...topics]
      .filter((topic) => !counts.has(topic))
      .map(
        (topic) => `topic ${excerpt(topic)} has no streams to remove; the topics of this connector: ${known}`,
      );
    if (problems.length > 0) throw wrongArguments(problems);
    this.current = subscriptionOf(new Map([...counts].filter(([topic]) => !topics.has(topic))));
    this.selected &&= this.selected.filter(({ topic }) => !topics.has(topic));
  }

  #counts(call: string): Subscription['subscription'] {
    if (this.current.pattern === 'static') return this.current.subscription;
    throw wrongArguments([
      `${call} needs a connector that has named its topics in createMessageStreams. This one has a filter, which selects them`,
    ]);
  }
}
