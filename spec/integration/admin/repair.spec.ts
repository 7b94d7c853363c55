import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';

import { AdminScene, HOUR_MS } from '../../support/AdminScene';
import { cluster, producer, useCluster, zookeeper } from '../../support/cluster/useCluster';
import { keywords } from '../../support/keywords';
import { columnsOf, containing, zkconsumer } from '../../support/zkconsumer';

useCluster({ kafka: '1.1.1' });

const folder = mkdtempSync(path.join(tmpdir(), 'offsets-'));
const file = path.join(folder, 'offsets.csv');
afterAll(() => rmSync(folder, { recursive: true }));

describe.each(['coordinator', 'zookeeper'] as const)('a %s group', (kind) => {
  it('gets offsets before its first start, and is not changed while it has a member', async () => {
    const scene = await AdminScene.create(kind);
    expect(await scene.run(`reset-offsets --topic ${scene.topic} --to-offset 9 --execute`)).toMatchObject({
      code: 0,
      stderr: containing('no offsets yet'),
    });
    await using member = await scene.join();
    await member.untilReceived(3);
    expect(member.messages.map(({ offset }) => offset)).toEqual([9, 9, 9]);

    writeFileSync(file, `${scene.topic},0,0`);
    const reset = 'reset-offsets --all-topics --to-earliest --execute';
    for (const command of [reset, `import-offsets --from-file ${file}`, 'delete-group']) {
      expect(await scene.run(command)).toEqual({ code: 1, stdout: '', stderr: containing('[GROUP_ACTIVE]') });
    }
    expect(await scene.stored()).toEqual([9, 9, 9]);
    await member.stop();
    expect(await scene.run(reset)).toMatchObject({ code: 0 });
    expect(await scene.stored()).toEqual([0, 0, 0]);
  });

  describe('is reset', () => {
    let scene: AdminScene;
    beforeAll(async () => {
      scene = await AdminScene.create(kind);
    });

    it.each([
      ['--all-topics --to-earliest', [0, 0, 0]],
      ['--topic TOPIC --to-latest', [10, 10, 10]],
      ['--topic TOPIC:0,2 --to-offset 7', [7, 5, 7]],
      ['--all-topics --to-offset 99', [10, 10, 10]],
      ['--all-topics --shift-by -3', [0, 2, 5]],
      ['--all-topics --shift-by 3', [5, 8, 10]],
      ['--all-topics --to-datetime TIME', [6, 6, 6]],
      ['--all-topics --by-duration PT3H30M', [7, 7, 7]],
      ['--all-topics --by-duration 1m', [10, 10, 10]],
      ['--from-file FILE', [1, 9, 8]],
      ['--from-file FILE --topic TOPIC:1', [2, 9, 8]],
    ])('by %s, but only with --execute', async (options, expected) => {
      await scene.commit([2, 5, 8]);
      writeFileSync(file, `${scene.topic},0,1\n${scene.topic},1,9\n`);
      const time = new Date(scene.nowMs - 4 * HOUR_MS).toISOString();
      const command = `reset-offsets ${options.replace('TOPIC', scene.topic).replace('TIME', time).replace('FILE', file)}`;
      const plan = await scene.run(command);
      expect(await scene.stored()).toEqual([2, 5, 8]);
      const changes = [2, 5, 8].flatMap((before, n) =>
        before === expected[n] ? [] : `${n} ${before} ${expected[n]}`,
      );
      expect(columnsOf(plan, 'PARTITION', 'CURRENT-OFFSET', 'NEW-OFFSET')).toEqual(changes);
      expect(await scene.run(`${command} --execute`)).toMatchObject({ code: 0, stdout: plan.stdout });
      expect(await scene.stored()).toEqual(expected);
    });
  });

  it.each(['export-offsets', 'export-offsets --json'])(
    'is restored from %s after it was deleted',
    async (command) => {
      const scene = await AdminScene.create(kind);
      await scene.commit([2, 5]);
      writeFileSync(file, (await scene.run(command)).stdout);
      expect(await scene.run('delete-group')).toMatchObject({ code: 0 });
      expect(await scene.run('describe')).toMatchObject({ code: 1, stderr: containing('[GROUP_NOT_FOUND]') });
      expect(await scene.run(`import-offsets --from-file ${file} --dry-run`)).toMatchObject({
        stderr: containing('Without --dry-run, this writes 2 offsets'),
      });
      expect(await scene.stored()).toEqual([-1, -1, -1]);
      expect(await scene.run(`import-offsets --from-file ${file}`)).toMatchObject({ code: 0 });
      expect(await scene.stored()).toEqual([2, 5, -1]);
    },
  );
});

describe('a group with different offsets in both stores', () => {
  let scene: AdminScene;
  const stored = (): Promise<number[][]> => Promise.all([scene.stored('zookeeper'), scene.stored('kafka')]);
  beforeEach(async () => {
    scene = await AdminScene.create();
    await scene.commit([4, 4, 4], 'zookeeper');
    await scene.commit([8, 8, 8], 'kafka');
  });

  it.each([
    ['--to-offset 1', 1],
    ['--shift-by -1 --offsets-storage zookeeper', 3],
  ])('is reset in both by %s, because the larger offset would win', async (target, offset) => {
    await scene.run(`reset-offsets --all-topics ${target} --execute`);
    expect((await stored()).flat()).toEqual(Array(6).fill(offset));
  });

  it('gets a warning about the offsets that the plan of one store does not show', async () => {
    const warningOf = async (offset: number): Promise<string> =>
      (await scene.run(`reset-offsets --all-topics --to-offset ${offset} --offsets-storage kafka`)).stderr;
    expect(await warningOf(1)).toMatch(keywords(`replace … zookeeper … ${scene.topic}/0`));
    expect(await warningOf(4)).not.toContain('also replace');
  });

  it('is neither exported nor shifted until a store is chosen', async () => {
    for (const command of ['export-offsets', 'reset-offsets --all-topics --shift-by 1']) {
      expect(await scene.run(command)).toEqual({
        code: 2,
        stdout: '',
        stderr: containing('--offsets-storage'),
      });
    }
    expect((await scene.run('export-offsets --offsets-storage kafka')).stdout).toBe(
      [0, 1, 2].map((n) => `${scene.topic},${n},8\n`).join(''),
    );
  });

  it.each([
    ['delete-group', -1],
    ['delete-group --offsets-storage zookeeper', 8],
  ])('loses its nodes, including stale ones, by %s', async (command, inKafka) => {
    await scene.write('ids/copied', '');
    expect(await scene.run(command)).toMatchObject({ code: 0 });
    expect(await zookeeper.exists(`/consumers/${scene.group}`)).toBe(false);
    expect(await scene.stored('kafka')).toEqual([inKafka, inKafka, inKafka]);
  });
});

it('copies offsets from ZooKeeper to Kafka', async () => {
  const scene = await AdminScene.create();
  await scene.commit([1, 2, 3]);
  writeFileSync(file, (await scene.run('export-offsets')).stdout);
  await scene.run(`import-offsets --from-file ${file} --offsets-storage kafka`);
  expect(await scene.stored('kafka')).toEqual([1, 2, 3]);
});

it('suggests removing a row of totals that it has taken for a topic', async () => {
  const scene = await AdminScene.create();
  const errorWith = async (topic: string): Promise<string> => {
    // The last row is not the sum of the others, so it cannot be skipped as a total.
    writeFileSync(file, `${scene.topic},0,1\n${scene.topic},1,2\n${topic},1,9\n`);
    const { code, stderr } = await scene.run(`import-offsets --from-file ${file}`);
    expect([code, stderr]).toEqual([1, containing(`"${topic}" does not exist`)]);
    return stderr;
  };
  expect(await errorWith('Total')).toMatch(keywords('row of totals … remove the row'));
  expect(await errorWith('ordres')).not.toContain('totals');
  expect(await scene.stored()).toEqual([-1, -1, -1]);
});

it('changes nothing if a part of the reset is impossible', async () => {
  const scene = await AdminScene.create();
  await scene.commit([5, 5]);
  await cluster.createTopic('timeless');
  await producer.send('timeless', 0, [{ value: 'format 0' }]);
  for (const [options, reason] of [
    ['--topic ordres --to-earliest', '"ordres" does not exist'],
    [`--topic ${scene.topic}:3 --to-earliest`, 'partitions 0 to 2'],
    ['--shift-by 1', `no offset to shift in ${scene.topic}/2`],
    ['--topic timeless --by-duration 1h', 'timeless/0 by its time: its messages have no timestamps'],
  ] as const) {
    const { code, stderr } = await scene.run(`reset-offsets --topic ${scene.topic} ${options} --execute`);
    expect(stderr).toContain(reason);
    expect(code).not.toBe(0);
  }
  expect(await scene.stored()).toEqual([5, 5, -1]);
});

it('does not take the name of a group for a path', async () => {
  const scene = await AdminScene.create();
  await scene.commit([1, 2, 3]);
  for (const group of [`${scene.group}/offsets`, `${scene.group}/`, '.', '..']) {
    expect(await zkconsumer(`delete-group ${scene.address} --group ${group}`)).toMatchObject({
      code: 1,
      stderr: containing('GROUP_NOT_FOUND'),
    });
    expect(
      await zkconsumer(
        `reset-offsets ${scene.address} --group ${group} -t ${scene.topic} --to-latest --execute`,
      ),
    ).toMatchObject({ code: 2 });
  }
  expect(await scene.stored()).toEqual([1, 2, 3]);
});
