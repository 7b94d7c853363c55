import { parseConnectString } from '../../../lib/zookeeper/connectString';
import { connectorErrorOf } from '../../support/connectorErrorOf';

describe('parseConnectString', () => {
  it.each([
    ['h1:2181', 'h1:2181', ''],
    ['h1', 'h1:2181', ''],
    ['h1:1,h2:2,h3', 'h1:1,h2:2,h3:2181', ''],
    [' h1:1 , h2:2\t,h3 ', 'h1:1,h2:2,h3:2181', ''],
    ['h1:1,h2:2/kafka', 'h1:1,h2:2', '/kafka'],
    ['h1:1 , h2:2 /kafka/a-b ', 'h1:1,h2:2', '/kafka/a-b'],
    ['[::1], h2,[fe80::1%eth0]:3/kafka', '[::1]:2181,h2:2181,[fe80::1%eth0]:3', '/kafka'],
    ['h1/', 'h1:2181', ''],
    ['h1/a@b', 'h1:2181', '/a@b'],
    ['h1/kafka/', 'h1:2181', '/kafka'],
    ['h1/.kafka/..a', 'h1:2181', '/.kafka/..a'],
    ['10.0.0.1:2181,zoo_1.example-x:65535', '10.0.0.1:2181,zoo_1.example-x:65535', ''],
  ])('reads %j', (text, hosts, chroot) => {
    expect(parseConnectString(text)).toMatchObject({ hosts, chroot });
  });

  it('returns the individual servers', () => {
    expect(parseConnectString('h1:1,h2,[::1]:3').servers).toEqual([
      { host: 'h1', port: 1 },
      { host: 'h2', port: 2181 },
      { host: '::1', port: 3 },
    ]);
  });

  it.each([
    ['h1:2181/kafka,h2:2181/kafka', 'once, after the last server: "h1:2181,h2:2181/kafka"'],
    ['h1:1/a, h2:1', 'once, after the last server: "h1:1,h2:1/a"'],
    ['[h1]:2181', 'IPv6'],
    ['[::1', 'IPv6'],
    ['[::1]2181', 'IPv6'],
    ['[::1]:0', 'port "0"'],
    ['::1', 'IPv6'],
    ['h1:1,fe80::1:2181', 'IPv6'],
    ['h1:', 'port ""'],
    ['h1:0', 'port "0"'],
    ['h1:65536', 'port "65536"'],
    ['h1:-1', 'port "-1"'],
    ['h1:2181x', 'port "2181x"'],
    ['h1:1e3', 'port "1e3"'],
    [':2181', 'no host name'],
    ['', 'empty'],
    ['  ', 'empty'],
    [',', 'missing'],
    ['h1,,h2', 'missing'],
    ['h1,', 'missing'],
    ['/kafka', 'missing'],
    ['h1;h2', 'separate servers with commas'],
    ['h1 h2', 'separate servers with commas'],
    ['zk://h1:2181/kafka', 'scheme'],
    ['alice:x@h1:2181/kafka', 'a user before an "@" (hidden); set credentials in zookeeper.auth instead'],
    ['zk://alice@h1:2181', 'a user before an "@" (hidden)'],
    ['alice:x/y@h1:2181', 'the reason is hidden'],
    ['h1:1/a@b,h2:1/a@b', 'once, after the last server'],
    ['h1//kafka', 'two slashes'],
    ['h1/kafka//a', 'two slashes'],
    ['h1/kafka//', 'two slashes'],
    ['h1/.', 'paths are absolute'],
    ['h1/a/../b', 'paths are absolute'],
    ['h1/a\u0000b', 'does not allow in a path'],
    ['h1/a\u0085b', 'does not allow in a path'],
    ['h1\u0000', 'not allowed in a host name'],
  ])('rejects %j with the reason', (text, why) => {
    const error = connectorErrorOf(() => parseConnectString(text));
    expect(error.code).toBe('CONFIG_INVALID');
    expect(error.message).toContain(why);
    expect(error.message).toContain('zookeeper.connect');
    expect(error.context.faults).toHaveLength(1);
  });
});
