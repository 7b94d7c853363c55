import { isUtf8 } from 'node:buffer';

import type * as Parser from 'properties-file/parser';

import { isSecretProperty, looksStray, shownName } from './misplacedSecrets';
import { isKnownName, MAX_WARNINGS } from './propertyNames';
import { BACKSLASH_ADVICE, syntaxAdvice } from './settingText';

const UTF8_MARK = Buffer.from([0xef, 0xbb, 0xbf]);
const UTF16_MARKS = [Buffer.from([0xff, 0xfe]), Buffer.from([0xfe, 0xff])];

const MALFORMED_ESCAPE = '"\\u" must be followed by four hexadecimal digits; write "\\\\" for a backslash';

/** A syntax error in a properties file. The message never quotes the file, which may contain passwords. */
export class PropertiesSyntaxError extends Error {
  constructor(lineNumber: number, reason: string) {
    super(`line ${lineNumber}: ${reason}`);
  }
}

export interface PropertiesText {
  readonly properties: ReadonlyMap<string, string>;
  /** The names that may themselves be secrets. For example, a password on a line of its own is parsed as a name. */
  readonly strays: ReadonlySet<string>;
  /** Advice for values that were probably not read as intended, keyed by property name. */
  readonly misread: ReadonlyMap<string, string>;
  /** Warnings about probable mistakes. They never quote values, which may be passwords. */
  readonly warnings: readonly string[];
}

/** Decodes a properties file. Returns undefined if it is in UTF-16, which some Windows programs write. */
export function decodePropertiesFile(bytes: Buffer): string | undefined {
  if (UTF16_MARKS.some((mark) => bytes.subarray(0, 2).equals(mark)) || isUtf16(bytes)) return undefined;
  // A UTF-8 byte order mark means that the file is in UTF-8. (Java would read the mark as part of the first name.)
  if (bytes.subarray(0, 3).equals(UTF8_MARK)) return bytes.toString('utf8', 3);
  return bytes.toString('latin1');
}

/** Detects UTF-16 without a byte order mark: every other byte of the first two characters is zero. */
function isUtf16(bytes: Buffer): boolean {
  const [a, b, c, d] = bytes;
  return (a === 0) !== (b === 0) && (a === 0) === (c === 0) && (b === 0) === (d === 0);
}

/** Parses names and values as java.util.Properties does. If a name occurs twice, the last value wins. */
export function parsePropertiesText(text: string): PropertiesText {
  const zero = text.indexOf('\0');
  if (zero !== -1) {
    throw new PropertiesSyntaxError(linesOf(text.slice(0, zero)).length, 'it contains the character U+0000');
  }
  const properties = new Map<string, string>();
  const lineNumbers = new Map<string, number>();
  const warnings: string[] = [];
  const strays = new Set<string>();
  const misread = new Map<string, string>();
  let expectsSecret = false;
  for (const { key, value, rawLines, startingLineNumber } of parseOrThrow(text)) {
    // Reject a line that consists only of a continuation backslash. After such a line, our parser and Java's can
    // disagree. For example, Java treats the following line as a comment if it starts with "#".
    if (/^[ \t\f]*\\$/.test(rawLines[0] ?? '')) {
      throw new PropertiesSyntaxError(startingLineNumber, 'there is nothing before the "\\" at its end');
    }
    if ((expectsSecret || looksStray(key, value)) && !isKnownName(key)) strays.add(key);
    expectsSecret = value === '' && isSecretProperty(key, value);
    const shown = shownName(key, strays.has(key));
    const before = lineNumbers.get(key);
    if (before !== undefined) {
      warnings.push(
        `${shown} is in line ${before} and again in line ${startingLineNumber}; the last value is used`,
      );
    }
    const rawText = rawLines.join('\n');
    const misreading = losesBackslash(key, rawText) ? BACKSLASH_ADVICE : encodingAdvice(rawText);
    if (misreading === undefined) misread.delete(key);
    else misread.set(key, misreading);
    const advice = misreading ?? syntaxAdvice(value);
    if (advice !== undefined) warnings.push(`${shown} in line ${startingLineNumber}: ${advice}`);
    properties.set(key, value);
    lineNumbers.set(key, startingLineNumber);
  }
  return { properties, strays, misread, warnings: warnings.slice(0, MAX_WARNINGS) };
}

/**
 * True if the text has a backslash that the user probably meant literally, but that the parser treats as an escape.
 * Unknown escapes such as `\d` always count. In a file path, `\t`, `\n`, `\r` and `\f` count too.
 */
function losesBackslash(name: string, rawText: string): boolean {
  const single = rawText.replaceAll('\\\\', '/');
  const isPath = /\.(location|login\.config)$/.test(name) || /\b[a-z]\\?:\\/i.test(single);
  return (isPath ? /\\[^u\W]/ : /\\[^utnrf\W]/).test(single);
}

/**
 * Returns advice if the text looks like UTF-8 that was read as ISO-8859-1. Java silently reads "é" as "Ã©" in that
 * case.
 */
function encodingAdvice(rawText: string): string | undefined {
  const isLatin1 = /[\x80-\xff]/.test(rawText) && !/[^\0-\xff]/.test(rawText);
  if (!isLatin1 || !isUtf8(Buffer.from(rawText, 'latin1'))) return undefined;
  return (
    'it looks like UTF-8, but is read as ISO-8859-1, as in Java; write escapes such as \\u00e9, or, if no Java program ' +
    'reads the file, save it as UTF-8 with a byte order mark'
  );
}

function parseOrThrow(text: string): ReturnType<typeof propertiesOf> {
  try {
    return propertiesOf(text);
  } catch (error) {
    const line = lineWithMalformedEscape(text);
    if (line === undefined) throw error;
    throw new PropertiesSyntaxError(line, MALFORMED_ESCAPE);
  }
}

/** Finds the line with a malformed `\u` escape, because the parser does not report where it failed. */
function lineWithMalformedEscape(text: string): number | undefined {
  const lines = linesOf(text);
  // Disable the `\u` escapes so that the text parses, which gives the line range of each property. Then parse each
  // property's original lines separately to find the one that fails.
  const wrong = propertiesOf(text.replaceAll('\\u', '\\-')).find(({ startingLineNumber, endingLineNumber }) =>
    isRefused(lines.slice(startingLineNumber - 1, endingLineNumber).join('\n')),
  );
  return wrong?.startingLineNumber;
}

function isRefused(text: string): boolean {
  try {
    propertiesOf(text);
    return false;
  } catch {
    return true;
  }
}

function propertiesOf(text: string): ReturnType<Parser.Properties['getProperties']> {
  // The parser is loaded on demand, because most programs read no properties file.
  // eslint-disable-next-line @typescript-eslint/no-require-imports
  const { Properties } = require('properties-file/parser') as typeof Parser;
  return new Properties(text).getProperties();
}

function linesOf(text: string): string[] {
  return text.split(/\r\n|\r|\n/);
}
