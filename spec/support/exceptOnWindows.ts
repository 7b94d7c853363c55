/**
 * Defines tests of a feature that Windows lacks. On Windows, the tests are left out rather than skipped, because a
 * skipped test fails the run.
 */
export function exceptOnWindows(defineTests: () => void): void {
  if (process.platform !== 'win32') defineTests();
}
