import { ConnectorError, type ConnectorErrorCode } from '../common/errors';
import { excerpt } from '../common/excerpt';

/** The data of a node. A node may have none. */
export type ZnodeData = Buffer | null | undefined;

/** What a node should contain, and how to report that it does not. */
export interface ZnodeSubject {
  readonly code: ConnectorErrorCode;
  /** For example `consumer registration`. */
  readonly what: string;
  readonly path: string;
}

/** The error for a node with unexpected content. */
export function znodeError(
  subject: ZnodeSubject,
  text: string,
  wrong: string,
  cause?: unknown,
): ConnectorError {
  return new ConnectorError(
    subject.code,
    `The ${subject.what} in ${subject.path} ${wrong}; it contains ${excerpt(text)}`,
    {
      path: subject.path,
      cause,
    },
  );
}

export type JsonObject = Readonly<Record<string, unknown>>;

/**
 * Parses a node that must contain one JSON object. Read only own properties of the result, because `__proto__` may be
 * one of them.
 */
export function parseZnodeObject(
  data: ZnodeData,
  subject: ZnodeSubject,
): { text: string; fields: JsonObject } {
  const text = data?.toString('utf8') ?? '';
  if (text === '') throw znodeError(subject, text, 'is empty where a JSON object was expected');
  let parsed: unknown;
  try {
    parsed = JSON.parse(text);
  } catch (error) {
    throw znodeError(subject, text, 'is not JSON', error);
  }
  if (!isJsonObject(parsed)) throw znodeError(subject, text, 'is not a JSON object');
  return { text, fields: parsed };
}

export function isJsonObject(value: unknown): value is JsonObject {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

/** Returns an own property, never one of the prototype. */
export function fieldOf(fields: JsonObject, name: string): unknown {
  return Object.hasOwn(fields, name) ? fields[name] : undefined;
}
