import { isUtf8 } from 'node:buffer';
import { createHash, timingSafeEqual } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { buffer } from 'node:stream/consumers';

import { excerpt } from '../../common/excerpt';
import { readProblem } from '../../config/readProblem';
import { usageError } from '../options';

export const PASSWORD_VARIABLE = 'ZKCONSUMER_PASSWORD';
const MAX_FILE_BYTES = 1024;

/** Keeps only a hash, so that nothing can print the password. */
export class Password {
  readonly #hash: Buffer;

  /** @param source - for errors, which never show the text */
  constructor(text: string, source: string) {
    const password = text.trim();
    if (password === '') throw usageError(`${source} is empty; expected a password`);
    if (/[\r\n]/.test(password)) throw usageError(`${source} has several lines; expected only the password`);
    if (/\p{Cc}/u.test(password))
      throw usageError(`${source} contains control characters; expected the password as plain text`);
    this.#hash = hashOf(password);
  }

  /** Whether a header `Authorization` has the password, with any user name. The time does not depend on the password. */
  isIn(authorization: string | undefined): boolean {
    const [, encoded = ''] = /^Basic +(\S+)$/i.exec(authorization ?? '') ?? [];
    const pair = textOf(Buffer.from(encoded, 'base64'));
    return pair.includes(':') && timingSafeEqual(hashOf(pair.slice(pair.indexOf(':') + 1)), this.#hash);
  }
}

/** From the file, which may be a pipe, or else from the environment. Null if there is none. */
export async function loadPassword(file: string | undefined, signal: AbortSignal): Promise<Password | null> {
  if (file === undefined) {
    const text = process.env[PASSWORD_VARIABLE];
    return text === undefined ? null : new Password(text, PASSWORD_VARIABLE);
  }
  const source = `--password-file: ${excerpt(file)}`;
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

/** PowerShell and Notepad write UTF-16 with a byte order mark. `trim` removes the mark. */
function textOfFile(bytes: Buffer): string {
  const mark = bytes.length % 2 === 0 ? bytes.toString('hex', 0, 2) : '';
  if (mark === 'feff') return bytes.swap16().toString('utf16le');
  return mark === 'fffe' ? bytes.toString('utf16le') : textOf(bytes);
}

/** Older editors and HTTP clients use ISO-8859-1. */
function textOf(bytes: Buffer): string {
  return bytes.toString(isUtf8(bytes) ? 'utf8' : 'latin1');
}

/** Systems differ in whether `é` is one character or two. */
function hashOf(text: string): Buffer {
  return createHash('sha256').update(text.normalize()).digest();
}
