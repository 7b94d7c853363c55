import { existsSync, readFileSync } from 'node:fs';
import path from 'node:path';

import { PLANTED_BUGS } from '../checkers/support/plantedBugs';
import { edited, timesIn } from '../tools/mutations/mutation';
import { MUTATIONS } from '../tools/mutations/mutations';
import { testNamesIn } from '../tools/mutations/testNames';
import { tierOf } from '../tools/runner/tiers';
import { DEFECTS } from '../tools/schedules/command/defects';

const ROOT = path.resolve(__dirname, '../..');
const read = (file: string): string => readFileSync(path.join(ROOT, file), 'utf8');

/** The seeds that find the planted defects, and the spec that shows it. */
const SCHEDULES = [
  'integration/schedules.spec.ts',
  'integration/schedules.moreSeeds.ci.spec.ts',
  'checkers/schedules.plantedDefects.spec.ts',
];

const EDITS = [...MUTATIONS, ...PLANTED_BUGS, ...DEFECTS.map(({ name, edits }) => ({ fault: name, edits }))];

/** Matches the names of the tests in a spec file. "%s" stands for any text. */
function titlesIn(text: string): RegExp[] {
  return testNamesIn(text).map((title) => {
    const parts = title.split('%s').map((part) => part.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&'));
    return new RegExp(`(^| )${parts.join('.*')}$`);
  });
}

describe('the list of mutations', () => {
  it('contains each fault once', () => {
    const faults = MUTATIONS.map(({ fault }) => fault);
    expect(faults).toEqual([...new Set(faults)]);
  });

  it.each(EDITS)('replaces a text that occurs exactly once in the code: $fault', ({ edits }) => {
    const texts = new Map<string, string>();
    for (const edit of edits) {
      const text = texts.get(edit.file) ?? read(edit.file);
      expect({ ...edit, times: timesIn(text, edit.find) }).toEqual({ ...edit, times: 1 });
      texts.set(edit.file, edited(text, edit));
    }
    for (const [file, text] of texts) expect(text).not.toBe(read(file));
  });

  it.each(MUTATIONS)('names an existing test: $fault', ({ spec: { file, test } }) => {
    expect(titlesIn(read(`spec/${file}`)).some((title) => title.test(test))).toBe(true);
  });

  it('names only specs that CI runs, and so do the planted defects', () => {
    const files = [...MUTATIONS.map(({ spec }) => spec.file), ...SCHEDULES];
    expect(files.filter((file) => !existsSync(path.join(ROOT, 'spec', file)))).toEqual([]);
    expect(files.filter((file) => tierOf(file) === 'release')).toEqual([]);
  });
});
