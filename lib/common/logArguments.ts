import { types } from 'node:util';

/** Causes may form a cycle. */
const MAX_CAUSES = 5;

/** Returns the function that arranges a message and its fields so that this logger writes both. */
export function logArguments(logger: object): (message: string, fields: object) => unknown[] {
  // Loggers are recognised by their members, so that none is a dependency.
  const has = (...names: readonly PropertyKey[]): boolean => names.every((name) => name in logger);
  // pino and bunyan
  if (has(Symbol.for('pino.serializers')) || has('addSerializers', 'reopenFileStreams'))
    return (message, fields) => [forJson(fields), message];
  // winston drops a second argument if the message contains a placeholder, such as %d.
  if (has('configure', 'query', 'startTimer')) return (message, fields) => [{ ...forJson(fields), message }];
  // A console would put the fields in the place of it.
  if (has('dirxml', 'groupCollapsed')) return (message, fields) => [message.replaceAll('%', '%%'), fields];
  return (message, fields) => [message, fields];
}

function forJson(fields: object): object {
  return Object.fromEntries(Object.entries(fields).map(([name, value]) => [name, visible(value)]));
}

/** JSON leaves out an error's message, stack and cause. The copy keeps the class, for the application's serializers. */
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
