import { ConnectorError, type ConnectorErrorCode } from '../common/errors';
import { excerpt } from '../common/excerpt';

/** The data of a znode. It is null or undefined if the znode has no data. */
export type ZnodeData = Buffer | null | undefined;

/** Describes a znode that is being parsed, for the error that is thrown if its content is invalid. */
export interface ZnodeSubject {
  readonly code: ConnectorErrorCode;
  /** What the znode should contain, in words for the error message, such as `consumer registration`. */
  readonly what: string;
  readonly path: string;
}

/** Creates the error for a znode with invalid content. */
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
 * Parses a znode that must contain a JSON object. Read the fields with `fieldOf`, which ignores inherited properties,
 * because the JSON may have any keys, including `__proto__`.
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
