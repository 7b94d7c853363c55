/** Checks that no message is lost, and that each repeated message has an excuse: a known cause that the spec allows. */
import type { TopicPartition } from '../../../lib';
import { groupBy } from '../../../lib/common/groupBy';

/** A message that a group member has received. The member may run this connector or another Kafka client. */
export interface Delivered extends TopicPartition {
  readonly offset: number;
  readonly value: unknown;
}

/** A message that the brokers have accepted. `offset` is missing if the producer does not report it. */
export interface Produced extends TopicPartition {
  readonly offset?: number;
  readonly value: unknown;
}

export interface Receiver {
  readonly consumerId: string;
  readonly messages: readonly Delivered[];
}

export interface Repetition extends TopicPartition {
  readonly offset: number;
  /** The consumer ids of all members that received the message. A member that received it twice is listed twice. */
  readonly by: readonly string[];
}

/** A rule that allows duplicates with a known cause. Returns how many of a message's repeat deliveries it allows. */
export type Excuse = (repetition: Repetition) => number;

export interface DeliveryReport {
  /** "topic/partition@offset" of each message that was not delivered with the right value. */
  readonly missing: readonly string[];
  /** The messages that were delivered more often than the rules in `Expectations.excuses` allow. */
  readonly repeated: readonly Repetition[];
  /** Describes each delivered message that was out of order, was never produced, or came with two different values. */
  readonly wrong: readonly string[];
  /** "topic/partition" of each partition that was read by more than one member. */
  readonly takenOver: ReadonlySet<string>;
}

export interface Expectations {
  readonly excuses?: readonly Excuse[];
  /**
   * Each partition's log end offset, by "topic/partition". If set, every lower offset must have been delivered, so set
   * it only if the partitions contain nothing but the messages passed as `produced`.
   */
  readonly ends?: ReadonlyMap<string, number> | undefined;
}

interface Receipt extends Delivered {
  readonly by: string;
}

/** Compares the produced messages with those that all members together received. */
export function compareDeliveries(
  produced: readonly Produced[],
  receivers: readonly Receiver[],
  { excuses = [], ends }: Expectations = {},
): DeliveryReport {
  const receipts = receivers.flatMap(({ consumerId: by, messages }) =>
    messages.map(({ topic, partition, offset, value }) => ({ topic, partition, offset, value, by })),
  );
  const byMessage = groupBy(receipts, messageOf);
  const byPartition = groupBy(receipts, partitionOf);
  const values = new Set(receipts.map(valueOf));

  const missing = produced.flatMap(({ offset, ...message }) => {
    if (offset === undefined) return values.has(valueOf(message)) ? [] : [valueOf(message)];
    const name = messageOf({ ...message, offset });
    return byMessage.get(name)?.[0]?.value === message.value ? [] : [name];
  });
  const repeated: Repetition[] = [];
  const wrong = receivers.flatMap((receiver) => outOfOrder(receiver, byMessage));
  for (const [name, [first, ...others]] of byMessage) {
    if (others.length === 0) continue;
    const { topic, partition, offset, value } = first;
    const repetition = { topic, partition, offset, by: [first, ...others].map(({ by }) => by) };
    if (excuses.reduce((sum, excuse) => sum + excuse(repetition), 0) < others.length)
      repeated.push(repetition);
    if (others.some((other) => other.value !== value)) wrong.push(`${name} has two values`);
  }
  if (ends !== undefined) {
    const sent = groupBy(produced, partitionOf);
    for (const at of new Set([...ends.keys(), ...byPartition.keys()])) {
      const [log, end] = [byPartition.get(at) ?? [], ends.get(at) ?? 0];
      const offsets = Array.from({ length: end }, (_, offset) => `${at}@${offset}`);
      missing.push(...offsets.filter((name) => !byMessage.has(name)));
      wrong.push(...notProduced(log, sent.get(at) ?? [], end));
    }
  }
  const shared = [...byPartition].filter(([, all]) => all.some(({ by }) => by !== all[0].by));
  return { missing, repeated, wrong, takenOver: new Set(shared.map(([at]) => at)) };
}

/**
 * Checks that each partition's offsets are 0, 1, 2 and so on. Returns a text such as "topic/0: 5 after 3" for each
 * offset that breaks the sequence.
 */
export function disorderOf(messages: readonly (TopicPartition & { readonly offset: number })[]): string[] {
  const last = new Map<string, number>();
  const found: string[] = [];
  for (const message of messages) {
    const at = partitionOf(message);
    const before = last.get(at) ?? -1;
    if (message.offset !== before + 1) found.push(`${at}: ${message.offset} after ${before}`);
    last.set(at, message.offset);
  }
  return found;
}

/** Formats a partition as "topic/partition". */
export function partitionOf({ topic, partition }: TopicPartition): string {
  return `${topic}/${partition}`;
}

/** Formats the position of a message as "topic/partition@offset". */
export function messageOf(message: TopicPartition & { readonly offset: number }): string {
  return `${partitionOf(message)}@${message.offset}`;
}

function valueOf(message: Produced): string {
  return `${partitionOf(message)} "${String(message.value)}"`;
}

/**
 * Lists the messages that a member received out of order. A step back in offsets is not listed if that message was
 * delivered more than once, because duplicates are checked separately.
 */
function outOfOrder({ consumerId, messages }: Receiver, byMessage: ReadonlyMap<string, unknown[]>): string[] {
  const last = new Map<string, number>();
  return messages.flatMap((message) => {
    const before = last.get(partitionOf(message)) ?? -1;
    last.set(partitionOf(message), message.offset);
    const isWrong = message.offset <= before && byMessage.get(messageOf(message))?.length === 1;
    return isWrong ? [`${messageOf(message)} is out of order at ${consumerId}`] : [];
  });
}

/**
 * Lists the received messages that were never sent, or that are not in the order of sending. A producer that retries
 * may write a value twice, so only the first offset of a value counts for the order.
 */
function notProduced(receipts: readonly Receipt[], sent: readonly Produced[], end: number): string[] {
  const positions = new Map(sent.map(({ value }, position) => [value, position]));
  const seen = new Set<unknown>();
  let last = -1;
  return receipts
    .toSorted((a, b) => a.offset - b.offset)
    .flatMap((receipt) => {
      const position = positions.get(receipt.value);
      if (receipt.offset >= end) return [`${messageOf(receipt)} is after the end of the log`];
      if (position === undefined) return [`${messageOf(receipt)} was never sent`];
      if (seen.has(receipt.value)) return [];
      seen.add(receipt.value);
      const isEarly = position < last;
      last = position;
      return isEarly ? [`${messageOf(receipt)} is not in the order of sending`] : [];
    });
}
