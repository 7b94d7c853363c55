import { inspect, types } from 'node:util';

/** The maximum depth to which the causes of an error are copied. A limit is needed because the chain may be cyclic. */
const MAX_CAUSES = 8;

/**
 * A thrown value in a form that can be posted to another thread. Posting an Error itself would lose its `code` and its
 * name.
 */
export type PackedError =
  | { readonly kind: 'value'; readonly value: unknown }
  | {
      readonly kind: 'error';
      readonly message: string;
      readonly stack: string | undefined;
      readonly fields: Readonly<Record<string, unknown>>;
      readonly cause: PackedError | undefined;
    };

export function packError(thrown: unknown, depth = 0): PackedError {
  if (!(thrown instanceof Error || types.isNativeError(thrown)))
    return { kind: 'value', value: isCloneable(thrown) ? thrown : inspect(thrown) };
  const { name, message, stack, cause } = thrown;
  // Read these two explicitly, because `Object.entries` misses the `code` of a DOMException and the `errors` of an
  // AggregateError.
  const { code, errors } = thrown as { code?: unknown; errors?: unknown };
  const entries = Object.entries<unknown>({ name, code, errors }).concat(Object.entries(thrown));
  const kept = entries.filter(([key, value]) => key !== 'cause' && value !== undefined && isCloneable(value));
  return {
    kind: 'error',
    message,
    stack,
    fields: Object.fromEntries(kept),
    cause: cause === undefined || depth === MAX_CAUSES ? undefined : packError(cause, depth + 1),
  };
}

export function unpackError(packed: PackedError): unknown {
  if (packed.kind === 'value') return packed.value;
  const { message, stack, fields, cause } = packed;
  return Object.assign(new Error(message, cause && { cause: unpackError(cause) }), fields, { stack });
}

function isCloneable(value: unknown): boolean {
  try {
    structuredClone(value);
    return true;
  } catch {
    return false;
  }
}
