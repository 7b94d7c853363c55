import { copyFile, writeFile } from 'node:fs/promises';
import path from 'node:path';

import { transformSync } from 'esbuild';

import { bundleProgram } from '../../../real/support/bundleProgram';
import { runCommand } from '../../../support/clients/runCommand';
import { buildOnce } from '../../../support/cluster/buildOnce';
import { CACHE } from '../../../support/cluster/kafkaJars';
import { startCluster, type Started } from '../../../support/cluster/startCluster';
import { LineProcess } from '../../../support/LineProcess';
import { blocksOf } from '../../../support/pageCode';
import { WAIT_LIMIT_MS, waitFor, withDeadline } from '../../../support/waitFor';
import type { NestJob } from './nestProcess';

const ROOT = path.resolve(__dirname, '../../../..');
const LIMIT = { timeoutMs: 500_000 };
const ON_FAILURE = "retries: 0, onFailure: (_, error) => console.log('gave up: ' + error.message)";

/** The folder is inside the repository, so a program in it finds this Nest first, and then the connector's dependencies. */
function installNest(version: string): Promise<string> {
  return buildOnce(path.join(CACHE, 'nest', version), async (folder) => {
    const packages = ['common', 'core', 'microservices', 'platform-express'].map(
      (name) => `@nestjs/${name}@${version}`,
    );
    await runCommand(
      'npm',
      ['install', '--prefix', folder, '--ignore-scripts', '--no-audit', ...packages],
      LIMIT,
    );
  });
}

/** The guide's program, with more options for its transport. */
function microservice(options = ''): string {
  const [code = ''] = blocksOf('guide/recipes.md', 'NestJS');
  return code.replace('concurrency: 10', `$&, ${options}`);
}

function hybrid(options = ''): string {
  const [lines = ''] = blocksOf('guide/recipes.md', 'Hybrid applications');
  const code = microservice(options).replace(/app = await.*app\.listen\(\);/s, lines);
  expect(code).toContain('listen(3000)');
  return code.replace('3000', "0, '127.0.0.1'");
}

const inheritingHybrid = (options: string): string =>
  hybrid(options).replace('connectMicroservice({ strategy }', '$&, { inheritAppConfig: true }');

/** Tests the guide's program in a process of its own, on a release of Nest that it installs. */
export function describeNestProgram(version: string): void {
  describe(`the guide's program on Nest ${version}`, () => {
    let folder: string;
    let cluster: Started;
    const children: LineProcess[] = [];
    const lines: string[] = [];

    beforeAll(async () => {
      folder = await installNest(version);
      await copyFile(
        await bundleProgram(path.join(__dirname, 'nestProcess.ts')),
        path.join(folder, 'main.js'),
      );
    });
    beforeEach(async () => {
      lines.length = 0;
      cluster = await startCluster({ kafka: '4', topics: { orders: 1 } });
    });
    afterEach(async () => {
      await Promise.all(children.splice(0).map((child) => child.kill()));
      await cluster.stop();
    });

    function start(job: Omit<NestJob, 'settings'>, more: object = {}): LineProcess {
      const settings = {
        'bootstrap.servers': cluster.bootstrapServers,
        'auto.offset.reset': 'earliest',
        ...more,
      };
      const source = job.code.replace(/^import .*/gm, '').replace(/'bootstrap\.servers': .*/, '...settings,');
      const { code } = transformSync(source, { loader: 'ts' });
      const args = [path.join(folder, 'main.js'), JSON.stringify({ ...job, code, settings })];
      const child = new LineProcess({
        command: process.execPath,
        args,
        onLine: (line) => lines.push(line) > 0,
      });
      children.push(child);
      return child;
    }

    const endOf = (child: LineProcess): Promise<string> =>
      withDeadline(child.exited, 3 * WAIT_LIMIT_MS, 'the exit');
    const committed = (): number | undefined =>
      cluster.committedOffsets('billing-server').get('orders')?.get(0)?.offset;

    async function stopWhileWaiting(child: LineProcess): Promise<string> {
      await waitFor(() => lines.includes('waiting'), {
        description: 'a waiting handler or provider',
        details: () => child.logTail(),
        timeoutMs: 3 * WAIT_LIMIT_MS,
      });
      process.kill(child.pid, 'SIGTERM');
      return endOf(child);
    }

    it('has a transport that compiles', async () => {
      await copyFile(path.join(ROOT, 'examples/nestTransport.ts'), path.join(folder, 'nestTransport.ts'));
      const config = {
        extends: path.join(ROOT, 'tsconfig.json'),
        include: ['nestTransport.ts', path.join(ROOT, 'lib/**/*.d.ts')],
      };
      await writeFile(path.join(folder, 'tsconfig.json'), JSON.stringify(config));
      const { stdout } = await runCommand('npx', ['tsc', '-p', folder, '--listFiles'], LIMIT);
      expect(stdout).toContain(`${version}/node_modules/@nestjs/microservices/`);
    });

    it.each([
      ['a microservice', microservice],
      ['a hybrid application with inheritAppConfig', inheritingHybrid],
    ])(
      'asks the filters of %s, keeps other errors, and stops reading before the providers close',
      async (_, codeWith) => {
        cluster.produce('orders', ['good', 'invalid', 'throws', 'emits an error', 'slow', 'later']);
        expect(await stopWhileWaiting(start({ code: codeWith(ON_FAILURE) }))).toBe('exit code 0');
        expect(lines).toEqual([
          'stored good',
          'filtered: out of range',
          'gave up: sold out',
          'gave up: not in stock',
          'waiting',
          'stored slow',
          'the database closes',
        ]);
        expect(committed()).toBe(5);
      },
    );

    it.each([
      ['with its listener', '$&', ['stored good', 'the database closes']],
      ['without its listener', '', ['stored good']],
    ])('logs the error of a loop, commits and exits, %s', async (_, listener, expected) => {
      cluster.produce('orders', ['good', 'throws']);
      const child = start({ code: microservice('retries: 0').replace(/strategy\.on\(.*/, listener) });
      expect([await endOf(child), lines, committed()]).toEqual(['exit code 1', expected, 1]);
      expect(child.logTail()).toMatch(/^Error: sold out/m);
    });

    it('keeps the global filters of a hybrid application away from messages', async () => {
      cluster.produce('orders', ['invalid', 'slow']);
      expect(await stopWhileWaiting(start({ code: hybrid(ON_FAILURE) }))).toBe('exit code 0');
      expect(lines).toEqual(['gave up: out of range', 'waiting', 'stored slow', 'the database closes']);
    });

    it.each([
      ['a microservice', microservice],
      ['a hybrid application', hybrid],
    ])('stops cleanly while %s starts', async (_, codeWith) => {
      const child = start({ code: codeWith(), flaw: 'a slow start' });
      expect(await stopWhileWaiting(child)).toBe('exit code 0');
      expect(lines).toEqual(['waiting', 'the database is open', 'the database closes']);
      expect(child.logTail()).not.toContain('Error');
    });

    it('exits on SIGTERM although a handler and a provider hang', async () => {
      cluster.produce('orders', ['good', 'hangs']);
      const code = microservice(ON_FAILURE).replace('10_000', '100');
      const child = start({ code, flaw: 'a provider that hangs' }, { 'rebalance.drain.timeout.ms': 100 });
      expect([await stopWhileWaiting(child), committed()]).toEqual(['exit code 1', 1]);
      expect(child.logTail()).toContain('the application has not closed');
    });

    it('refuses a regex pattern, and exits', async () => {
      const child = start({ code: microservice(), flaw: 'a regex pattern' });
      expect(await endOf(child)).toBe('exit code 1');
      expect(child.logTail()).toContain('@EventPattern(/^orders/i) is a regular expression');
    });
  });
}
