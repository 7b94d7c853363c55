import { readFileSync } from 'node:fs';
import path from 'node:path';

import type { Counts, Failure } from './outcome';

const SPEC = path.resolve(__dirname, '../..');

/** The part of jest's JSON output (`--json`) that the runner uses. */
export interface JestResults {
  readonly numPassedTests: number;
  readonly numFailedTests: number;
  readonly numPendingTests: number;
  readonly numTodoTests: number;
  readonly testResults: readonly JestFileResult[];
}

interface JestFileResult {
  readonly name: string;
  readonly status: 'passed' | 'failed' | 'skipped' | 'pending' | 'focused';
  /** Why the file could not be run, or the errors of its tests. */
  readonly message: string;
  readonly assertionResults: readonly JestTestResult[];
}

interface JestTestResult {
  readonly fullName: string;
  readonly status: string;
  readonly failureMessages: readonly string[] | null;
}

/** Null if the file does not exist or is incomplete. */
export function readJestResults(file: string): JestResults | null {
  try {
    return JSON.parse(readFileSync(file, 'utf8')) as JestResults;
  } catch {
    return null;
  }
}

/** A file that failed without a failed test (it could not be loaded, or is empty) counts as one failure. */
export function jestCounts(results: JestResults): Counts {
  const failedFiles = results.testResults.filter(
    (file) => file.status === 'failed' && failedTests(file).length === 0,
  );
  return {
    passed: results.numPassedTests,
    failed: results.numFailedTests + failedFiles.length,
    skipped: results.numPendingTests + results.numTodoTests,
  };
}

/** All failed tests, and all files that failed without one. */
export function failuresIn(results: JestResults): Failure[] {
  return results.testResults.flatMap((result) => {
    const file = path.relative(SPEC, result.name);
    const failed = failedTests(result);
    if (failed.length === 0) {
      return result.status === 'failed' ? [{ file, title: 'the whole file', text: result.message }] : [];
    }
    return failed.map(({ fullName, failureMessages }) => {
      return { file, title: fullName, text: (failureMessages ?? []).join('\n') };
    });
  });
}

function failedTests(file: JestFileResult): JestTestResult[] {
  return file.assertionResults.filter(({ status }) => status === 'failed');
}
