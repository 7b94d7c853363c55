import type { ExampleProcess } from '../../../examples/demo/ExampleProcess';
import { precompile } from '../../support/precompile';
import { ended, running, start, until } from '../support/examplePrograms';

/** Waits for the demo's end or its last line. Only silence has a limit, because a busy machine stretches every step. */
async function follow(run: ExampleProcess): Promise<void> {
  while (!run.hasExited && !run.stdout.at(-1)?.endsWith('Ctrl-C ends the demo.')) {
    const { length } = run.stdout;
    await until('the next line', () => run.hasExited || run.stdout.length > length);
  }
}

async function demo(
  ...args: string[]
): Promise<{ code: number | string; stdout: string[]; stderr: string[] }> {
  const run = start('demo.ts', ...args);
  await follow(run);
  return { code: await ended(run), stdout: run.stdout, stderr: run.stderr };
}

precompile('examples/demo/Shop');

// With SIGKILL, it could not stop its members.
afterEach(() => Promise.all(running.splice(0).map((run) => run.end('SIGTERM'))));

describe('the demo', () => {
  it('takes a group through all steps of a migration with --migrate, and delivers each message once', async () => {
    const { code, stdout, stderr } = await demo('--migrate');
    expect({ code, stderr }).toEqual({ code: 0, stderr: [] });
    expect(stdout.filter((line) => /^\d\. /.test(line))).toEqual([
      '1. Three members share the group "demo" in ZooKeeper',
      '2. status: is the group ready?',
      '3. switch: the running group moves to the coordinator',
      '4. member-old comes back by mistake',
      '5. back: the group returns to ZooKeeper',
      '6. switch again, and finish',
      '7. ZooKeeper is turned off, and both members restart',
      '8. The producer stops: has every message arrived once?',
    ]);
    expect(stdout.join('\n')).toMatch(/produced ([1-9]\d*), received \1: 0 lost, 0 repeated/);
  });

  it('serves the page with --page, until Ctrl-C', async () => {
    const run = start('demo.ts', '--page');
    await follow(run);
    expect(run.stderr).toEqual([]);
    const [, url = ''] = /^Open (\S+)$/m.exec(run.stdout.join('\n')) ?? [];
    expect(await (await fetch(url)).text()).toContain('<title>');
    void run.end('SIGINT');
    expect(await ended(run)).toBe(130);
  });

  it('explains its options with --help', async () => {
    const { code, stdout, stderr } = await demo('--help');
    expect({ code, stderr }).toEqual({ code: 0, stderr: [] });
    expect(stdout).toContainEqual(expect.stringContaining('npm run demo -- --migrate'));
  });

  it.each([
    ['--migrat', "Unknown option '--migrat'"],
    ['migrate', "Unexpected argument 'migrate'"],
  ])('refuses %s with exit code 2, and says what it takes', async (argument, says) => {
    const { code, stdout, stderr } = await demo(argument);
    expect({ code, stdout }).toEqual({ code: 2, stdout: [] });
    expect(stderr[0]).toContain(says);
    expect(stderr).toContainEqual(expect.stringContaining('npm run demo -- --migrate'));
  });
});
