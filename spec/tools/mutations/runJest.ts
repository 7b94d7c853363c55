import { spawn } from 'node:child_process';
import { readFile, rm } from 'node:fs/promises';
import path from 'node:path';

/** The timeout for the whole jest process. It is longer than any test takes. */
const LIMIT_MS = 1_800_000;
/**
 * The timeout for each test. It is needed because some faults make a test hang, and it must be long enough for every
 * test to pass on the unchanged code.
 */
const TEST_LIMIT_MS = 180_000;

interface JestReport {
  readonly testResults: readonly {
    readonly assertionResults: readonly {
      readonly fullName: string;
      readonly status: string;
      readonly failureMessages: readonly string[];
    }[];
  }[];
}

export interface TestResult {
  readonly status: string;
  /** The first lines of the test's first failure message, or '' if the test did not fail. */
  readonly failure: string;
}

/** Runs tests of one spec file. Returns their results by full name, or none if the file cannot be loaded. */
export async function runJest(
  folder: string,
  file: string,
  tests: ReadonlySet<string>,
): Promise<Map<string, TestResult>> {
  const report = path.join(folder, 'report.json');
  await rm(report, { force: true });
  const pattern = `^(${[...tests].map((test) => test.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&')).join('|')})$`;
  const child = spawn(
    process.execPath,
    [
      path.join(folder, 'node_modules/jest/bin/jest.js'),
      ...['--runInBand', '--forceExit', '--json', `--outputFile=${report}`],
      `--testTimeout=${TEST_LIMIT_MS}`,
      `--testNamePattern=${pattern}`,
      ...['--runTestsByPath', path.join(folder, 'spec', file)],
    ],
    { cwd: folder, stdio: 'ignore' },
  );
  const timer = setTimeout(() => child.kill('SIGKILL'), LIMIT_MS);
  await new Promise((resolve) => child.on('close', resolve));
  clearTimeout(timer);
  const results = new Map<string, TestResult>();
  const { testResults } = JSON.parse(await readFile(report, 'utf8')) as JestReport;
  for (const { fullName, status, failureMessages } of testResults.flatMap((file) => file.assertionResults)) {
    if (tests.has(fullName)) results.set(fullName, { status, failure: shortened(failureMessages[0] ?? '') });
  }
  return results;
}

/** Returns the first 12 lines of a failure message, without colours and the stack trace. */
function shortened(message: string): string {
  // eslint-disable-next-line no-control-regex
  const plain = message.replace(/\u001b\[\d+m/g, '');
  const lines = plain.split('\n').filter((line) => line.trim() !== '' && !/^\s+at /.test(line));
  return lines.slice(0, 12).join('\n');
}
