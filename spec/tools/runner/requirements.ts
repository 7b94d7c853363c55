import { whatChromiumLacks } from '../../browser/support/findChromium';
import { isInPath, whatJavaLacks } from '../../support/cluster/javaTools';
import { whatKerberosLacks } from '../../support/kerberos/kerberosTools';
import { whatPgBouncerLacks } from '../../real/support/pgBouncer';
import { whatPostgresLacks } from '../../real/support/Postgres';
import type { Run } from './plan';

const WITH_JAVA = /^(real|interop|differential)\//;
const WITHOUT_JAVA =
  /^(interop\/(kafkajs|kcat)\/group|interop\/promtool|differential\/clients\/(kafkajs|kcat))\./;
const WITH_GO = /^interop\/go\//;
const WITH_KCAT = /kcat|mixedClients/;
const WITH_KERBEROS = /^real\/.*kerberos/i;

export function usesJava({ file, clusters }: Run): boolean {
  return clusters === 'real' || (WITH_JAVA.test(file) && !WITHOUT_JAVA.test(file));
}

/** Returns a message that names a missing program that `run` needs and how to install it, or null if none is missing. */
export function whatLacks(run: Run): string | null {
  if (run.file.startsWith('browser/')) return whatChromiumLacks();
  if (WITH_KCAT.test(run.file) && !isInPath('kcat')) {
    return '"kcat" is not in PATH. Install it, e.g. "apt-get install kcat".';
  }
  if (run.file.includes('promtool') && !isInPath('promtool'))
    return '"promtool" is not in PATH. Install it, e.g. "apt-get install prometheus".';
  if (WITH_GO.test(run.file) && !isInPath('go'))
    return '"go" is not in PATH. Install the version in spec/support/go/go.mod.';
  if (!usesJava(run)) return null;
  if (run.file.startsWith('real/postgres'))
    return whatJavaLacks() ?? whatPostgresLacks() ?? whatPgBouncerLacks();
  return whatJavaLacks() ?? (WITH_KERBEROS.test(run.file) ? whatKerberosLacks() : null);
}
