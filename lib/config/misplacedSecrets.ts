import { existsSync } from 'node:fs';
import { dirname } from 'node:path';

import { excerpt } from '../common/excerpt';
import { wholeText } from '../common/shownValue';
import { nearestName } from '../common/unknownNames';
import type { Setting } from './settingTypes';

// A password can end up in any setting by mistake, or on a line of its own. The heuristics in this file decide which
// names and values are safe to quote in error messages.

/**
 * Matches text that suggests a secret: parts of a JAAS login, of `zookeeper.auth`, of a private key, of a JSON Web
 * Token or of a connection string.
 */
const SECRET_SYNTAX =
  /(password|passphrase|secret|token|passwd|pwd|signature|(access|account|api|secret)[_-]?key)\W{0,3}=|[?&;]\s?(sig|key|pass|auth)=|(password|passphrase|secret|token)":|LoginModule\s|digest:[^:,]*:|PRIVATE KEY|\beyJ[\w-]{10}/i;
const SECRET_NAME =
  /passw|passphrase|pwd|secret|token|credential|jaas|(api|access)_?key|connection[._]?string|user\.info|\.auth$|\.key(\.pem)?$/i;
const SECURITY_NAME = /(^|\.)(security|ssl|sasl|https)\./;

/**
 * Matches words that users commonly write in security settings, such as "SASL" or "PKCS12". Not all of them are valid
 * values. A value that consists only of these words is not a password, so an error message may show it.
 */
const SECURITY_WORD =
  /^(\d?|256|512|(TLS|SSL)(v\d)?|SASL|PLAIN(TEXT)?|SCRAM|SHA\d{0,3}|GSSAPI|KERBEROS|OAUTH(BEARER)?|AWS|MSK|IAM|JKS|JCEKS|BCFKS|PKCS1[12]|P12|PEM|HTTPS?|LDAPS|NONE|TRUE|FALSE|YES|NO|ON|OFF)$/i;
const CIPHER_SUITE = /^(TLS|SSL|ECDHE?|DHE|AES\d+)[_-][A-Z\d_-]+$/;
const NUMBER_WITH_UNIT = /^[-+\d.,_ *]+[a-z]{0,3}$/i;
const DOTTED_NAME = /^[a-z]+(\.[a-z]+)+$/;
const CLASS_NAME = /^([a-z]+\.){2,}[A-Z]\w+$/;
/** The shortest password that Java's keytool accepts. */
const MIN_PASSWORD_LENGTH = 6;

/**
 * True if a property looks secret, judging by its name or the syntax of its value. The property does not have to be one
 * of this package's settings.
 */
export function isSecretProperty(name: string, value: unknown): boolean {
  const text = wholeText(value);
  return SECRET_NAME.test(name) || SECRET_SYNTAX.test(text) || hasLogin(text);
}

/**
 * True if the text looks like `user:password@host` or `https://token@host`. The check is loose on purpose, because a
 * password may contain any character.
 */
function hasLogin(text: string): boolean {
  return /[:/]/.test(text.slice(0, text.lastIndexOf('@') + 1));
}

/** True if the value of a setting may be a secret. Error messages must not show such a value. */
export function mayBeSecret(name: string, setting: Setting, given: ReadonlyMap<string, unknown>): boolean {
  const value = given.get(name);
  const text = wholeText(value).trim();
  if (SECRET_SYNTAX.test(text) || hasLogin(text) || isPasswordIn(given, text)) return true;
  // Users are most likely to put a password into a security setting by mistake. Treat such a value as a secret unless
  // it consists only of well-known terms, such as "SASL_SSL".
  if (SECURITY_NAME.test(name)) return typeof value !== 'string' || !text.split(',').every(isSecurityTerm);
  // Let error messages show free-text values, such as names and addresses. Free text cannot be told apart from a
  // password, so the only alternative would be to hide every such value.
  if (typeof value !== 'string' || setting.type === 'string') return false;
  return (
    text.length >= MIN_PASSWORD_LENGTH &&
    !text.split(',').every((word) => resemblesValue(word.trim(), setting))
  );
}

function isPasswordIn(given: ReadonlyMap<string, unknown>, text: string): boolean {
  if (text.length < MIN_PASSWORD_LENGTH) return false;
  return [...given].some(
    ([name, value]) =>
      typeof value === 'string' &&
      SECRET_NAME.test(name) &&
      (value.trim().endsWith(text) || value.includes(`"${text}"`)),
  );
}

function isSecurityTerm(text: string): boolean {
  return CIPHER_SUITE.test(text.trim()) || text.split(/[\s_.'"-]/).every((word) => SECURITY_WORD.test(word));
}

function resemblesValue(word: string, setting: Setting): boolean {
  if (setting.type === 'int') return NUMBER_WITH_UNIT.test(word);
  const known =
    'choices' in setting
      ? [...setting.choices, ...Object.keys({ ...setting.synonyms, ...setting.hints })]
      : ['true', 'false'];
  return /^by_duration:/i.test(word) || CLASS_NAME.test(word) || nearestName(word, known) !== undefined;
}

/**
 * True if the text looks like a file path rather than a secret, so that an error may show it. A text does not count as
 * a path just because it contains a slash, since Base64 secrets contain slashes.
 */
export function looksLikePath(text: string): boolean {
  if (SECRET_SYNTAX.test(text) || (text.includes('://') && hasLogin(text))) return false;
  if (/\.(jks|p12|pfx|pkcs12|pem|crt|cer|key|keystore|truststore|keytab|conf)["']?$/i.test(text)) return true;
  const folder = dirname(text);
  return /^(\.{0,2}|~)\/[a-z\d._/-]+$/.test(text) || (/\w/.test(folder) && existsSync(folder));
}

/**
 * True if the name of a property may itself contain a secret. Two mistakes in a properties file cause that:
 *
 * - A password, or part of a key, is on a line of its own. It is parsed as a name without a value.
 * - The "=" is mistyped, as in `ssl.key.password-hunter2`. The password is parsed as the end of the name.
 */
export function looksStray(name: string, value: unknown): boolean {
  if (SECRET_SYNTAX.test(name) || /\.password.|\.auth.?digest/.test(name)) return true;
  return (value === '' || value === '=') && (!DOTTED_NAME.test(name) || /password./.test(name));
}

/** Formats the name of a property for a message. If `isStray` is true, the name may be a secret and is hidden. */
export function shownName(name: string, isStray: boolean): string {
  return isStray ? `"…" (${name.length} characters, hidden)` : excerpt(name);
}
