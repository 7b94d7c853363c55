import { types } from 'node:util';

/** The maximum depth to which `cause` chains are copied. A limit is needed because causes may form a cycle. */
const MAX_CAUSES = 5;

/** Returns a function that turns a message and its fields into the argument list that this kind of logger expects. */
export function logArguments(
  logger: object,
  groupId: string,
): (message: string, fields?: object) => unknown[] {
  const entryOf = (fields: object = {}): object => ({
    ...(groupId !== '' && { groupId }),
    ...forJson(fields),
  });
  // Logging libraries are recognized by their methods, so that this package need not depend on any of them.
  const has = (...names: readonly PropertyKey[]): boolean => names.every((name) => name in logger);
  // pino and bunyan expect the fields before the message.
  if (has(Symbol.for('pino.serializers')) || has('addSerializers', 'reopenFileStreams'))
    return (message, fields) => [entryOf(fields), message];
  // winston gets a single object, because it drops a second argument if the message contains a placeholder such as %d.
  if (has('configure', 'query', 'startTimer')) return (message, fields) => [{ ...entryOf(fields), message }];
  // If the logger is a console, escape each % in the message. The console would otherwise read it as a format
  // placeholder, and replace it with the fields.
  const isConsole = has('dirxml', 'groupCollapsed');
  return (message, fields) => {
    // Omit the second argument instead of passing `undefined`, which a console would print.
    if (fields === undefined) return [message];
    return [isConsole ? message.replaceAll('%', '%%') : message, fields];
  };
}

function forJson(fields: object): object {
  return Object.fromEntries(Object.entries(fields).map(([name, value]) => [name, visible(value)]));
}

/**
 * Copies an Error so that its message, stack and cause are enumerable, because JSON would omit them otherwise. The copy
 * keeps the error's prototype, so that the application's serializers still recognize it. Other values are returned
 * unchanged.
 */
function visible(value: unknown, depth = 0): unknown {
  if (!(value instanceof Error || types.isNativeError(value))) return value;
  if (depth > MAX_CAUSES) return String(value);
  const { name, message, stack, cause, code, errors } = value as Error & { code?: unknown; errors?: unknown };
  const copy = {
    ...Object.fromEntries(Object.entries(value)),
    name,
    message,
    stack,
    ...(code !== undefined && { code }),
    ...(cause !== undefined && { cause: visible(cause, depth + 1) }),
    ...(Array.isArray(errors) && { errors: errors.map((one) => visible(one, depth + 1)) }),
  };
  return Object.setPrototypeOf(copy, Reflect.getPrototypeOf(value));
}
