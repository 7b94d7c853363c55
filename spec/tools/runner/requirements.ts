import { isInPath, whatJavaLacks } from '../../support/cluster/javaTools';
import { whatKerberosLacks } from '../../support/kerberos/kerberosTools';

/** What a spec file needs: only Node; a JDK with Maven, for JVM servers and clients; these and a KDC; or kcat. */
export type Requirement = 'node' | 'java' | 'kerberos' | 'kcat';

export function usesJava(requirement: Requirement): boolean {
  return requirement === 'java' || requirement === 'kerberos';
}

/** What is missing on this machine, and how to install it; null if nothing is missing. */
export function whatLacks(requirement: Requirement, env: NodeJS.ProcessEnv = process.env): string | null {
  switch (requirement) {
    case 'node':
      return null;
    case 'java':
      return whatJavaLacks(env);
    case 'kerberos':
      return whatJavaLacks(env) ?? whatKerberosLacks(env);
    case 'kcat':
      return isInPath('kcat', env) ? null : '"kcat" is not in PATH. Install it, e.g. "apt-get install kcat".';
  }
}
