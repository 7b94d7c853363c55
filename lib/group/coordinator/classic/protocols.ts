import type { TopicPartition } from '../../../common/types';
import { isCooperative, type ResolvedConfig } from '../../../config/configTable';
import {
  decodeStickyData,
  decodeSubscription,
  encodeStickyData,
  encodeSubscription,
  NO_CLAIMS,
  type Claims,
} from '../../../kafka/protocol/consumerProtocol';
import { COOPERATIVE_STICKY, KAFKAJS_ASSIGNOR, STICKY } from './assignors';

/**
 * Encodes and decodes the subscriptions in a JoinGroup request, one per assignor. Their user data has the format that
 * Java's assignor of the same name expects. This library adds its partition counts (see `PartitionReports`) at a
 * position that other clients ignore.
 */

const GENERATION_BYTES = 4;

export interface Offer {
  readonly topics: readonly string[];
  /** The member's encoded partition counts; see `PartitionReports`. */
  readonly report: Buffer;
  /** The partitions that this member keeps consuming while it joins. */
  readonly owned: readonly TopicPartition[];
  /** The last generation that this member joined, or -1 if there is none, or if it has lost its session since. */
  readonly generation: number;
  /** This member's previous assignment, even if it has released those partitions. */
  readonly last: Claims;
  /**
   * The version number to write into the subscription. A member changes it to force a rebalance, because the
   * coordinator reacts to any change of the subscription's bytes. See `InheritedAssignment`.
   *
   * `cooperative-sticky` ignores this field and always uses version 2. Its bytes change anyway, because they include
   * the generation.
   */
  readonly version: 0 | 1;
}

/**
 * Returns the protocols for a JoinGroup request, in the configured order. Each member votes for the first of its
 * protocols that all members support. So a group switches to `cooperative-sticky` in the first rolling restart with
 * `cooperative-sticky,range`, but not with the reverse order.
 */
export function protocolsOf(config: ResolvedConfig, offer: Offer): { name: string; metadata: Buffer }[] {
  const names = config['partition.assignment.strategy'];
  // A cooperative member does not offer the kafkajs assignor, which supports only eager rebalancing. A group leader
  // that used it would reassign partitions that this member is still consuming.
  const offered = isCooperative(config) ? names : [...names, KAFKAJS_ASSIGNOR];
  return offered.map((name) => ({ name, metadata: subscriptionFor(name, offer) }));
}

/** Decodes the subscription that a member, from any client library, has sent for the assignor `name`. */
export function readOffer(name: string, bytes: Buffer): Pick<Offer, 'topics' | 'report'> & Claims {
  const { topics, userData, owned, generation } = decodeSubscription(bytes);
  if (name === STICKY) return { topics, ...decodeStickyData(userData) };
  if (name !== COOPERATIVE_STICKY) return { topics, report: userData, ...NO_CLAIMS };
  const report = userData.subarray(GENERATION_BYTES);
  return { topics, report, owned, generation: generation >= 0 ? generation : generationIn(userData) };
}

/**
 * Extracts a member's encoded partition counts (see `PartitionReports`) from its subscription. Returns an empty buffer
 * if the subscription has no counts or cannot be decoded.
 */
export function reportIn(name: string, subscription: Buffer): Buffer {
  try {
    return readOffer(name, subscription).report;
  } catch {
    return Buffer.alloc(0);
  }
}

function subscriptionFor(name: string, { topics, report, owned, generation, last, version }: Offer): Buffer {
  if (name === COOPERATIVE_STICKY) {
    const userData = Buffer.concat([Buffer.alloc(GENERATION_BYTES), report]);
    userData.writeInt32BE(generation);
    return encodeSubscription({ topics, userData, owned, generation }, 2);
  }
  const userData = name === STICKY ? encodeStickyData(last, report) : report;
  return encodeSubscription({ topics, userData }, version);
}

/**
 * Reads the generation from `cooperative-sticky` user data, for subscriptions before version 2. Java sends only the
 * generation there, while other clients use the format of `sticky`.
 */
function generationIn(userData: Buffer): number {
  return userData.length === GENERATION_BYTES
    ? userData.readInt32BE()
    : decodeStickyData(userData).generation;
}
