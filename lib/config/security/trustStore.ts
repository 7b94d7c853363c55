import { hiddenValue } from '../../common/shownValue';
import { openStore } from './openStore';
import { certificatesOf } from './pem';
import { addProblem, isRefused, warnNoEffect, type SecurityInput } from './securityInput';
import { addFileProblem, readStoreFile } from './storeFile';

/** The trusted certificates, each a PEM text; undefined for those of Node, or if a problem was reported. */
export function trustedCertificates(input: SecurityInput): readonly string[] | undefined {
  const inline = input.valueOf('ssl.truststore.certificates');
  if (input.isGiven('ssl.truststore.certificates') && input.isGiven('ssl.truststore.location')) {
    const wrong = 'ssl.truststore.location is given, too';
    addProblem(input, 'ssl.truststore.certificates', wrong, 'only one of them');
    return undefined;
  }
  // The store has another type, so it is already known to be unusable.
  if (isRefused(input, 'ssl.truststore.type')) return undefined;
  if (input.isGiven('ssl.truststore.location')) return fromFile(input);
  warnUnusedPassword(input, inline === undefined ? 'there is no trust store' : undefined);
  return inline === undefined ? undefined : fromText(input, inline);
}

function fromText(input: SecurityInput, text: string): readonly string[] | undefined {
  const found = certificatesOf(text);
  if ('texts' in found) return found.texts;
  const wrong = `got ${hiddenValue(text)}: ${found.wrong}`;
  addProblem(input, 'ssl.truststore.certificates', wrong, 'PEM text with certificates');
  return undefined;
}

function fromFile(input: SecurityInput): readonly string[] | undefined {
  const file = readStoreFile(input, 'truststore');
  if (!file) return undefined;
  if (file.kind === 'PEM') {
    warnUnusedPassword(input);
    const found = certificatesOf(file.content.toString('utf8'));
    if ('texts' in found) return found.texts;
    addFileProblem(input, file, found.wrong);
    return undefined;
  }
  const trusted = openStore(input, file)?.trusted;
  if (trusted?.length !== 0) return trusted?.map(String);
  addFileProblem(input, file, 'it contains no trusted certificate');
  return undefined;
}

function warnUnusedPassword(input: SecurityInput, why = 'a PEM trust store has no password'): void {
  if (input.isGiven('ssl.truststore.password')) warnNoEffect(input, ['ssl.truststore.password'], why);
}
