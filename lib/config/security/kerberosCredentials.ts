import { accessSync, constants, statSync } from 'node:fs';
import { resolve } from 'node:path';
import type { KerberosCredentials } from '../../sasl/kerberosLogin';
import { errorCode } from '../../util/errorText';
import type { JaasKey } from './jaasFile';
import { addFault, type SecurityInput } from './securityInput';

export const KERBEROS_LOGIN_MODULE = 'com.sun.security.auth.module.Krb5LoginModule';

const EXPECTED = 'useKeyTab=true with keyTab="…" and principal="…", or useTicketCache=true';

const NO_RENEWAL =
  'The Kerberos login has no keytab, so this client cannot renew its ticket, and new connections will fail once it has ' +
  'expired. Set useKeyTab=true and keyTab in Krb5LoginModule, or keep the ticket fresh with kinit or k5start.';

/** Reads the options of a Krb5LoginModule. If it reports faults, its result must not be used. */
export function kerberosCredentials(
  input: SecurityInput,
  setting: JaasKey,
  options: ReadonlyMap<string, string>,
): KerberosCredentials {
  const isOn = (name: string): boolean => options.get(name)?.toLowerCase() === 'true';
  const principal = options.get('principal');
  const keytab = (options.get('keyTab') ?? process.env['KRB5_CLIENT_KTNAME'])?.replace(/^file:/i, '');
  const problem = isOn('useKeyTab')
    ? keytabProblem(keytab)
    : 'it has no source of tickets, and cannot ask for a password';
  if (keytab !== undefined && problem === undefined) return { principal, keytab: resolve(keytab) };
  if (isOn('useTicketCache')) warnOfNoRenewal(input);
  else addFault(input, setting, `Krb5LoginModule: ${String(problem)}`, EXPECTED);
  return { principal, ticketCache: options.get('ticketCache') };
}

/** For a login from a ticket cache, which the Kerberos library renews only if the environment names a keytab. */
export function warnOfNoRenewal({ warnings }: SecurityInput): void {
  if (!process.env['KRB5_CLIENT_KTNAME'] && !warnings.includes(NO_RENEWAL)) warnings.push(NO_RENEWAL);
}

function keytabProblem(path: string | undefined): string | undefined {
  if (path === undefined) return 'keyTab is missing';
  // It would log in as the user of the process instead.
  if (process.platform === 'win32') return 'Windows cannot use a keytab';
  try {
    accessSync(path, constants.R_OK);
    return statSync(path).isFile() ? undefined : 'keyTab is not a file';
  } catch (error) {
    return `cannot read the file in keyTab (${String(errorCode(error))})`;
  }
}
