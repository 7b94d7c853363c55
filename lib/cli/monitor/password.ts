import { isUtf8 } from 'node:buffer';
import { createHash, timingSafeEqual } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { buffer } from 'node:stream/consumers';

import { quotedPath } from '../../common/excerpt';
import { readProblem } from '../../config/readProblem';
import { usageError } from '../options';

export const PASSWORD_VARIABLE = 'ZKCONSUMER_PASSWORD';
const MAX_FILE_BYTES = 1024;

/** The monitor's password. Only a hash is stored, so that the password cannot be printed by accident. */
export class Password {
  readonly #hash: Buffer;

  /** @param source - where the password came from, for error messages, which never show the password itself */
  constructor(text: string, source: string) {
    const password = text.trim();
    if (password === '') throw usageError(`${source} is empty; expected a password`);
    if (/[\r\n]/.test(password)) throw usageError(`${source} has several lines; expected only the password`);
    if (/\p{Cc}/u.test(password))
      throw usageError(`${source} contains control characters; expected the password as plain text`);
    this.#hash = hashOf(password);
  }

  /**
   * True if an `Authorization` header contains the password, with any user name. The comparison takes constant time.
   */
  isIn(authorization: string | undefined): boolean {
    const [, encoded = ''] = /^Basic +(\S+)$/i.exec(authorization ?? '') ?? [];
    const pair = textOf(Buffer.from(encoded, 'base64'));
    return pair.includes(':') && timingSafeEqual(hashOf(pair.slice(pair.indexOf(':') + 1)), this.#hash);
  }
}

/**
 * Reads the password from `file` (which may be a pipe), or else from the environment. Returns null if neither is given.
 */
export async function loadPassword(file: string | undefined, signal: AbortSignal): Promise<Password | null> {
  if (file === undefined) {
    const text = process.env[PASSWORD_VARIABLE];
    return text === undefined ? null : new Password(text, PASSWORD_VARIABLE);
  }
  const source = `--password-file: ${quotedPath(file)}`;
  const bytes = await buffer(createReadStream(file, { end: MAX_FILE_BYTES, signal })).catch(
    (error: unknown) => {
      signal.throwIfAborted();
      throw usageError(`${source} cannot be read: ${readProblem(error)}`);
    },
  );
  if (bytes.length > MAX_FILE_BYTES)
    throw usageError(`${source} has more than ${MAX_FILE_BYTES} bytes; expected only the password`);
  return new Password(textOfFile(bytes), source);
}

/**
 * Decodes the password file. PowerShell and Notepad may write it as UTF-16 with a byte order mark (BOM). The result
 * still contains the BOM, which a later call of `trim` removes.
 */
function textOfFile(bytes: Buffer): string {
  const bom = bytes.length % 2 === 0 ? bytes.toString('hex', 0, 2) : '';
  if (bom === 'feff') return bytes.swap16().toString('utf16le');
  return bom === 'fffe' ? bytes.toString('utf16le') : textOf(bytes);
}

/**
 * Decodes bytes as UTF-8, or as ISO-8859-1 if they are not valid UTF-8, because older editors and HTTP clients use that
 * encoding.
 */
function textOf(bytes: Buffer): string {
  return bytes.toString(isUtf8(bytes) ? 'utf8' : 'latin1');
}

/** Hashes text after Unicode normalization, because systems differ in whether `é` is one code point or two. */
function hashOf(text: string): Buffer {
  return createHash('sha256').update(text.normalize()).digest();
}
