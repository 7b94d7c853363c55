import path from 'node:path';

/** Prints what a spec has measured. The line names the spec file, because several of them run at once. */
export function report(text: string): void {
  const file = path.relative(path.join(__dirname, '..'), expect.getState().testPath ?? '');
  process.stdout.write(`# ${file}: ${text}\n`);
}
