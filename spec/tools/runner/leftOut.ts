const BAR = '='.repeat(110);

/** A spec file that cannot run on this machine. */
export interface LeftOut {
  readonly name: string;
  /** What is missing, and how to install it. */
  readonly lack: string;
}

/** A conspicuous list of the spec files that were not run, with what they need. */
export function describeLeftOut(leftOut: readonly LeftOut[]): string {
  const files = `${leftOut.length} spec ${leftOut.length === 1 ? 'file' : 'files'}`;
  const lacks = [...new Set(leftOut.map(({ lack }) => lack))];
  const lines = lacks.flatMap((lack) => [
    ...leftOut.filter((one) => one.lack === lack).map(({ name }) => `  ${name}`),
    lack,
  ]);
  return ['', BAR, `LEFT OUT, since something is missing here: ${files}`, ...lines, BAR].join('\n');
}
