import path from 'node:path';

import { isInPath } from '../cluster/javaTools';

/** For the KDC, and for compiling the npm package `kerberos`. */
const TOOLS = ['krb5kdc', 'kdb5_util', 'kadmin.local', 'kinit', 'krb5-config', 'c++', 'make', 'python3'];
const PACKAGES = 'krb5-kdc krb5-admin-server krb5-user libkrb5-dev build-essential python3';

/** The programs of the KDC are in a folder that only root has in PATH. */
export function pathWithKdc(env: NodeJS.ProcessEnv = process.env): string {
  return [env['PATH'], '/usr/sbin'].join(path.delimiter);
}

/** What specs with Kerberos lack on this machine, and how to install it; null if nothing is missing. */
export function whatKerberosLacks(env: NodeJS.ProcessEnv = process.env): string | null {
  const missing = TOOLS.find((tool) => !isInPath(tool, { PATH: pathWithKdc(env) }));
  if (missing === undefined) return null;
  return `"${missing}" is not in PATH. Install MIT Kerberos and a compiler, e.g. "apt-get install ${PACKAGES}".`;
}
