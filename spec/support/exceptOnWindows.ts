/**
 * Defines tests of something that Windows lacks. There they are left out rather than skipped, because a skipped test
 * fails the run.
 */
export function exceptOnWindows(defineTests: () => void): void {
  if (process.platform !== 'win32') defineTests();
}
