import { parseZookeeperAuth } from '../../../lib/config/zookeeperAuth';
import { connectorErrorOf } from '../../support/connectorErrorOf';
import { problemsOf, resolve } from './support/securitySettings';

describe('zookeeper.auth', () => {
  it.each([
    ['digest:alice:secret', 'alice:secret'],
    ['digest:alice:se:cr:et', 'alice:se:cr:et'],
    ['digest:alice::', 'alice::'],
    ['digest:ä: ', 'ä: '],
  ])('is sent to ZooKeeper without its scheme: %j', (text, auth) => {
    const parsed = parseZookeeperAuth(text);
    expect(parsed.scheme).toBe('digest');
    expect(parsed.auth.toString('utf8')).toBe(auth);
  });

  it.each([
    ['', 'it is empty'],
    ['alice:secret', 'does not start with "digest:"'],
    ['sasl:alice:secret', 'does not start with "digest:"'],
    ['Digest:alice:secret', 'does not start with "digest:"'],
    ['digest', 'does not consist of three parts'],
    ['digest:alice', 'does not consist of three parts'],
    ['digest::secret', 'the user is empty'],
    ['digest:alice:', 'the password is empty'],
    ['digest:alice:secret\n', 'it contains a line break'],
  ])('refuses %j without showing any part of it', (text, why) => {
    const error = connectorErrorOf(() => parseZookeeperAuth(text));
    expect(error.context.faults).toEqual([expect.stringContaining(why)]);
    expect(error.message).not.toMatch(/alice|secret|sasl/);
  });
});

describe.each(['zookeeper.ssl.truststore.location', 'zookeeper.ssl.keystore.location'])(
  'zookeeper.auth with %s',
  (store) => {
    const settings = { 'zookeeper.auth': 'digest:alice:secret', [store]: '/etc/zookeeper/store.jks' };

    it('is refused if zookeeper.ssl.client.enable is missing', () => {
      expect(problemsOf(settings)).toEqual([
        expect.stringMatching(/^zookeeper.ssl.client.enable: is missing.*unencrypted/),
      ]);
    });

    it.each([
      ['TLS is turned off on purpose', { 'zookeeper.ssl.client.enable': 'false' }],
      ['the store is left blank', { [store]: ' ' }],
    ])('is accepted if %s', (_, others) => {
      expect(resolve({ ...settings, ...others }).zookeeper.tls).toBeUndefined();
    });
  },
);
