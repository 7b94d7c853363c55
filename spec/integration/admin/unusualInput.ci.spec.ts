import { spawn } from 'node:child_process';
import { once } from 'node:events';
import path from 'node:path';
import { text } from 'node:stream/consumers';

import { startCluster } from '../../support/cluster/startCluster';
import { CommandedGroup } from '../../support/group/CommandedGroup';
import { precompile } from '../../support/precompile';
import { exportedRows, zkconsumer } from '../../support/zkconsumer';

precompile('lib/cli/runCommandLine.ts');

it('import-offsets refuses a million unknown partitions within a heap of 512 MB', async () => {
  await using cluster = await startCluster({ topics: { t: 2 } });
  const node = [
    '--max-old-space-size=512',
    '--require',
    'tsx/cjs',
    path.resolve(__dirname, '../../../lib/cli/main.ts'),
  ];
  const command = `import-offsets -b ${cluster.bootstrapServers} --group g --dry-run --timeout 120000 --from-file -`;
  const child = spawn(process.execPath, [...node, ...command.split(' ')]);
  child.stdin.end(Array.from({ length: 1_000_000 }, (_, n) => `t,${n},1\n`).join(''));

  const [stderr] = await Promise.all([text(child.stderr), once(child, 'close')]);

  expect(stderr).toContain('t/2 does not exist');
  expect(child.exitCode).toBe(1);
});

it('export-offsets leaves out znodes that are no topic names, even while the brokers are down', async () => {
  await using cluster = await startCluster({ brokers: 1 });
  await using group = await CommandedGroup.on(cluster);
  await group.inZookeeper(async (zookeeper) => {
    for (const topic of ['t', '=1+1', 'other,t']) {
      await zookeeper.mkdirp(group.paths.offsetsOf(topic));
      await zookeeper.create(group.paths.offset(topic, 0), '7');
    }
  });
  await cluster.stopBroker(1);

  const printed = await zkconsumer(
    `export-offsets --zookeeper ${group.zookeeperConnect} -G g --offsets-storage zookeeper`,
  );

  expect(exportedRows(printed)).toBe('t,0,7\n');
  expect(printed.stdout).not.toMatch(/=1|other/);
  expect(printed.stderr).toContain('2 offsets are left out');
});

it("a line break in a group's name does not start a line of an error", async () => {
  await using cluster = await startCluster({ topics: { t: 1 } });
  const run = (line: string): ReturnType<typeof zkconsumer> =>
    zkconsumer([...line.split(' '), '--group', 'a/../b\nFORGED']);
  expect(
    await run(
      `reset-offsets -b ${cluster.bootstrapServers} --topic t --to-earliest --offsets-storage kafka --execute`,
    ),
  ).toMatchObject({ code: 0 });

  const { stderr } = await run(`migrate status --zookeeper ${cluster.zookeeperConnect}`);

  expect(stderr).toContain('b\\u000aFORGED');
  expect(stderr).not.toMatch(/^FORGED/m);
});
