import type { ConfigKey } from '../configTable';
import { javaKeyPair } from './javaKeyPair';
import { pemKeyPair } from './pemKeyPair';
import { addProblem, isForBrokers, isRefused, warnNoEffect, type SecurityInput } from './securityInput';
import { readStoreFile, type KeyPair } from './storeFile';

/** The client's key and certificate; undefined if there are none, or if a problem was reported. */
export function keyPair(input: SecurityInput): KeyPair | undefined {
  // The store has another type, so it is already known to be unusable.
  if (isRefused(input, 'ssl.keystore.type')) return undefined;
  const type = input.valueOf('ssl.keystore.type');
  const before = input.problems.length;
  checkCombination(input, type);
  if (input.problems.length > before) return undefined;
  const file = readStoreFile(input, 'keystore');
  if (!file && input.isGiven('ssl.keystore.location')) return undefined;
  if (file && file.kind !== 'PEM') return javaKeyPair(input, file);
  if (input.isGiven('ssl.keystore.password') && isForBrokers(input)) {
    const wrong = 'is given for a PEM key store, which has no password';
    addProblem(input, 'ssl.keystore.password', wrong, 'the password of the key in ssl.key.password');
    return undefined;
  }
  return pemKeyPair(input, file);
}

/** Refuses the same combinations as the Kafka clients. */
function checkCombination(input: SecurityInput, type = 'PEM'): void {
  const has = (name: ConfigKey): boolean => input.isGiven(name);
  const location = has('ssl.keystore.location');
  const inline = (['ssl.keystore.key', 'ssl.keystore.certificate.chain'] as const).filter(has);
  const isEmpty = !location && inline.length === 0;
  if (location && inline.length > 0) {
    const wrong = `is given together with ${inline.join(' and ')}`;
    addProblem(input, 'ssl.keystore.location', wrong, 'either a file or PEM text');
  } else if (type !== 'PEM' && inline.length > 0) {
    addProblem(input, 'ssl.keystore.type', `is ${type}, but ${inline.join(' and ')} must be PEM`, 'PEM');
  } else if (inline.length === 1) {
    const missing = inline[0] === 'ssl.keystore.key' ? 'ssl.keystore.certificate.chain' : 'ssl.keystore.key';
    addProblem(
      input,
      missing,
      `is missing${input.hintFor(missing)}, but ${inline[0]} is given`,
      'both or none',
    );
  }
  const password = 'ssl.keystore.password';
  if (has(password) && isEmpty) {
    addProblem(
      input,
      password,
      `is given without ${input.nameOf('ssl.keystore.location')}${input.hintFor('ssl.keystore.location')}`,
      'both or none',
    );
  }
  if (has('ssl.key.password') && isEmpty) warnNoEffect(input, ['ssl.key.password'], 'there is no key');
}
