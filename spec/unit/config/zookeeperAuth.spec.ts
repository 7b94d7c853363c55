import { parseZookeeperAuth } from '../../../lib/config/zookeeperAuth';
import { connectorErrorOf } from '../../support/connectorErrorOf';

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
