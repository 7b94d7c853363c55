import type { Chance } from '../corruption';
import type { EncodedResponse, FetchResponse, SpecFetchVersion } from '../../records/fetchResponse';

/** What a corruption can use to damage data: a random generator, and records from another response. */
export interface CorruptionContext {
  readonly chance: Chance;
  /** Records taken from a different response, which a corruption can mix into the data that it damages. */
  readonly otherRecords: Buffer;
}

/**
 * Damages the records of one partition, or the message set inside a compressed message. Returns null if the change does
 * not apply to these records.
 */
export type ChangeRecords = (records: Buffer, context: CorruptionContext) => Buffer | null;

/** Damages one entry (a message or a record batch). Returns null if the change does not apply to this entry. */
export type ChangeEntry = (entry: Buffer, context: CorruptionContext) => Buffer | null;

export interface RecordCorruption {
  readonly kind: string;
  readonly weight?: number;
  readonly ofRecords: ChangeRecords;
}

/** A corruption that changes field values of a Fetch response before it is encoded, so it can still be parsed. */
export interface FieldCorruption {
  readonly kind: string;
  readonly weight?: number;
  readonly ofFields: (response: FetchResponse, context: CorruptionContext) => FetchResponse | null;
}

/** A corruption that damages a Fetch response after it has been encoded. */
export interface ByteCorruption {
  readonly kind: string;
  readonly weight?: number;
  readonly ofBytes: (
    encoded: EncodedResponse,
    version: SpecFetchVersion,
    context: CorruptionContext,
  ) => { readonly body: Buffer; readonly version: SpecFetchVersion } | null;
}

export type FuzzCorruption = RecordCorruption | FieldCorruption | ByteCorruption;

/** Returns a copy of `bytes` in which the range from `from` to `to` is replaced with `by`. */
export function replaced(bytes: Buffer, from: number, to: number, by: Buffer): Buffer {
  return Buffer.concat([bytes.subarray(0, from), by, bytes.subarray(to)]);
}
