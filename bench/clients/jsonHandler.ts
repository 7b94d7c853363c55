import { reportAndExit } from './job';
import type { Measure } from './Measure';

/** The part of a value from java/Loader.java that the handler reads. The ids count up from 0. */
export interface JsonValue {
  readonly id: string;
}

/** The length of the keys that java/Loader.java writes. */
const KEY_BYTES = 14;

/**
 * Returns the handler that all clients call for each parsed message. Its checksum depends on the value, the key and the
 * headers, so that no client can leave one of them undecoded.
 */
export function jsonHandler(
  measure: Measure,
): (value: JsonValue | null, key: Buffer | null, headers: number) => Promise<void> {
  // eslint-disable-next-line @typescript-eslint/require-await -- the cost of an async function is measured
  return async (value, key, headers) => {
    if (measure.addChecksum(Number(value?.id) + (key?.length ?? 0) + headers))
      reportAndExit(measure.report());
  };
}

/** Returns the checksum that `jsonHandler` reaches in a whole topic. */
export function jsonChecksumOf(messages: number, headers: number): number {
  return ((messages * (messages - 1)) / 2 + messages * (KEY_BYTES + headers)) | 0;
}
