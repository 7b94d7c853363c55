import { Writable } from 'node:stream';

import { startCluster } from '../../support/cluster/startCluster';
import { CommandedGroup } from '../../support/group/CommandedGroup';
import { zkconsumer } from '../../support/zkconsumer';

it.each([
  ['verify', 1],
  ['verify --json', 1],
  ['migrate status', 1],
  ['describe', 3],
  ['members', 0],
  ['describe --watch', 0],
  ['describe --watch --json', 0],
])('ends %s with %i if the pipe is closed', async (line, code) => {
  await using cluster = await startCluster();
  await using group = await CommandedGroup.on(cluster);
  await group.inZookeeper(async (zookeeper) => {
    await zookeeper.mkdirp(group.paths.offsetsOf('t'));
    await zookeeper.create(group.offset(0), 'no number');
  });
  const stdout = new Writable({
    write: (_data, _encoding, done) => done(Object.assign(new Error('closed'), { code: 'EPIPE' })),
  });
  const result = await zkconsumer(`${line} --zookeeper ${group.zookeeperConnect} -G g`, { stdout });
  expect(result.code).toBe(code);
  expect(result.stderr).not.toContain('closed');
});
