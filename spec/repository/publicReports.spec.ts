import { readFileSync } from 'node:fs';
import path from 'node:path';

import { testNamesIn } from '../tools/mutations/testNames';

const read = (file: string): string => readFileSync(path.join(__dirname, '..', file), 'utf8');

const ENTRIES = read('publicReports.md')
  .split(/^- /m)
  .slice(1)
  .map((entry) => {
    const [title = '', ...tests] = entry.split(/\n +- /);
    return { title, tests };
  });

describe('the list of publicly reported faults', () => {
  it.each(ENTRIES)('names a report and existing tests: $title', ({ title, tests }) => {
    expect(title).toMatch(/#\d+/);
    expect(tests).not.toEqual([]);
    for (const line of tests) {
      const [, file = line, name] = /^`(.+?)`: `(.+)`$/m.exec(line) ?? [];
      expect(testNamesIn(read(`${file}.spec.ts`))).toContain(name);
    }
  });
});
