import { Writable } from 'node:stream';

import type { EmbeddedCluster } from '../../../lib/testing';
import { startCluster } from '../../support/cluster/startCluster';
import { waitFor } from '../../support/waitFor';
import { containing, startZkconsumer, zkconsumer } from '../../support/zkconsumer';

describe.each(['zookeeper', 'coordinator'])('zkconsumer consume in a %s group', (kind) => {
  let cluster: EmbeddedCluster;
  let consume: string;

  beforeEach(async () => {
    cluster = await startCluster({ kafka: '3.9', topics: { orders: 1, payments: 2 } });
    const address =
      kind === 'zookeeper' ? `--zookeeper ${cluster.zookeeperConnect}` : `-b ${cluster.bootstrapServers}`;
    consume = `consume ${address} --group debug --topic orders`;
    cluster.produce('orders', ['a', 'b', 'c']);
  });

  afterEach(() => cluster.stop());

  it('commits exactly the messages that -c has printed, of several topics', async () => {
    cluster.produce('payments', ['d', 'e', 'f']);
    const first = await zkconsumer(`${consume} --topic payments -c 4`);
    const rest = await zkconsumer(`${consume},payments -e`);
    expect([first.code, first.stdout.length, rest.code]).toEqual([0, 8, 0]);
    expect((first.stdout + rest.stdout).split('\n').sort().join('')).toBe('abcdef');
  });

  it('prints offsets with -O, and takes delimiters literally', async () => {
    expect(await zkconsumer(`${consume} -e -O -K | -D %`)).toMatchObject({ stdout: '0||a%1||b%2||c%' });
  });

  it('commits and leaves at Ctrl-C', async () => {
    const running = startZkconsumer(consume);
    await waitFor(() => running.stdout === 'a\nb\nc\n', { description: 'the messages' }).finally(() =>
      running.stop(),
    );
    expect(await running.exited).toBe(0);
    expect(await zkconsumer(`${consume} -e`)).toMatchObject({ code: 0, stdout: '' });
  });

  it.each([
    ['EPIPE', 0],
    ['ENOSPC', 1],
  ])('does not commit what it could not write (%s)', async (code, exitCode) => {
    const stdout = new Writable({
      write: (_data, _encoding, done) => done(Object.assign(new Error(code), { code })),
    });
    expect(await zkconsumer(consume, { stdout })).toMatchObject({ code: exitCode });
    expect(await zkconsumer(`${consume} -e`)).toMatchObject({ stdout: 'a\nb\nc\n' });
  });

  it.each([
    [true, '\\u001b[2J\tx'],
    [false, '\u001b[2J\tx'],
  ])('escapes messages only for a terminal (%s)', async (isTTY, text) => {
    cluster.produce('orders', ['\u001b[2J\tx']);
    expect(await zkconsumer(`${consume} -e`, { isTTY })).toMatchObject({
      stdout: containing(`c\n${text}\n`),
    });
  });
});
