import { ExampleProcess } from '../../../examples/demo/ExampleProcess';
import { waitFor, withDeadline } from '../../support/waitFor';

/** Longer than the limit of any step, whose error says more. */
const LIMIT_MS = 110_000;

async function demo(
  ...args: string[]
): Promise<{ code: number | string; stdout: string[]; stderr: string[] }> {
  const run = new ExampleProcess('demo.ts', args);
  try {
    const code = await withDeadline(run.exited, LIMIT_MS, 'end of the demo');
    return { code, stdout: run.stdout, stderr: run.stderr };
  } finally {
    // With SIGKILL, it could not stop its members.
    await run.end('SIGTERM');
  }
}

describe('the demo', () => {
  it(
    'takes a group through all steps of a migration with --migrate, and delivers each message once',
    async () => {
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
    },
    LIMIT_MS + 10_000,
  );

  it(
    'serves the page with --page, until Ctrl-C',
    async () => {
      const run = new ExampleProcess('demo.ts', ['--page']);
      try {
        await waitFor(() => run.hasExited || run.stdout.at(-1)?.endsWith('Ctrl-C ends the demo.'), {
          description: 'the last claim',
          timeoutMs: LIMIT_MS,
        });
        expect(run.stderr).toEqual([]);
        const [, url = ''] = /^Open (\S+)$/m.exec(run.stdout.join('\n')) ?? [];
        expect(await (await fetch(url)).text()).toContain('<title>');
        expect(await withDeadline(run.end('SIGINT'), LIMIT_MS, 'end of the demo')).toBe(130);
      } finally {
        await run.end('SIGKILL');
      }
    },
    LIMIT_MS + 10_000,
  );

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
