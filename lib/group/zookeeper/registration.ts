import { ConnectorError } from '../../common/errors';
import {
  fieldOf,
  isJsonObject,
  parseZnodeObject,
  znodeError,
  type ZnodeData,
  type ZnodeSubject,
} from '../../zookeeper/znodeText';
import {
  type SubscriptionPattern,
  type Subscription,
  type Registration,
  MAX_STREAMS_PER_MEMBER,
} from '../subscription';

/**
 * Encodes a member's registration in the format that JVM members write. Topics appear in the order of the subscription
 * map. A topic filter is JSON-escaped once; the double escaping of Kafka 1.0.1 to 1.1.1 is not imitated.
 *
 * `timestamp` is written as a string, because JVM members up to 0.10 cannot parse such a large number. Their parse
 * error would block the whole group.
 */
export function encodeRegistration(registration: Subscription & { readonly timestampMs: number }): Buffer {
  const { subscription, pattern, timestampMs } = registration;
  const wrong = streamCountProblem(subscription);
  // A malformed registration blocks the rebalances of every member, so it must never be written.
  if (wrong !== undefined)
    throw new ConnectorError('REGISTRATION_INVALID', `The subscription of this member ${wrong}`);
  // Build the JSON by hand, because an object would move topics like "7" to the front and lose "__proto__".
  const counts = Array.from(subscription, ([topic, streams]) => `${jsonText(topic)}:${streams}`);
  return Buffer.from(
    `{"version":1,"subscription":{${counts.join(',')}},"pattern":"${pattern}","timestamp":"${timestampMs}"}`,
  );
}

/** Decodes a registration. Only `pattern` and `subscription` are required, and all other fields are ignored. */
export function decodeRegistration(data: ZnodeData, path: string): Registration {
  const subject: ZnodeSubject = { code: 'REGISTRATION_INVALID', what: 'consumer registration', path };
  const { text, fields } = parseZnodeObject(data, subject);
  const pattern = fieldOf(fields, 'pattern');
  if (typeof pattern !== 'string') throw znodeError(subject, text, 'has no string in its field "pattern"');
  const counts = fieldOf(fields, 'subscription');
  if (!isJsonObject(counts)) throw znodeError(subject, text, 'has no object in its field "subscription"');
  const subscription = new Map<string, number>();
  for (const [topic, streams] of Object.entries(counts)) {
    if (typeof streams !== 'number') {
      throw znodeError(subject, text, `has no number of streams for ${JSON.stringify(topic)}`);
    }
    subscription.set(topic, streams);
  }
  const wrong = streamCountProblem(subscription);
  if (wrong !== undefined) throw znodeError(subject, text, wrong);
  return { path, pattern: isKnownPattern(pattern) ? pattern : 'static', subscription };
}

/** Encodes a JSON string the way JVM members do. They escape more characters than JSON requires. */
function jsonText(text: string): string {
  return JSON.stringify(text)
    .replaceAll('/', '\\/')
    .replace(/[\u007f-\u009f]/g, (control) => `\\u00${control.charCodeAt(0).toString(16)}`);
}

function isKnownPattern(pattern: string): pattern is SubscriptionPattern {
  return pattern === 'static' || pattern === 'white_list' || pattern === 'black_list';
}

function streamCountProblem(subscription: ReadonlyMap<string, number>): string | undefined {
  let total = 0;
  for (const [topic, streams] of subscription) {
    if (!Number.isSafeInteger(streams) || streams < 1) {
      return `has ${streams} streams for ${JSON.stringify(topic)}, which must be a whole number from 1`;
    }
    total += streams;
  }
  if (total <= MAX_STREAMS_PER_MEMBER) return undefined;
  return `has ${total} streams in all, more than the limit of ${MAX_STREAMS_PER_MEMBER}`;
}
