import path from 'node:path';

import { isInPath } from '../cluster/javaTools';

/** The programs needed to run the KDC and to compile the npm package `kerberos`. */
const TOOLS = ['krb5kdc', 'kdb5_util', 'kadmin.local', 'kinit', 'krb5-config', 'c++', 'make', 'python3'];
const PACKAGES = 'krb5-kdc krb5-admin-server krb5-user libkrb5-dev build-essential python3';

/** Returns PATH with /usr/sbin added. The KDC's programs are in that folder, which only root has in PATH. */
export function pathWithKdc(env: NodeJS.ProcessEnv = process.env): string {
  return [env['PATH'], '/usr/sbin'].join(path.delimiter);
}

/**
 * If a program that the Kerberos specs need is missing, returns a message that names it and says how to install it.
 * Otherwise returns null.
 */
export function whatKerberosLacks(env: NodeJS.ProcessEnv = process.env): string | null {
  const missing = TOOLS.find((tool) => !isInPath(tool, { PATH: pathWithKdc(env) }));
  if (missing === undefined) return null;
  return `"${missing}" is not in PATH. Install MIT Kerberos and a compiler, e.g. "apt-get install ${PACKAGES}".`;
}
