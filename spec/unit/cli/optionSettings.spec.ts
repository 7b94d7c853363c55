import { withOptionNames } from '../../../lib/cli/optionSettings';

it.each([
  ['bootstrap.servers: is wrong', 'bootstrap.servers (--bootstrap-server): is wrong'],
  [
    'zookeeper.connect has the wrong chroot; or set bootstrap.servers',
    'zookeeper.connect (--zookeeper) has the wrong chroot; or set bootstrap.servers (--bootstrap-server)',
  ],
  [
    'Check zookeeper.connect. Give zookeeper.connect a chroot',
    'Check zookeeper.connect (--zookeeper). Give zookeeper.connect a chroot',
  ],
])('withOptionNames adds the command-line option once per setting in: %s', (error, expected) => {
  expect(withOptionNames(error)).toBe(expected);
});

it.each([
  'set zookeeper.connect (--zookeeper)',
  'raise zookeeper.connection.timeout.ms',
  'group "bootstrap.servers" was not found',
  '/consumers/zookeeper.connect is malformed',
  'topic bootstrap.servers.log has no leader',
])('withOptionNames does not change: %s', (error) => {
  expect(withOptionNames(error)).toBe(error);
});
