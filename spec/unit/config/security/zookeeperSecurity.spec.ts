import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { inspect } from 'node:util';

import { resolveConfig, type ConfigResult } from '../../../../lib/config/resolveConfig';
import { connectorErrorOf } from '../../../support/connectorErrorOf';

const TLS = { 'zookeeper.ssl.client.enable': 'true' };
const SET_ACL = { 'zookeeper.set.acl': true };
const DIGEST = 'org.apache.zookeeper.server.auth.DigestLoginModule required';
const USER = 'username="app" password="SECRET"';

const folder = mkdtempSync(path.join(tmpdir(), 'jaas-'));
afterAll(() => rmSync(folder, { recursive: true }));

function jaas(entry: string, section = 'Client'): object {
  const file = path.join(folder, 'jaas.conf');
  writeFileSync(file, `${section} { ${entry}; };`);
  return { 'java.security.auth.login.config': file };
}

const resolve = (settings: object): ConfigResult =>
  resolveConfig({ 'zookeeper.connect': 'zk', 'group.id': 'g', ...settings });
const problemsOf = (settings: object): unknown => connectorErrorOf(() => resolve(settings)).context.faults;

describe('TLS to ZooKeeper', () => {
  it('checks host names, whatever is set for brokers', () => {
    const brokers = { 'security.protocol': 'SSL', 'ssl.endpoint.identification.algorithm': '' };
    const { zookeeper, warnings } = resolve({ ...TLS, ...brokers, 'zookeeper.clientCnxnSocket': 'Netty' });
    expect([zookeeper.tls?.checkHostName, warnings]).toEqual([true, []]);
  });

  it.each([undefined, '', 'false'])('is off with %j, and its settings then only cause a warning', (value) => {
    const { zookeeper, warnings } = resolve({
      'zookeeper.ssl.client.enable': value,
      'zookeeper.ssl.keystore.type': 'BCFKS',
    });
    expect(zookeeper.tls).toBeUndefined();
    expect(warnings).toEqual([expect.stringContaining('zookeeper.ssl.keystore.type has no effect')]);
  });

  it.each(['zookeeper.ssl.truststore.location', 'zookeeper.ssl.keystore.location'])(
    'names %s if its file is missing',
    (name) => {
      expect(problemsOf({ ...TLS, [name]: path.join(folder, 'missing') })).toEqual([
        expect.stringMatching(`^${name}: `),
      ]);
    },
  );
});

describe('the login for ZooKeeper', () => {
  it.each([
    [`${DIGEST} ${USER}`, 'DIGEST-MD5'],
    [`org.apache.kafka.common.security.plain.PlainLoginModule required ${USER}`, 'DIGEST-MD5'],
    ['com.sun.security.auth.module.Krb5LoginModule required useTicketCache=true', 'GSSAPI'],
  ])('with %s uses %s, and is enough for zookeeper.set.acl', (entry, mechanism) => {
    const result = resolve({ ...jaas(entry), ...SET_ACL });
    expect(result.zookeeper.sasl?.mechanism).toBe(mechanism);
    expect(inspect(result, { depth: null, showHidden: true })).not.toContain('SECRET');
  });

  it.each([
    [`${DIGEST} username="app"`, 'password'],
    [`${DIGEST} user_app="SECRET"`, 'username'],
    [`com.example.OwnLoginModule required ${USER}`, 'supported login module'],
  ])('is refused if %s has no %s', (entry, lacking) => {
    expect(problemsOf({ ...jaas(entry), ...SET_ACL })).toEqual([
      expect.stringContaining(`has no ${lacking};`),
    ]);
  });

  it('may come from another JAAS section, which must exist', () => {
    const file = jaas(`${DIGEST} ${USER}`, 'Other');
    expect(resolve(file).warnings).toEqual([expect.stringContaining('no section Client')]);
    expect(resolve({ ...file, 'zookeeper.sasl.clientconfig': 'Other' }).zookeeper.sasl).toBeDefined();
    expect(problemsOf({ ...file, 'zookeeper.sasl.clientconfig': 'Third' })).toEqual([
      expect.stringMatching(/^zookeeper.sasl.clientconfig: /),
    ]);
  });

  it('requires its JAAS section if zookeeper.sasl.client is set to true', () => {
    expect(problemsOf({ ...jaas(DIGEST, 'Other'), 'zookeeper.sasl.client': true })).toEqual([
      expect.stringMatching(/^zookeeper.sasl.client: is true/),
    ]);
  });

  it('suggests zookeeper.sasl.client=false if the JAAS file is missing', () => {
    expect(problemsOf({ 'java.security.auth.login.config': path.join(folder, 'missing') })).toEqual([
      expect.stringContaining('zookeeper.sasl.client=false'),
    ]);
  });

  it('can be turned off', () => {
    expect(resolve({ ...jaas(DIGEST), 'zookeeper.sasl.client': false }).zookeeper.sasl).toBeUndefined();
  });

  it('is not read in a coordinator group', () => {
    const coordinator = { 'group.membership': 'coordinator', 'bootstrap.servers': 'k:9092' };
    expect(resolve({ ...jaas(DIGEST), ...coordinator }).zookeeper).toEqual({});
  });
});

it('does not count a key store as an identity for zookeeper.set.acl while TLS is off', () => {
  const store = { 'zookeeper.ssl.client.enable': false, 'zookeeper.ssl.keystore.location': 'client.p12' };
  expect(problemsOf({ ...SET_ACL, ...store })).toEqual([expect.stringMatching(/^zookeeper.set.acl: /)]);
});
