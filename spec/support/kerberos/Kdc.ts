import { existsSync } from 'node:fs';
import { mkdtemp, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';

import { runCommand } from '../clients/runCommand';
import { freePorts, startOnFreePorts } from '../cluster/freePorts';
import { LineProcess } from '../LineProcess';
import { waitFor } from '../waitFor';
import { installKerberos } from './installKerberos';
import { pathWithKdc, whatKerberosLacks } from './kerberosTools';

const REALM = 'EXAMPLE.COM';

/**
 * A shell script that creates a Kerberos realm and runs its KDC until stdin ends. On exit, it removes the folder given
 * in $1.
 */
const SERVE = `
  trap 'kill $!; wait; rm -rf "$1"' EXIT
  trap exit INT TERM
  kdb5_util create -s -r ${REALM} -P master-password || exit
  krb5kdc -n &
  read line`;

/**
 * An MIT Kerberos KDC on the loopback interface. While it runs, environment variables of this process are set so that
 * connectors use this KDC, find the npm package `kerberos`, and do not touch the user's own ticket cache.
 */
export class Kdc {
  readonly #folder: string;
  readonly #process: LineProcess;
  readonly #environmentBefore = new Map<string, string | undefined>();

  private constructor(folder: string, modules: string) {
    this.#folder = folder;
    const args = [...this.#toolEnvironment, 'sh', '-c', SERVE, 'sh', folder];
    this.#process = new LineProcess({ command: 'env', args, onLine: () => false });
    const environment = {
      KRB5_CONFIG: this.#pathOf('krb5.conf'),
      KRB5CCNAME: this.#pathOf('default.tickets'),
      NODE_PATH: modules,
    };
    for (const name of Object.keys(environment)) this.#environmentBefore.set(name, process.env[name]);
    Object.assign(process.env, environment);
  }

  static async start(): Promise<Kdc> {
    const lack = whatKerberosLacks();
    if (lack !== null) throw new Error(lack);
    const modules = await installKerberos();
    return startOnFreePorts(async () => {
      const folder = await mkdtemp(path.join(tmpdir(), 'kdc-'));
      const [port = 0] = await freePorts(1);
      await writeFile(path.join(folder, 'krb5.conf'), clientProfile(port));
      await writeFile(path.join(folder, 'kdc.conf'), kdcProfile(port, folder));
      const kdc = new Kdc(folder, modules);
      try {
        await waitFor(() => kdc.log.includes('commencing operation'), {
          description: 'the start of the KDC',
          details: () => kdc.log,
        });
        return kdc;
      } catch (error) {
        await kdc.stop();
        throw error;
      }
    });
  }

  /** The command-line flag that makes a JVM use this KDC. */
  get jvmFlag(): string {
    return `-Djava.security.krb5.conf=${this.#pathOf('krb5.conf')}`;
  }

  /** The end of the KDC's log, which has a line for each ticket that was issued. */
  get log(): string {
    return this.#process.logTail(Infinity);
  }

  /** Returns the path of a principal's keytab. The first call creates the principal and the keytab. */
  async keytab(name: string): Promise<string> {
    const keytab = this.#pathOf(`${name}.keytab`);
    if (!existsSync(keytab)) {
      await this.administer('addprinc', '-randkey', name);
      await this.administer('ktadd', '-k', keytab, name);
    }
    return keytab;
  }

  /** Returns a JAAS entry with which a server or a client logs in as the principal `name`, using its keytab. */
  async loginModule(name: string): Promise<string> {
    const options = `useKeyTab=true storeKey=true keyTab="${await this.keytab(name)}" principal="${name}@${REALM}"`;
    return `com.sun.security.auth.module.Krb5LoginModule required ${options};`;
  }

  /** Runs kinit for the principal `name`, and returns the path of the resulting ticket cache. */
  async ticketCache(name: string): Promise<string> {
    const cache = this.#pathOf(`${name}.tickets`);
    await this.#run('kinit', '-k', '-t', await this.keytab(name), '-c', cache, name);
    return cache;
  }

  /** Runs a command of kadmin. */
  administer(...command: string[]): Promise<void> {
    return this.#run('kadmin.local', ...command);
  }

  /** Writes a temporary file and returns its path. The file is removed when the KDC stops. */
  async file(name: string, text: string): Promise<string> {
    await writeFile(this.#pathOf(name), text);
    return this.#pathOf(name);
  }

  async stop(): Promise<void> {
    for (const [name, value] of this.#environmentBefore) {
      if (value === undefined) Reflect.deleteProperty(process.env, name);
      else process.env[name] = value;
    }
    await this.#process.stop();
  }

  get #toolEnvironment(): string[] {
    return [
      `PATH=${pathWithKdc()}`,
      `KRB5_CONFIG=${this.#pathOf('krb5.conf')}`,
      `KRB5_KDC_PROFILE=${this.#pathOf('kdc.conf')}`,
      'LC_ALL=C',
    ];
  }

  async #run(...command: string[]): Promise<void> {
    await runCommand('env', [...this.#toolEnvironment, ...command]);
  }

  #pathOf(name: string): string {
    return path.join(this.#folder, name.replaceAll('/', '-'));
  }
}

/**
 * Returns the text of a krb5.conf that makes clients use the KDC at 127.0.0.1:`port`, over TCP and without DNS lookups.
 */
export function clientProfile(port: number): string {
  return `[libdefaults]
  default_realm = ${REALM}
  dns_lookup_kdc = false
  dns_lookup_realm = false
  dns_canonicalize_hostname = false
  qualify_shortname = ""
  rdns = false
  udp_preference_limit = 1
[realms]
  ${REALM} = {
    kdc = 127.0.0.1:${port}
  }
`;
}

function kdcProfile(port: number, folder: string): string {
  return `[kdcdefaults]
  kdc_listen = 127.0.0.1:${port}
  kdc_tcp_listen = 127.0.0.1:${port}
[realms]
  ${REALM} = {
    database_name = ${folder}/principals
    key_stash_file = ${folder}/stash
  }
[logging]
  kdc = STDERR
`;
}
