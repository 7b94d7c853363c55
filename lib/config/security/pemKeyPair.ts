import { createPrivateKey, type KeyObject } from 'node:crypto';

import { hiddenValue } from '../../common/shownValue';
import type { ConfigKey } from '../configTable';
import { certificatesOf, opensslReason, pemParts, whyMissing } from './pem';
import { addProblem, isRefused, warnNoEffect, type SecurityInput } from './securityInput';
import { STORE_ROLES, type KeyPair, type StoreFile } from './storeFile';

/** A PEM text, and how messages refer to it. */
interface Source {
  readonly name: ConfigKey;
  readonly text: string;
  /** How a message about the text starts. */
  readonly subject: string;
  readonly expected: string;
}

/**
 * Key and certificate from PEM, in one file or in two texts; undefined if there are none, or if a problem was reported.
 */
export function pemKeyPair(input: SecurityInput, file: StoreFile | undefined): KeyPair | undefined {
  const sources = file ? sourcesInFile(file) : sourcesInText(input);
  if (!sources) return undefined;
  const key = privateKey(input, sources.key);
  const found = certificatesOf(sources.chain.text);
  if ('wrong' in found) {
    addSourceProblem(input, sources.chain, found.wrong);
    return undefined;
  }
  if (!key) return undefined;
  const fitting = found.certificates.findIndex((certificate) => certificate.checkPrivateKey(key));
  if (fitting !== 0) {
    const which = fitting === -1 ? 'no certificate' : 'a certificate other than the first';
    addSourceProblem(input, sources.chain, `${which} belongs to the private key`);
    return undefined;
  }
  return {
    cert: found.texts.join(''),
    key: key.export({ type: 'pkcs8', format: 'pem' }),
  };
}

function sourcesInFile({ path, content }: StoreFile): Record<'key' | 'chain', Source> {
  const source: Source = {
    name: 'ssl.keystore.location',
    text: content.toString('utf8'),
    subject: `${path} cannot be used`,
    expected: STORE_ROLES.keystore.expected,
  };
  return { key: source, chain: source };
}

function sourcesInText(input: SecurityInput): Record<'key' | 'chain', Source> | undefined {
  const key = sourceInText(input, 'ssl.keystore.key', 'PEM text with one private key');
  const chain = sourceInText(
    input,
    'ssl.keystore.certificate.chain',
    'PEM text that starts with the certificate of the key',
  );
  return key && chain && { key, chain };
}

function sourceInText(
  input: SecurityInput,
  name: 'ssl.keystore.key' | 'ssl.keystore.certificate.chain',
  expected: string,
): Source | undefined {
  const text = input.valueOf(name);
  return text === undefined ? undefined : { name, text, subject: `got ${hiddenValue(text)}`, expected };
}

function privateKey(input: SecurityInput, source: Source): KeyObject | undefined {
  const parts = pemParts(source.text);
  const [block, ...others] = parts.filter(({ label }) => label.endsWith('PRIVATE KEY'));
  if (!block) {
    addSourceProblem(input, source, whyMissing(parts.length, 'private key'));
    return undefined;
  }
  if (!block.isComplete) {
    addSourceProblem(input, source, `the private key ${block.wrong}`);
    return undefined;
  }
  if (others.length > 0) {
    addSourceProblem(input, source, `it contains ${others.length + 1} private keys`);
    return undefined;
  }
  if (isRefused(input, 'ssl.key.password')) return undefined;
  const place = input.nameOf(source.name);
  const password = input.valueOf('ssl.key.password');
  if (block.isEncrypted && password === undefined) {
    const wrong = `is missing${input.hintFor('ssl.key.password')}`;
    addProblem(input, 'ssl.key.password', wrong, `the password of the encrypted key in ${place}`);
    return undefined;
  }
  if (!block.isEncrypted && password !== undefined) {
    warnNoEffect(input, ['ssl.key.password'], `the key in ${place} is not encrypted`);
  }
  try {
    return createPrivateKey({ key: block.text, passphrase: password ?? '' });
  } catch (error) {
    const reason = opensslReason(error);
    if (block.isEncrypted && /decrypt/.test(reason)) {
      const wrong = `does not open the key in ${place} (${reason})`;
      addProblem(input, 'ssl.key.password', wrong, 'the password of that key');
    } else {
      addSourceProblem(input, source, `the private key cannot be read (${reason})`);
    }
    return undefined;
  }
}

function addSourceProblem(input: SecurityInput, { name, subject, expected }: Source, wrong: string): void {
  addProblem(input, name, `${subject}: ${wrong}`, expected);
}
