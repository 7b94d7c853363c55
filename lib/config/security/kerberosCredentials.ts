import { accessSync, constants, statSync } from 'node:fs';
import { resolve } from 'node:path';

import { errorCode } from '../../common/errorText';
import type { KerberosCredentials } from '../../security/sasl/kerberosLogin';
import type { JaasKey } from './jaasFile';
import { addProblem, type SecurityInput } from './securityInput';

export const KERBEROS_LOGIN_MODULE = 'com.sun.security.auth.module.Krb5LoginModule';

const EXPECTED = 'useKeyTab=true with keyTab="…" and principal="…", or useTicketCache=true';

const KEYTAB_VARIABLE = 'KRB5_CLIENT_KTNAME';
const FILE_PREFIX = /^(wr)?file:/i;

/** Reads the options of a Krb5LoginModule. If it adds to `input.problems`, the result must not be used. */
export function kerberosCredentials(
  input: SecurityInput,
  setting: JaasKey,
  options: ReadonlyMap<string, string>,
): KerberosCredentials {
  const isOn = (name: string): boolean => options.get(name)?.toLowerCase() === 'true';
  const principal = options.get('principal');
  const keytab = (options.get('keyTab') ?? process.env[KEYTAB_VARIABLE])?.replace(FILE_PREFIX, '');
  const problem = isOn('useKeyTab')
    ? keytabProblem(keytab, options.has('keyTab') ? 'keyTab' : KEYTAB_VARIABLE)
    : 'it has no source of tickets, and cannot ask for a password';
  if (keytab !== undefined && problem === undefined) return { principal, keytab: resolve(keytab) };
  if (isOn('useTicketCache')) warnNoRenewal(input, isOn('useKeyTab') ? problem : undefined);
  else addProblem(input, setting, `Krb5LoginModule: ${String(problem)}`, EXPECTED);
  return { principal, ticketCache: options.get('ticketCache') };
}

/**
 * Warns that the Kerberos ticket cannot be renewed without a keytab, so that new connections will fail once the ticket
 * has expired. There is no warning if the environment variable `KRB5_CLIENT_KTNAME` names a usable keytab, because the
 * Kerberos library then renews the ticket.
 */
export function warnNoRenewal({ warnings }: SecurityInput, problemInEntry?: string): void {
  const fallback = process.env[KEYTAB_VARIABLE]?.replace(FILE_PREFIX, '');
  const fallbackProblem = fallback ? keytabProblem(fallback, KEYTAB_VARIABLE) : undefined;
  if (fallback && fallbackProblem === undefined) return;
  const problem = problemInEntry ?? fallbackProblem;
  const [cause, remedy] =
    problem === undefined
      ? ['has no keytab', 'Set useKeyTab=true and keyTab in Krb5LoginModule']
      : [`has no usable keytab: ${problem}`, 'Correct that'];
  const warning =
    `The Kerberos login ${cause}, so this client cannot renew its ticket, and new connections will fail once it has ` +
    `expired. ${remedy}, or keep the ticket fresh with kinit or k5start.`;
  if (!warnings.includes(warning)) warnings.push(warning);
}

function keytabProblem(path: string | undefined, source: string): string | undefined {
  if (path === undefined) return 'keyTab is missing';
  // On Windows, the keytab would be ignored, and the client would log in as the user who runs the process.
  if (process.platform === 'win32') return 'Windows cannot use a keytab';
  try {
    accessSync(path, constants.R_OK);
    return statSync(path).isFile() ? undefined : `${source} is not a file`;
  } catch (error) {
    return `cannot read the file in ${source} (${String(errorCode(error))})`;
  }
}
