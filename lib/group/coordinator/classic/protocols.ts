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

/*
 * What a member tells the leader, for each strategy that it offers. The user data is what Java's assignor of
 * that name expects, and has our report where other clients ignore it.
 */

const GENERATION_BYTES = 4;

export interface Offer {
  readonly topics: readonly string[];
  /** See `PartitionReports`. */
  readonly report: Buffer;
  /** The partitions that this member goes on reading while it joins. */
  readonly owned: readonly TopicPartition[];
  /** The last generation that it has joined; -1 if it has been removed since. */
  readonly generation: number;
  /** Its last assignment, which it may have released. */
  readonly last: Claims;
  /** See `InheritedAssignment`. */
  readonly version: 0 | 1;
}

/** The protocols of a JoinGroup request. */
export function protocolsOf(config: ResolvedConfig, offer: Offer): { name: string; metadata: Buffer }[] {
  const names = config['partition.assignment.strategy'];
  // The leader of an eager strategy would give away partitions that a cooperative member is still reading.
  const offered = isCooperative(config) ? names : [...names, KAFKAJS_ASSIGNOR];
  return offered.map((name) => ({ name, metadata: subscriptionFor(name, offer) }));
}

/** What a member of any client has offered for this strategy. */
export function readOffer(name: string, bytes: Buffer): Pick<Offer, 'topics' | 'report'> & Claims {
  const { topics, userData, owned, generation } = decodeSubscription(bytes);
  if (name === STICKY) return { topics, ...decodeStickyData(userData) };
  if (name !== COOPERATIVE_STICKY) return { topics, report: userData, ...NO_CLAIMS };
  const report = userData.subarray(GENERATION_BYTES);
  return { topics, report, owned, generation: generation >= 0 ? generation : generationIn(userData) };
}

/** Empty if the subscription has none, or cannot be read. */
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

/** Before version 2 of the subscription, Java sends only the generation here, and other clients the data of `sticky`. */
function generationIn(userData: Buffer): number {
  return userData.length === GENERATION_BYTES
    ? userData.readInt32BE()
    : decodeStickyData(userData).generation;
}
