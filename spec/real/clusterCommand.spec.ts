import { spawn, type ChildProcessWithoutNullStreams } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { createInterface } from 'node:readline';

import { runCommand } from '../support/clients/runCommand';
import { isRunning } from '../support/cluster/isRunning';
import { ZookeeperAdmin } from '../support/cluster/ZookeeperAdmin';
import { keywords } from '../support/keywords';
import { Producer } from '../support/produce/Producer';
import { waitFor } from '../support/waitFor';

const ROOT = path.resolve(__dirname, '../..');

const CLI = path.join(ROOT, 'spec/support/cluster/cli.ts');

describe('npm run cluster', () => {
  interface Line {
    kafka: string;
    zookeeper: string | null;
    brokers: { id: number; host: string; port: number }[];
    directory: string;
    jvmPid: number;
  }

  async function start(...args: string[]): Promise<{ child: ChildProcessWithoutNullStreams; line: Line }> {
    const child = spawn(process.execPath, ['--import', 'tsx', CLI, ...args], { cwd: ROOT });
    const [text] = (await once(createInterface({ input: child.stdout }), 'line')) as [string];
    return { child, line: JSON.parse(text) as Line };
  }

  const gone = ({ jvmPid, directory }: Line): Promise<boolean> =>
    waitFor(() => !isRunning(jvmPid) && !existsSync(directory), {
      timeoutMs: 10_000,
      description: 'the end of the JVM and the removal of its folder',
    });

  it('prints the addresses of the cluster, and stops everything on SIGINT', async () => {
    const { child, line } = await start('--kafka', '0.8.2.2', '--brokers', '2', '--topic', 'clicks:4');
    expect(line).toMatchObject({ kafka: '0.8.2.2', brokers: [{ id: 1 }, { id: 2 }] });
    await using producer = new Producer({ brokers: line.brokers });
    await expect(producer.send('clicks', 3, [{ value: 'a' }])).resolves.toBe(0);
    await using zookeeper = await ZookeeperAdmin.connect(line.zookeeper ?? '');
    await expect(zookeeper.children('/brokers/ids')).resolves.toEqual(['1', '2']);

    child.kill('SIGINT');
    await expect(once(child, 'close')).resolves.toEqual([0, null]);

    await expect(gone(line)).resolves.toBe(true);
  });

  it('starts Kafka 4 without ZooKeeper', async () => {
    const { child, line } = await start('--kafka', '4.4.0', '--brokers', '2', '--topic', 'clicks:4');
    expect(line).toMatchObject({ kafka: '4.4.0', zookeeper: null, brokers: [{ id: 1 }, { id: 2 }] });
    await using producer = new Producer({ brokers: line.brokers, magic: 2 });
    for (const gzip of [false, true]) {
      await expect(producer.send('clicks', 3, [{ value: 'a' }, { value: 'b' }], { gzip })).resolves.toBe(
        gzip ? 2 : 0,
      );
    }
    await expect(producer.offset('clicks', 3)).resolves.toBe(4);
    child.kill('SIGINT');
    await expect(once(child, 'close')).resolves.toEqual([0, null]);
    await expect(gone(line)).resolves.toBe(true);
  });

  it('reports an error and fails if the JVM exits', async () => {
    const { child, line } = await start(
      '--kafka',
      '0.8.2.2',
      '--broker-property',
      'message.max.bytes=123456',
    );
    let errors = '';
    child.stderr.setEncoding('utf8').on('data', (text: string) => (errors += text));
    expect(readFileSync(path.join(line.directory, 'broker-1.properties'), 'utf8')).toMatch(
      /^message\.max\.bytes ?= ?123456$/m,
    );
    process.kill(line.jvmPid, 'SIGKILL');
    await expect(once(child, 'close')).resolves.toEqual([1, null]);
    expect(errors).toMatch(keywords('JVM … SIGKILL'));
    await expect(gone(line)).resolves.toBe(true);
  });

  it('fails with the reason if a broker cannot start', async () => {
    const args = ['--import', 'tsx', CLI, '--kafka', '3.9.1', '--broker-property', 'num.io.threads=many'];
    await expect(runCommand(process.execPath, args, { timeoutMs: 300_000 })).rejects.toThrow(
      keywords('ended with 1 … ConfigException … num.io.threads'),
    );
  });

  it('leaves no process or folder behind when it is killed', async () => {
    const { child, line } = await start('--kafka', '0.8.2.2');
    child.kill('SIGKILL');
    await expect(gone(line)).resolves.toBe(true);
  });
});
