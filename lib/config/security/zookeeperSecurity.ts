import { digestMd5Login } from '../../security/sasl/digestMd5Login';
import { kerberosLogin } from '../../security/sasl/kerberosLogin';
import type { SaslLogin } from '../../security/sasl/SaslExchange';
import type { ZookeeperSecurity } from '../../zookeeper/sessionTypes';
import { hasJavaRules } from '../memberKinds';
import { ZOOKEEPER_SETTINGS } from '../settings/zookeeperSettings';
import { expectedText } from '../settingText';
import { JAAS_FILE, jaasSection } from './jaasFile';
import type { JaasEntry } from './jaasSyntax';
import { KERBEROS_LOGIN_MODULE, kerberosCredentials } from './kerberosCredentials';
import { addProblem, isRefused, warnNoEffect, zookeeperTlsInput, type SecurityInput } from './securityInput';
import { tlsSettings } from './tlsContext';

export type { ZookeeperSecurity };

const DIGEST_LOGIN_MODULE = 'org.apache.zookeeper.server.auth.DigestLoginModule';

/**
 * Matches the login modules that provide a user name and password. ZooKeeper's Java client also accepts Kafka's Plain
 * and Scram modules, and many JAAS files rely on that.
 */
const PASSWORD_MODULE = /^org\.apache\.[\w.]+\.(Digest|Plain|Scram)LoginModule$/;

/** Builds the TLS and SASL settings for ZooKeeper. If it adds to `input.problems`, the result must not be used. */
export function zookeeperSecurity(input: SecurityInput): ZookeeperSecurity {
  if (input.kind === undefined || hasJavaRules(input.kind)) return {};
  const tls = input.valueOf('zookeeper.ssl.client.enable')
    ? tlsSettings(zookeeperTlsInput(input))
    : undefined;
  const entries = loginEntries(input);
  if (entries?.length === 0) checkOtherIdentity(input);
  return { tls, sasl: entries?.length ? loginOf(input, entries) : undefined };
}

/**
 * Returns the JAAS entries for ZooKeeper, or an empty list if no login is configured. Returns undefined if a problem
 * was reported, by this call or an earlier one.
 */
function loginEntries(input: SecurityInput): readonly JaasEntry[] | undefined {
  if (!input.isGiven(JAAS_FILE)) {
    const names = [
      'zookeeper.sasl.client',
      'zookeeper.sasl.clientconfig',
      'zookeeper.sasl.client.username',
    ] as const;
    const unused = names.filter((name) => input.isGiven(name) && input.valueOf(name));
    if (unused.length > 0) warnNoEffect(input, unused, `${JAAS_FILE} is missing`);
    return [];
  }
  if (input.valueOf('zookeeper.sasl.client') === false) return [];
  const section = input.valueOf('zookeeper.sasl.clientconfig');
  const hasBrokerLogin = input.valueOf('security.protocol')?.startsWith('SASL');
  const alternative = ', or zookeeper.sasl.client=false if ZooKeeper needs no login';
  const entries = section === undefined ? undefined : jaasSection(input, section, alternative);
  if (entries?.length !== 0) return entries;
  if (input.isGiven('zookeeper.sasl.clientconfig')) {
    addProblem(
      input,
      'zookeeper.sasl.clientconfig',
      'the JAAS file has no login in this section',
      `a section of the file in ${JAAS_FILE}`,
    );
    return undefined;
  }
  if (input.isGiven('zookeeper.sasl.client') && input.valueOf('zookeeper.sasl.client')) {
    addProblem(
      input,
      'zookeeper.sasl.client',
      'is true, but the JAAS file has no login in a section Client',
      `that section in ${JAAS_FILE}, or the name of another in zookeeper.sasl.clientconfig`,
    );
    return undefined;
  }
  if (hasBrokerLogin === false)
    warnNoEffect(
      input,
      [JAAS_FILE],
      'the file has no section Client, and security.protocol does not use SASL',
    );
  return entries;
}

function loginOf(input: SecurityInput, entries: readonly JaasEntry[]): SaslLogin | undefined {
  const kerberos = entries.find(({ module }) => module === KERBEROS_LOGIN_MODULE);
  if (kerberos) {
    const service = input.valueOf('zookeeper.sasl.client.username');
    const credentials = kerberosCredentials(input, JAAS_FILE, kerberos.options);
    return service === undefined ? undefined : kerberosLogin(service, credentials);
  }
  const options = entries.find(({ module }) => PASSWORD_MODULE.test(module))?.options;
  const [username, password] = [options?.get('username'), options?.get('password')];
  if (username && password) return digestMd5Login(username, password);
  const lacking = username ? 'password' : 'username';
  addProblem(
    input,
    JAAS_FILE,
    `the section for ZooKeeper has no ${options ? lacking : 'supported login module'}`,
    `${DIGEST_LOGIN_MODULE} with username and password, or ${KERBEROS_LOGIN_MODULE}`,
  );
  return undefined;
}

/**
 * Checks that `zookeeper.set.acl` can work for a client that has no SASL login. That setting restricts write access to
 * the client's own identity. Without SASL, the identity must come from `zookeeper.auth` or from a client certificate.
 */
function checkOtherIdentity(input: SecurityInput): void {
  if (!input.valueOf('zookeeper.set.acl') || isRefused(input, 'zookeeper.ssl.client.enable')) return;
  if (input.isGiven('zookeeper.auth') || input.isGiven('zookeeper.ssl.keystore.location')) return;
  addProblem(
    input,
    'zookeeper.set.acl',
    'is true, but zookeeper.auth is missing',
    `${expectedText(ZOOKEEPER_SETTINGS['zookeeper.auth'])} there, a login for ZooKeeper in ${JAAS_FILE}, or TLS with zookeeper.ssl.keystore.location`,
  );
}
