import { readFileSync } from 'node:fs';
import path from 'node:path';

import { edited, timesIn } from '../tools/mutations/mutation';
import { MUTATIONS } from '../tools/mutations/mutations';
import { testNamesIn } from '../tools/mutations/testNames';

const ROOT = path.resolve(__dirname, '../..');
const read = (file: string): string => readFileSync(path.join(ROOT, file), 'utf8');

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

  it.each(MUTATIONS)('replaces a text that occurs exactly once in the code: $fault', ({ edits }) => {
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

  it('rejects a text that is missing or occurs twice', () => {
    const edit = { file: 'a.ts', find: 'x', replace: '$&' };
    expect(edited('axb', edit)).toBe('a$&b');
    expect(() => edited('ab', edit)).toThrow('0 times');
    expect(() => edited('xx', edit)).toThrow('2 times');
  });
});

describe('the names of the tests in a file', () => {
  it('include the titles of the describe blocks around them, as written in the source', () => {
    const text = `
      it('alone', () => {});
      describe.each(['a'])('outer %s', (a) => {
        describe('inner', () => { if (a) { it.each([1])('is %d', async (n) => {}); } });
        it("isn't inside", () => { expect(it.name).toBe('it'); run('no test', () => {}); });
        it.skip('is left out', () => {});
      });`;
    expect(testNamesIn(text)).toEqual(['alone', 'outer %s inner is %d', "outer %s isn't inside"]);
  });
});
