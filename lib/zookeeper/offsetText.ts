import { ConnectorError } from '../common/errors';
import { znodeError, type ZnodeData } from './znodeText';

/**
 * The value that means that no offset is stored, in ZooKeeper as in Kafka. JVM consumers also treat a stored negative
 * number as no offset.
 */
export const NO_OFFSET = -1;

/** Encodes the content of an offset node: the next offset to read, in decimal digits. */
export function encodeOffset(nextOffset: number): Buffer {
  if (!Number.isSafeInteger(nextOffset) || nextOffset < 0) {
    throw new ConnectorError(
      'OFFSET_INVALID',
      `${nextOffset} cannot be stored as an offset: it must be a whole number from 0 to ${Number.MAX_SAFE_INTEGER}`,
    );
  }
  return Buffer.from(nextOffset.toString());
}

/**
 * Parses the data of an offset znode. Returns NO_OFFSET for any negative number, and throws for anything but an
 * integer.
 */
export function decodeOffset(data: ZnodeData, path: string): number {
  const text = data?.toString('latin1') ?? '';
  const offset = /^-?[0-9]+$/.test(text) ? Number(text) : Number.NaN;
  if (!Number.isSafeInteger(offset)) {
    throw znodeError(
      { code: 'OFFSET_INVALID', what: 'offset', path },
      text,
      `is not a plain decimal number from 0 to ${Number.MAX_SAFE_INTEGER} (without spaces or a line end)`,
    );
  }
  return offset < 0 ? NO_OFFSET : Math.abs(offset);
}
